package io.raftqueue.internal.node.fetch;

import io.raftqueue.internal.lifecycle.Lifecycle;
import io.raftqueue.internal.replica.QueueBackend;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * This node's callers that are waiting for messages, by queue, and their shared resources. A queue without callers uses
 * no memory.
 */
public final class LocalConsumers {
    private static final long HANDLERS_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long PUT_BACK_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long LOOK_AGAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    final QueueBackend backend;
    final ScheduledExecutorService timer;

    /** Threads that read taken messages and never run users' code. */
    final Executor readers;

    final LongSupplier clock;
    final FetchedBytes memory;
    final Returns returns;
    final int largestMessage;

    /** Keyed by queue name and fetch mode, so that the wait queues of one queue are adjacent. */
    final ConcurrentNavigableMap<String, WaitingCallers> lines = new ConcurrentSkipListMap<>();

    /** Terminates the queue name in a key. It is not a legal character in names. */
    private static final char END = '!';

    private volatile int sweepAt = 64;

    /** Stopped when callers are rejected, also in new wait queues; closed when the backend no longer responds. */
    final Lifecycle lifecycle = new Lifecycle();

    /** @param clock {@link System#nanoTime()}, except in tests */
    public LocalConsumers(
            QueueBackend backend,
            ScheduledExecutorService timer,
            Executor readers,
            LongSupplier clock,
            int largestMessage,
            FetchedBytes memory) {
        this.backend = backend;
        this.timer = timer;
        this.readers = readers;
        this.clock = clock;
        this.largestMessage = largestMessage;
        this.memory = memory;
        this.returns = new Returns(backend, timer, lifecycle);
        backend.onArrival(queue -> of(queue).forEach(WaitingCallers::next));
        backend.onRefusal((queue, why) -> of(queue).forEach(callers -> callers.stop(caller -> caller.waits, why)));
    }

    private Collection<WaitingCallers> of(String queue) {
        return lines.subMap(queue + END, queue + (char) (END + 1)).values();
    }

    /** Queues a caller. It waits up to {@code waitNanos} for a message, and then up to its own timeout for the cluster. */
    public void enter(String queue, Asking how, Caller<?> caller, long waitNanos) {
        withCallers(queue, how, callers -> callers.enter(caller, waitNanos));
    }

    /** Returns the number of wait queues in memory. For tests. */
    public int lineCount() {
        return lines.size();
    }

    /** Applies {@code action} to a wait queue, and retries with a new one if it was just retired. */
    private void withCallers(String queue, Asking how, Predicate<WaitingCallers> what) {
        String line = queue + END + (how.leases() ? how.leaseMillis() : "");
        WaitingCallers callers = lines.get(line);
        while (callers == null || !what.test(callers)) {
            if (callers != null) {
                lines.remove(line, callers);
            }
            if (lines.size() >= sweepAt) {
                lines.values().removeIf(WaitingCallers::retire);
                sweepAt = Math.max(64, 2 * lines.size());
            }
            callers = lines.computeIfAbsent(line, name -> new WaitingCallers(queue, how, this));
        }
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
            withCallers(messages.get(0).queue(), Asking.TAKE, callers -> callers.putBack(messages, done));
        }
    }

    /** Fails the waiting callers of a closed handle. */
    public void closed(Lifecycle handle, String queue, Supplier<RuntimeException> why) {
        of(queue).forEach(callers -> callers.stop(caller -> caller.waits && caller.owner == handle, why));
    }

    public int inFlight(String queue) {
        return of(queue).stream().mapToInt(WaitingCallers::inFlight).sum();
    }

    /** Stops accepting callers and starting takes. Takes in flight may still serve their callers. */
    public void end(Supplier<RuntimeException> why) {
        if (!lifecycle
                .isStopped()) { // keep an earlier failure, which is more informative than the close that follows it
            lifecycle.stop(why);
        }
        lines.values().forEach(callers -> callers.stop(caller -> true, why));
    }

    /** Returns taken messages that reached no caller, and waits briefly for that. The backend must still be running. */
    public void finish(Supplier<RuntimeException> why) {
        await(HANDLERS_NANOS, this::quiet);
        lines.values().forEach(callers -> callers.recall(why));
        await(PUT_BACK_NANOS, this::quiet);
    }

    private boolean quiet() {
        return lines.values().stream().allMatch(WaitingCallers::quiet);
    }

    private void await(long nanos, BooleanSupplier condition) {
        long start = System.nanoTime();
        boolean interrupted = false;
        while (!condition.getAsBoolean() && System.nanoTime() - start < nanos) {
            LockSupport.parkNanos(this, LOOK_AGAIN_NANOS);
            interrupted |= Thread.interrupted();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Fails all callers, because the backend no longer responds. */
    public void abandon(Supplier<RuntimeException> why) {
        lines.values().forEach(callers -> callers.abandon(why));
        lifecycle.finishClose();
        returns.close();
    }
}
