package io.raftqueue.spring.internal.support;

import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Ends the starter's background threads, without letting an unreachable cluster hold up a shutdown. */
public final class Threads {
    private static final Duration GRACE = Duration.ofSeconds(2);

    /** Outlasts a failover, and the several commits of one task on a busy machine. */
    private static final Duration TASK_GRACE = Duration.ofSeconds(5);

    /** The requests of concurrent tasks share round trips and log writes. */
    private static final int MAX_CONCURRENT_TASKS = 64;

    private Threads() {}

    /** Waits up to two seconds for the thread to end, and then interrupts it. */
    public static void finish(Thread thread) {
        try {
            thread.join(GRACE.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        thread.interrupt();
    }

    /**
     * Runs the tasks concurrently, and waits until all have ended, or none has for five seconds. The rest are then interrupted or
     * dropped.
     *
     * @return the number of tasks that have not ended
     */
    public static int finishAll(String threadName, List<Runnable> tasks) {
        ExecutorService pool =
                Executors.newFixedThreadPool(MAX_CONCURRENT_TASKS, task -> DaemonThreads.create(threadName, task));
        var ended = new Semaphore(0);
        int remaining = tasks.size();
        try {
            for (Runnable task : tasks) {
                pool.execute(() -> {
                    try {
                        task.run();
                    } finally {
                        ended.release();
                    }
                });
            }
            while (remaining > 0 && ended.tryAcquire(TASK_GRACE.toMillis(), TimeUnit.MILLISECONDS)) {
                remaining--;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            var unused = pool.shutdownNow();
        }
        return remaining;
    }
}
