package io.raftqueue.internal.node.fetch;

import io.raftqueue.internal.base.lifecycle.ByOwner;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.backend.ClientBackend;
import io.raftqueue.internal.model.backend.Incoming;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.backend.Waiters;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's callers that are waiting for messages, by queue, and their shared resources. A queue without callers uses
 * no memory.
 */
public final class LocalConsumers implements Waiters {
    private static final Logger LOG = LoggerFactory.getLogger(LocalConsumers.class);
    private static final long HANDOVER_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long SWEEP_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Fewer wait queues than this are kept for their next callers. */
    private static final int MIN_SWEEP_SIZE = 64;

    final QueueBackend backend;

    /** The same backend if it is a client's, or null. */
    final @Nullable ClientBackend client;

    final ScheduledExecutorService timer;

    /** Threads that read taken messages and never run users' code. */
    final Executor readers;

    final Clock clock;
    final FetchedBytes memory;
    public final UnsettledMessages unsettled;
    final Returns returns;
    final int maxMessageBytes;

    /** Keyed by queue name and fetch mode, so that the wait queues of one queue are adjacent. */
    final ConcurrentNavigableMap<String, WaitingCallers> waitQueues = new ConcurrentSkipListMap<>();

    final Map<String, QueueConsumers> byQueue = new ConcurrentHashMap<>();

    /** The callers that began with a wait for a message, and are not done. */
    final ByOwner<Caller<?>> waitingByHandle = new ByOwner<>();

    /** Terminates the queue name in a key. It is not a legal character in names. */
    private static final char SEPARATOR = '!';

    /** The wait queues that a restart has yet to finish with. A new caller replaces one in the map as soon as it begins. */
    private final Queue<WaitingCallers> discarded = new ConcurrentLinkedQueue<>();

    private volatile int sweepAt = MIN_SWEEP_SIZE;
    private final AtomicBoolean sweepScheduled = new AtomicBoolean();

    /** Stopped when callers are rejected, also in new wait queues; closed when the backend no longer responds. */
    final Lifecycle lifecycle = new Lifecycle();

    public LocalConsumers(
            QueueBackend backend,
            ScheduledExecutorService timer,
            Executor readers,
            int maxMessageBytes,
            FetchedBytes memory) {
        this.backend = backend;
        this.client = backend instanceof ClientBackend remote ? remote : null;
        this.timer = timer;
        this.readers = readers;
        this.clock = backend.clock();
        this.maxMessageBytes = maxMessageBytes;
        this.memory = memory;
        this.unsettled = new UnsettledMessages(memory, timer, this::wake);
        this.returns = new Returns(backend, timer, lifecycle);
        backend.onArrival(this::wake);
        backend.offerEarlyLeases(this);
        if (client != null) {
            client.onRejection((queue, reason) -> waitQueuesOf(queue).forEach(callers -> callers.onRejection(reason)));
        }
    }

    private void wake(String queue) {
        QueueConsumers waiting = byQueue.get(queue);
        if (waiting != null) {
            waiting.wake();
        }
    }

    @Override
    public boolean hasWaiter(String queue) {
        QueueConsumers waiting = byQueue.get(queue);
        return waiting != null && waiting.hasWaiter();
    }

    @Override
    public void leaseEarly(List<Incoming> incoming) {
        for (Incoming each : incoming) {
            QueueConsumers waiting = byQueue.get(each.queue());
            WaitingCallers next = waiting == null ? null : waiting.nextForEarlyLease();
            if (next != null) {
                next.leaseEarly(each);
            }
        }
    }

    /** Lets a new wait queue take turns with the others of its queue. */
    QueueConsumers.Member join(String queue, WaitingCallers callers, boolean leases) {
        QueueConsumers.Member member = null;
        while (member == null) {
            member = byQueue.computeIfAbsent(queue, name -> new QueueConsumers(name, this))
                    .join(callers, leases);
        }
        return member;
    }

    private Collection<WaitingCallers> waitQueuesOf(String queue) {
        return waitQueues
                .subMap(queue + SEPARATOR, queue + (char) (SEPARATOR + 1))
                .values();
    }

    /** Queues a caller. It waits up to {@code waitNanos} for a message, and then up to its own timeout for the cluster. */
    public void enter(String queue, FetchMode mode, Caller<?> caller, long waitNanos) {
        withCallers(queue, mode, callers -> callers.enter(caller, waitNanos));
    }

    /** Returns the number of wait queues in memory. For tests. */
    public int waitQueueCount() {
        return waitQueues.size();
    }

    /** Returns the number of callers that have no result from this queue yet. */
    public int callerCount(String queue) {
        QueueConsumers waiting = byQueue.get(queue);
        return waiting == null ? 0 : waiting.callers();
    }

    /** Applies {@code action} to a wait queue, and retries with a new one if it was just retired. */
    private void withCallers(String queue, FetchMode mode, Predicate<WaitingCallers> action) {
        String key = queue
                + SEPARATOR
                + (mode.leases() ? mode.leaseMillis() : "")
                + (mode.recordsTime() ? "t" : "")
                + (mode.forWorker() ? "w" : "")
                + (mode.isPipelined() ? mode.runs() : "")
                + (mode.consumer() == null ? "" : SEPARATOR + mode.consumer());
        WaitingCallers callers = waitQueues.get(key);
        while (callers == null || !action.test(callers)) {
            if (callers != null) {
                waitQueues.remove(key, callers);
            }
            if (waitQueues.size() >= sweepAt) {
                sweep();
            }
            var created = new WaitingCallers(queue, mode, this);
            callers = waitQueues.putIfAbsent(key, created);
            if (callers == null) {
                callers = created;
                scheduleSweep();
            } else {
                created.retire();
            }
        }
    }

    private void sweep() {
        waitQueues.values().removeIf(WaitingCallers::retire);
        sweepAt = Math.max(MIN_SWEEP_SIZE, 2 * waitQueues.size());
    }

    /** Each consumer name has a wait queue, whose heap is charged to nobody once its callers have left. */
    private void scheduleSweep() {
        if (waitQueues.size() >= MIN_SWEEP_SIZE && sweepScheduled.compareAndSet(false, true)) {
            try {
                var unused = timer.schedule(this::onSweepDue, SWEEP_INTERVAL_NANOS, TimeUnit.NANOSECONDS);
            } catch (RejectedExecutionException closed) {
                sweepScheduled.set(false); // the wait queue tells its caller that the node is closed
            }
        }
    }

    private void onSweepDue() {
        sweepScheduled.set(false);
        sweep();
        scheduleSweep();
    }

    /**
     * Returns unused messages of one take to the queue.
     *
     * @param done see {@link Returns#putBack}
     */
    public void putBack(List<FetchedMessage> messages, Consumer<Boolean> done) {
        if (messages.isEmpty()) {
            done.accept(true);
        } else {
            withCallers(messages.get(0).queue(), FetchMode.TAKE, callers -> callers.putBack(messages, done));
        }
    }

    /** Fails the waiting callers of a closed handle. */
    public void onHandleClosed(Lifecycle handle, Supplier<RuntimeException> reason) {
        waitingByHandle.of(handle).stream()
                .collect(Collectors.groupingBy(caller -> Objects.requireNonNull(caller.waitQueue)))
                .forEach((waitQueue, callers) -> waitQueue.stopWaiting(callers, reason));
    }

    public int inFlight(String queue) {
        QueueConsumers waiting = byQueue.get(queue);
        return waiting == null ? 0 : waiting.inFlight();
    }

    /** Waits up to {@code nanos} until the messages of cancelled callers are back in the queue. Ignores interrupts. */
    public void awaitReturns(String queue, long nanos) {
        await(nanos, () -> waitQueuesOf(queue).stream().noneMatch(WaitingCallers::isReturning));
    }

    /** Stops accepting callers and starting takes. Takes in flight may still serve their callers. */
    public void stop(Supplier<RuntimeException> reason) {
        // Keep an earlier failure, which is more informative than the close that follows it.
        if (!lifecycle.isStopped()) {
            lifecycle.stop(reason);
        }
        waitQueues.values().forEach(callers -> callers.stop(caller -> true, reason));
    }

    /**
     * Returns taken messages that reached no caller, and waits for that until the backend's shutdown deadline. The
     * backend must still be running.
     */
    public void finish(Supplier<RuntimeException> reason) {
        long deadline = backend.beginShutdown();
        await(HANDOVER_TIMEOUT_NANOS, this::isIdle);
        waitQueues.values().forEach(callers -> callers.recall(reason));
        await(deadline - clock.nanoTime(), this::isIdle);
        List<String> unresolved = waitQueues.values().stream()
                .filter(WaitingCallers::isTaking)
                .map(WaitingCallers::queue)
                .toList();
        if (!unresolved.isEmpty()) {
            LOG.warn(
                    "{} is closing without the response to a take from {}: if it removed messages, they are lost ({})",
                    backend.id(),
                    unresolved,
                    backend.describeState());
        }
    }

    private boolean isIdle() {
        return waitQueues.values().stream().allMatch(WaitingCallers::isIdle);
    }

    private void await(long nanos, BooleanSupplier condition) {
        long start = clock.nanoTime();
        boolean interrupted = false;
        while (!condition.getAsBoolean() && clock.nanoTime() - start < nanos) {
            clock.parkUntil(clock.nanoTime() + POLL_INTERVAL_NANOS);
            interrupted |= Thread.interrupted();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Fails all callers and discards their wait queues, which an error may have left inconsistent. */
    public void restart() {
        unsettled.restart();
        sweepScheduled.set(false);
        discarded.addAll(waitQueues.values());
        for (WaitingCallers callers = discarded.peek(); callers != null; callers = discarded.peek()) {
            callers.discard();
            discarded.remove();
        }
        memory.reset(); // only now, because they reserve memory until they are discarded
        waitQueues.values().removeIf(WaitingCallers::retire);
        byQueue.values().forEach(QueueConsumers::wake); // new callers may have left messages to discarded fetches
    }

    /** Fails all callers, because the backend no longer responds. */
    public void abandon(Supplier<RuntimeException> reason) {
        waitQueues.values().forEach(callers -> callers.abandon(reason));
        lifecycle.finishClose();
        returns.close();
    }
}
