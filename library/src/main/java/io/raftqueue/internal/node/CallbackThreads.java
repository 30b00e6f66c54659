package io.raftqueue.internal.node;

import io.raftqueue.internal.backend.CallbackCarrier;
import io.raftqueue.internal.lifecycle.DaemonThreads;
import io.raftqueue.internal.lifecycle.Supervisor;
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

    private final Pool pool;
    private final Supervisor supervisor;
    private final ScheduledExecutorService timer;
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean watched = new AtomicBoolean();
    private final AtomicInteger unfinished = new AtomicInteger();
    private final AtomicInteger extraThreads = new AtomicInteger();
    private final AtomicBoolean carried = new AtomicBoolean();
    private final Executor here = this::runHere;
    private final Executor pooled = this::enqueue;

    CallbackThreads(String name, ScheduledExecutorService timer, Supervisor supervisor) {
        this(name, DaemonThreads.forkJoin(name), timer, supervisor);
    }

    CallbackThreads(
            String name,
            ForkJoinPool.ForkJoinWorkerThreadFactory workers,
            ScheduledExecutorService timer,
            Supervisor supervisor) {
        this.extraThreadFactory = supervisor.threads(name + "-more");
        this.timer = timer;
        this.contextClassLoader = Thread.currentThread().getContextClassLoader();
        this.supervisor = supervisor;
        this.pool = new Pool(workers, supervisor);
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
        boolean alone = unfinished.getAndIncrement() == 0;
        waiting.add(task);
        if (!alone) { // otherwise nothing can block it, and the check would only wake the timer
            watch();
        }
        try {
            pool.execute(this::runNext);
        } catch (RejectedExecutionException e) {
            newExtraThread().start(); // shut down, but the future must still be completed
        } catch (VirtualMachineError e) {
            supervisor.report(e); // also on a thread of the application, because the pool needs a restart
            throw e;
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
     * Recovers from an error. The watchdog runs the queued callbacks: its last check may have been lost, and a second
     * one ends with them.
     */
    void restart() {
        pool.discardSubmissions();
        watched.set(true);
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
            } else if (pool.isShutdown()) {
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
        pool.shutdown();
        if (watched.compareAndSet(false, true)) {
            checkProgress(null);
        }
    }

    private static final class Pool extends ForkJoinPool {
        Pool(ForkJoinWorkerThreadFactory workers, Supervisor supervisor) {
            super(Math.max(2, Runtime.getRuntime().availableProcessors()), workers, supervisor, true);
        }

        /** A task stays queued if no thread could be started for it, and then the tasks behind it start none. */
        void discardSubmissions() {
            while (pollSubmission() != null) {}
        }
    }
}
