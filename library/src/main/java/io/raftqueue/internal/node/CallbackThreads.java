package io.raftqueue.internal.node;

import io.raftqueue.internal.lifecycle.DaemonThreads;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Runs the callbacks of users' futures, in a fork-join pool. That adds a thread while a callback waits for a future,
 * but not while it waits for a lock, a disk or a database. So if no callback has begun for a moment though some wait,
 * they get a thread more.
 */
final class CallbackThreads implements Executor {
    private static final long MOMENT_MILLIS = 20;
    private static final int MOST_MORE = 256;

    private final String name;
    /** Where users' code may look for classes, as it does on their own threads. */
    private final @Nullable ClassLoader program;

    private final ForkJoinPool pool;
    private final ScheduledExecutorService timer;
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean watched = new AtomicBoolean();
    private final AtomicInteger more = new AtomicInteger();

    CallbackThreads(String name, ScheduledExecutorService timer) {
        this.name = name;
        this.timer = timer;
        this.program = Thread.currentThread().getContextClassLoader();
        this.pool = new ForkJoinPool(
                Math.max(2, Runtime.getRuntime().availableProcessors()),
                its -> {
                    var worker = ForkJoinPool.defaultForkJoinWorkerThreadFactory.newThread(its);
                    worker.setName(name + "-" + worker.getPoolIndex());
                    worker.setContextClassLoader(program);
                    return worker;
                },
                null,
                true);
    }

    @Override
    public void execute(Runnable task) {
        waiting.add(task);
        watch();
        try {
            pool.execute(this::runNext);
        } catch (RejectedExecutionException e) {
            thread().start(); // shut down: the future must be completed all the same
        }
    }

    /** False if none waits: another thread was faster. */
    private boolean runNext() {
        Runnable next = waiting.poll();
        if (next != null) {
            next.run();
        }
        return next != null;
    }

    private void watch() {
        if (!watched.get() && watched.compareAndSet(false, true)) {
            lookLater(null);
        }
    }

    private void lookLater(@Nullable Runnable first) {
        var unused = timer.schedule(() -> look(first), MOMENT_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** @param before the callback that was next at the last look */
    private void look(@Nullable Runnable before) {
        Runnable first = waiting.peek();
        if (first != null) {
            lookLater(first); // before a thread is made, which may fail
            if (first == before && more.get() < MOST_MORE) {
                thread().start();
            }
        } else {
            watched.set(false);
            if (!waiting.isEmpty()) { // since a moment ago, when its caller relied on this look
                watch();
            } else if (pool.isShutdown()) {
                timer.shutdown();
            }
        }
    }

    /** A thread that ends when no callback waits. */
    private Thread thread() {
        Thread thread = DaemonThreads.named(name + "-more").newThread(() -> {
            more.incrementAndGet();
            try {
                while (runNext()) {}
            } finally {
                more.decrementAndGet();
            }
        });
        thread.setContextClassLoader(program);
        return thread;
    }

    /**
     * Callbacks that wait are still run. They may wait for each other and need more threads, so the timer ends only
     * when none is left.
     */
    void shutdown() {
        pool.shutdown();
        if (watched.compareAndSet(false, true)) {
            look(null);
        }
    }
}
