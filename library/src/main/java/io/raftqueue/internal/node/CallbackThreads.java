package io.raftqueue.internal.node;

import io.raftqueue.internal.base.lifecycle.ApplicationLoader;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.model.backend.CallbackCarrier;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Runs the callbacks of users' futures in a fork-join pool. The pool compensates for a callback that blocks on a
 * future, but not for one that blocks on a lock, a disk or a database. A watchdog therefore starts an extra thread
 * whenever queued callbacks make no progress for one check interval.
 *
 * <p>A {@link CallbackCarrier} may run the callback of a lone call itself.
 */
final class CallbackThreads implements Executor {
    private static final long CHECK_INTERVAL_MILLIS = 20;
    private static final int MAX_EXTRA_THREADS = 256;

    private final ThreadFactory extraThreadFactory;
    /** The application's context class loader, so that callbacks load classes as on the application's own threads. */
    private final @Nullable ClassLoader contextClassLoader;

    private final ForkJoinPool.ForkJoinWorkerThreadFactory workers;
    private final Supervisor supervisor;
    private final ScheduledExecutorService timer;
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean watched = new AtomicBoolean();
    private final AtomicInteger unfinished = new AtomicInteger();
    private final AtomicInteger extraThreads = new AtomicInteger();
    private final AtomicBoolean carried = new AtomicBoolean();
    private final Executor here = this::runHere;
    private final Executor pooled = this::enqueue;
    private volatile ForkJoinPool pool;
    private volatile boolean closed;

    CallbackThreads(
            String name,
            ForkJoinPool.ForkJoinWorkerThreadFactory workers,
            ScheduledExecutorService timer,
            Supervisor supervisor) {
        this.extraThreadFactory = supervisor.threads(name + "-more");
        this.timer = timer;
        this.contextClassLoader = ApplicationLoader.current();
        this.supervisor = supervisor;
        this.workers = workers;
        this.pool = newPool();
    }

    private ForkJoinPool newPool() {
        return new ForkJoinPool(Math.max(2, Runtime.getRuntime().availableProcessors()), workers, supervisor, true);
    }

    @Override
    public void execute(Runnable task) {
        if (!(Thread.currentThread() instanceof CallbackCarrier carrier && carrier.tryCarry(task, here, pooled))) {
            enqueue(task);
        }
    }

    /** Only one callback at a time runs on a backend's thread, because blocked callbacks must not use unlimited threads. */
    private void runHere(Runnable task) {
        if (!carried.compareAndSet(false, true)) {
            enqueue(task);
            return;
        }
        Thread thread = Thread.currentThread();
        ClassLoader own = thread.getContextClassLoader();
        try {
            thread.setContextClassLoader(contextClassLoader);
            task.run();
        } finally {
            thread.setContextClassLoader(own);
            carried.set(false);
        }
    }

    private void enqueue(Runnable task) {
        try {
            boolean alone = unfinished.getAndIncrement() == 0;
            waiting.add(task);
            if (!alone) { // otherwise nothing can block it, and the check would only wake the timer
                watch();
            }
            submitNext();
        } catch (VirtualMachineError e) {
            supervisor.report(e); // also on a thread of the application, because the pool or watchdog needs a restart
            throw e;
        }
    }

    private void submitNext() {
        try {
            pool.execute(this::runNext);
        } catch (RejectedExecutionException e) {
            newExtraThread().start(); // shut down, but the future must still be completed
        }
    }

    /** Runs the next callback. Returns false if another thread has already taken it. */
    private boolean runNext() {
        Runnable next = waiting.poll();
        if (next != null) {
            try {
                next.run();
            } finally {
                unfinished.decrementAndGet();
            }
        }
        return next != null;
    }

    /**
     * Replaces the pool, because one that has failed to start a thread may never start another. The threads of the old
     * pool are left to their idle timeout: a shutdown could interrupt a blocked callback.
     */
    void restart() {
        pool = newPool();
        for (int queued = waiting.size(); queued > 0; queued--) {
            submitNext();
        }
        if (closed) {
            pool.shutdown(); // only now, or each queued callback would get a thread of its own
        }
        watched.set(true); // the last check may have been lost. A second one ends with the queued callbacks
        scheduleCheck(null);
    }

    private void watch() {
        if (!watched.get() && watched.compareAndSet(false, true)) {
            scheduleCheck(null);
        }
    }

    private void scheduleCheck(@Nullable Runnable first) {
        var unused = timer.schedule(() -> checkProgress(first), CHECK_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * @param before the callback that was at the head at the previous check
     */
    @SuppressWarnings("ReferenceEquality")
    private void checkProgress(@Nullable Runnable before) {
        Runnable first = waiting.peek();
        if (first != null) {
            scheduleCheck(first); // first, because creating a thread may fail
            if (first == before && extraThreads.get() < MAX_EXTRA_THREADS) {
                newExtraThread().start();
            }
        } else {
            watched.set(false);
            if (!waiting.isEmpty()) { // just added by a caller that relied on this check
                watch();
            } else if (closed) {
                timer.shutdown();
            }
        }
    }

    /** Creates an extra thread that exits when no callback is queued. */
    private Thread newExtraThread() {
        return extraThreadFactory.newThread(() -> {
            extraThreads.incrementAndGet();
            try {
                while (runNext()) {}
            } finally {
                extraThreads.decrementAndGet();
            }
        });
    }

    /**
     * Shuts down after running the queued callbacks. They may block on each other and need extra threads, so the timer
     * stops only when none is left.
     */
    void shutdown() {
        closed = true;
        pool.shutdown();
        if (watched.compareAndSet(false, true)) {
            checkProgress(null);
        }
    }
}
