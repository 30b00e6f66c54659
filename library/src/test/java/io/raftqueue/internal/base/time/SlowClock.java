package io.raftqueue.internal.base.time;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.raftqueue.simulation.Race;
import io.raftqueue.simulation.Racing;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Delayed;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RunnableScheduledFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import org.jspecify.annotations.Nullable;

/**
 * A clock for a {@link Race}, so slow that only waiting takes noticeable time. A timeout therefore shows a missed wake-up
 * rather than a starved thread. Waiting costs nothing, because virtual time jumps.
 */
public final class SlowClock implements Clock {
    private static final long SLOWDOWN = 10_000;

    /** Periodic timers would otherwise keep a schedule that hangs from ending as a deadlock. */
    private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** Virtual waits are measured in milliseconds. */
    private static final long MIN_WAIT_NANOS = 1_000_000;

    private final long origin = System.nanoTime();
    private final Runnable onReading;
    private long skipped;

    /** @param onReading runs on each thread that is about to measure a lease or a handler */
    public SlowClock(Runnable onReading) {
        this.onReading = onReading;
    }

    @Override
    public long leaseNanoTime() {
        onReading.run();
        return Clock.super.leaseNanoTime();
    }

    /** Lets time pass for leases and handlers, as {@link SkippingClock} does. */
    public void skip(Duration time) {
        skipped += time.toNanos();
    }

    @Override
    public long skippedNanos() {
        return skipped;
    }

    @Override
    public long nanoTime() {
        return (System.nanoTime() - origin) / SLOWDOWN;
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochSecond(1_700_000_000, nanoTime() + skipped);
    }

    @Override
    public long currentTimeMillis() {
        return instant().toEpochMilli();
    }

    private static long slowed(long nanos) {
        return Math.max(0, Math.min(nanos, LIMIT_NANOS)) * SLOWDOWN;
    }

    private long systemDeadline(long deadline) {
        return System.nanoTime() + slowed(deadline - nanoTime()) + MIN_WAIT_NANOS;
    }

    /** An exception of a task fails the schedule. Periodic tasks are not supported. */
    @Override
    public ScheduledExecutorService newScheduler(ThreadFactory threads) {
        var scheduler = new ScheduledThreadPoolExecutor(1, threads, new ThreadPoolExecutor.DiscardPolicy()) {
            @Override
            public ScheduledFuture<?> schedule(Runnable action, long delay, TimeUnit unit) {
                return super.schedule(new Task(action, unit.toNanos(delay)), delay, unit);
            }

            @Override
            @SuppressWarnings("unchecked") // it has no result
            protected <V> RunnableScheduledFuture<V> decorateTask(Runnable task, RunnableScheduledFuture<V> replaced) {
                return (RunnableScheduledFuture<V>) task;
            }
        };
        scheduler.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return scheduler;
    }

    /** Replaces the JDK's task, which reads the real time even under the controlled scheduler. */
    private final class Task extends FutureTask<@Nullable Void> implements RunnableScheduledFuture<@Nullable Void> {
        private final long dueAt;

        Task(Runnable action, long delayNanos) {
            super(() -> runChecked(action), null);
            this.dueAt = System.nanoTime() + slowed(delayNanos);
        }

        @Override
        public boolean isPeriodic() {
            return false;
        }

        @Override
        public long getDelay(TimeUnit unit) {
            long nanos = dueAt - System.nanoTime();
            // A shorter wait would end at once, and the timer would spin.
            return unit.convert(nanos <= 0 ? nanos : Math.max(nanos, MIN_WAIT_NANOS), NANOSECONDS);
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.signum(dueAt - ((Task) other).dueAt);
        }
    }

    private void runChecked(Runnable action) {
        Racing.check(nanoTime() < LIMIT_NANOS, "the scenario hangs, and only timers run, such as %s", action);
        try {
            action.run();
        } catch (RuntimeException | Error e) {
            Racing.fail(e);
        }
    }

    @Override
    public void waitUntil(Object monitor, long deadline) throws InterruptedException {
        SYSTEM.waitUntil(monitor, systemDeadline(deadline));
    }

    @Override
    public void awaitUntil(Condition condition, long deadline) throws InterruptedException {
        SYSTEM.awaitUntil(condition, systemDeadline(deadline));
    }

    @Override
    public void parkUntil(long deadline) {
        SYSTEM.parkUntil(systemDeadline(deadline));
    }

    @Override
    public void sleepUntil(long deadline) throws InterruptedException {
        SYSTEM.sleepUntil(systemDeadline(deadline));
    }
}
