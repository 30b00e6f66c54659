package io.raftqueue.internal.node.worker;

import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.lifecycle.ByOwner;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.backend.WorkerActivity;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The workers of one node or client, and the threads that they share. Thread-safe. */
public final class Workers {
    private static final long MAX_PREFETCH_BYTES_PER_WORKER = 8 << 20;

    final String nodeId;
    final Clock clock;
    final ScheduledExecutorService timer;
    final Executor callbacks;
    final Runnable closeNode;
    final Supervisor supervisor;
    final HandlerThreads threads;
    final Quarantine quarantine = new Quarantine();

    /** The prefetched messages of all workers may use a sixteenth of the heap. */
    private final long maxPrefetchBytes;

    /** Set while a thread runs handlers. Not static, because a handler may use several nodes. */
    @SuppressWarnings("ThreadLocalUsage")
    private final ThreadLocal<@Nullable HandlerContext> current = new ThreadLocal<>();

    private final Map<HandlingWorker<?>, Lifecycle> owners = new ConcurrentHashMap<>();
    private final ByOwner<HandlingWorker<?>> byOwner = new ByOwner<>();

    private final Set<BooleanSupplier> idleChecks = ConcurrentHashMap.newKeySet();

    /**
     * Creates an empty set of workers.
     *
     * @param callbacks threads that may run user code
     * @param closeNode runs when the JVM shuts down during {@link Worker#join}
     */
    public Workers(
            String nodeId,
            Clock clock,
            MemoryLimits limits,
            Supervisor supervisor,
            ScheduledExecutorService timer,
            Executor callbacks,
            Runnable closeNode) {
        this.maxPrefetchBytes = limits.heap() / 16;
        this.supervisor = supervisor;
        this.threads = new HandlerThreads(supervisor);
        this.nodeId = nodeId;
        this.clock = clock;
        this.timer = timer;
        this.callbacks = callbacks;
        this.closeNode = closeNode;
    }

    /**
     * Starts a worker.
     *
     * @param owner identifies it for {@link #close(Lifecycle)}
     * @param closing gives the exception to throw if its owner or node is closing, or null
     */
    public <T> Worker start(
            WorkSource<T> source,
            WorkerOptions options,
            Work<T> work,
            Lifecycle owner,
            Supplier<@Nullable Supplier<RuntimeException>> closing) {
        var worker = new HandlingWorker<>(source, this, options, work);
        byOwner.add(owner, worker);
        owners.put(worker, owner);
        // Check only now, because closing sets its flag first and then looks for workers.
        Supplier<RuntimeException> rejection = closing.get();
        if (rejection != null) {
            worker.close();
            throw rejection.get();
        }
        worker.start();
        return worker;
    }

    /** Returns the queues that have a worker. */
    public Set<String> queues() {
        return owners.keySet().stream().map(HandlingWorker::queueName).collect(Collectors.toSet());
    }

    /** Restarts all workers, which an error may have left inconsistent. Their running handlers are not affected. */
    public void restart() {
        owners.keySet().forEach(HandlingWorker::restart);
    }

    /** Returns whether no worker holds a message, or is about to lease one according to local state. */
    public boolean areIdle() {
        return idleChecks.stream().allMatch(BooleanSupplier::getAsBoolean) // first, because they send to workers
                && owners.keySet().stream().allMatch(HandlingWorker::isIdle);
    }

    /** Returns what the workers still need the cluster for. Never blocks. */
    public WorkerActivity activity() {
        return owners.keySet().stream().map(HandlingWorker::activity).reduce(WorkerActivity.IDLE, WorkerActivity::and);
    }

    /** Makes {@link #areIdle} include a consumer that is not a worker, and returns what removes it. */
    public Runnable addIdleCheck(BooleanSupplier idle) {
        idleChecks.add(idle);
        return () -> idleChecks.remove(idle);
    }

    /** Lets the workers do what is due after a test has advanced the clock. Their timers run in real time. */
    public void onTimeSkipped() {
        owners.keySet().forEach(HandlingWorker::tick);
    }

    /** Called when the worker is closed and its last handler has returned. */
    void remove(HandlingWorker<?> worker) {
        Lifecycle owner = owners.remove(worker);
        if (owner != null) {
            byOwner.remove(owner, worker);
        }
    }

    /** Whether this thread runs a handler. Closing waits for handlers, so they must not wait for it. */
    public boolean isHandlerThread() {
        return current.get() != null;
    }

    /** Records that this thread submits a command, which the ack of its handler, if any, must not overtake. */
    public void onCommand() {
        HandlerContext context = current.get();
        if (context != null) {
            context.submittedCommand = true;
        }
    }

    /** Records a nack or release by receipt. The deliveries may be those of a running handler, and end its run. */
    public void onReturning(String queue, Collection<String> receipts) {
        for (HandlingWorker<?> worker : owners.keySet()) {
            if (worker.queueName().equals(queue)) {
                worker.runningMessages().forEach(message -> message.onReturning(receipts));
            }
        }
    }

    @Nullable
    HandlerContext currentHandler() {
        return current.get();
    }

    /** Marks this thread as running handlers, and returns the argument for {@link #leave}. */
    @Nullable
    HandlerContext enter(HandlerContext context) {
        HandlerContext outer = current.get(); // a fork-join pool may run a task inside another one that waits
        current.set(context);
        return outer;
    }

    void leave(@Nullable HandlerContext outer) {
        current.set(outer);
    }

    long prefetchBytesPerWorker() {
        return Math.min(MAX_PREFETCH_BYTES_PER_WORKER, maxPrefetchBytes / Math.max(1, owners.size()));
    }

    /** Closes the workers of one owner. They drain at the same time. */
    public void close(Lifecycle owner) {
        closeTogether(byOwner.of(owner));
    }

    /** Closes all workers. They drain at the same time. */
    public void closeAll() {
        closeTogether(List.copyOf(owners.keySet()));
        threads.close();
    }

    private static void closeTogether(List<HandlingWorker<?>> closing) {
        closing.forEach(HandlingWorker::stop);
        closing.forEach(HandlingWorker::drain);
        closing.forEach(HandlingWorker::finishClosing);
    }
}
