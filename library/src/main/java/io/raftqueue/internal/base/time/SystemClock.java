package io.raftqueue.internal.base.time;

import java.time.Instant;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** The clock of this machine. */
final class SystemClock implements Clock {
    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public Instant instant() {
        return Instant.now();
    }

    @Override
    public long currentTimeMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public ScheduledExecutorService newScheduler(ThreadFactory threads) {
        var scheduler = new ScheduledThreadPoolExecutor(1, threads, new ThreadPoolExecutor.DiscardPolicy()) {
            @Override
            protected void afterExecute(Runnable task, @Nullable Throwable thrown) {
                if (task instanceof Future<?> future && future.isDone() && !future.isCancelled()) {
                    rethrowError(future);
                }
            }
        };
        scheduler.setRemoveOnCancelPolicy(true);
        scheduler.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        scheduler.prestartCoreThread(); // creating the thread later could fail with calls in flight
        return scheduler;
    }

    private static void rethrowError(Future<?> done) {
        try {
            done.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void waitUntil(Object monitor, long deadline) throws InterruptedException {
        TimeUnit.NANOSECONDS.timedWait(monitor, deadline - nanoTime());
    }

    @Override
    @SuppressWarnings("WaitNotInLoop") // the caller loops
    public void awaitUntil(Condition condition, long deadline) throws InterruptedException {
        long unused = condition.awaitNanos(deadline - nanoTime());
    }

    @Override
    public void parkUntil(long deadline) {
        LockSupport.parkNanos(deadline - nanoTime());
    }

    @Override
    public void sleepUntil(long deadline) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(deadline - nanoTime());
    }
}
