package io.raftqueue.internal.base.time;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Delayed;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A clock that stands still until the test advances it. Thread-safe.
 *
 * <p>To show that something happens in time, advance the clock to that time and then await the effect. A slow machine
 * only delays the effect, whereas an effect that is due later never comes. Before advancing, make sure that the code
 * under test has started its timeout, with {@link #awaitDeadlineIn} or by an effect that follows the start.
 */
public final class ManualClock implements Clock {
    /** Timed waits return after this much real time, and their callers then read the clock again. */
    private static final long POLL_NANOS = 1_000_000;

    private final Instant wallOrigin = Instant.now();
    private final long origin;
    private final PriorityQueue<Task> tasks = new PriorityQueue<>();
    private final Map<Thread, Long> waits = new ConcurrentHashMap<>();
    private long taskCount;
    private volatile long now;
    private volatile Duration skipped = Duration.ZERO;
    private volatile long autoAdvanceNanos;

    /** Starts shortly before the overflow, to expose times that are compared without subtraction. */
    public ManualClock() {
        this(Long.MAX_VALUE - 1_000_000_000);
    }

    public ManualClock(long origin) {
        this.origin = origin;
        this.now = origin;
    }

    @Override
    public long nanoTime() {
        return now;
    }

    @Override
    public Instant instant() {
        return wallOrigin.plus(elapsed()).plus(skipped);
    }

    @Override
    public long skippedNanos() {
        return skipped.toNanos();
    }

    /** Skips time as {@link SkippingClock} does: no task or timed wait becomes due. */
    public synchronized void skip(Duration time) {
        skipped = skipped.plus(time);
    }

    @Override
    public long currentTimeMillis() {
        return instant().toEpochMilli();
    }

    public Duration elapsed() {
        return Duration.ofNanos(now - origin);
    }

    /**
     * Lets each {@link #awaitUntil} with at most this time left advance the clock to its deadline. Scheduled tasks still run only
     * in {@link #advance}.
     */
    public void autoAdvanceUpTo(Duration time) {
        autoAdvanceNanos = time.toNanos();
    }

    /** Advances the clock, and runs each task that becomes due at its time, on this thread. */
    public void advance(Duration time) {
        long end = now + time.toNanos();
        while (runNextTask(end)) {}
    }

    /** Advances the clock to the next task, but not beyond {@code end}, and runs it. Returns false if none was due. */
    public boolean runNextTask(long end) {
        Task next;
        synchronized (tasks) {
            while (!tasks.isEmpty() && tasks.element().isObsolete()) {
                tasks.remove();
            }
            if (tasks.isEmpty() || tasks.element().dueAt - end > 0) {
                moveTo(end);
                return false;
            }
            next = tasks.remove();
            moveTo(next.dueAt);
        }
        next.runAndReschedule();
        return true;
    }

    private void moveTo(long time) {
        synchronized (tasks) {
            now = time - now > 0 ? time : now;
        }
    }

    /** Waits until a task or a timed wait is due exactly this far from now. */
    public void awaitDeadlineIn(Duration time) {
        await().untilAsserted(
                        () -> assertThat(deadlines()).as("pending timeouts").contains(time));
    }

    /** Waits until a task or a timed wait is due exactly this far from now, and advances the clock to it. */
    public void advanceToDeadlineIn(Duration time) {
        awaitDeadlineIn(time);
        advance(time);
    }

    private List<Duration> deadlines() {
        synchronized (tasks) {
            return Stream.concat(
                            tasks.stream()
                                    .filter(task -> !task.isObsolete() && task.period == 0)
                                    .map(task -> task.dueAt),
                            waits.values().stream())
                    .map(deadline -> Duration.ofNanos(deadline - now))
                    .sorted()
                    .toList();
        }
    }

    @Override
    @SuppressWarnings("WaitNotInLoop") // the caller loops
    public void waitUntil(Object monitor, long deadline) throws InterruptedException {
        pause(deadline, () -> NANOSECONDS.timedWait(monitor, POLL_NANOS));
    }

    @Override
    @SuppressWarnings("WaitNotInLoop") // the caller loops
    public void awaitUntil(Condition condition, long deadline) throws InterruptedException {
        pause(deadline, () -> {
            long unused = condition.awaitNanos(POLL_NANOS);
        });
        if (deadline - now <= autoAdvanceNanos) {
            moveTo(deadline);
        }
    }

    @Override
    public void parkUntil(long deadline) {
        pause(deadline, () -> LockSupport.parkNanos(POLL_NANOS));
    }

    @Override
    public void sleepUntil(long deadline) throws InterruptedException {
        while (deadline - now > 0) {
            pause(deadline, () -> NANOSECONDS.sleep(POLL_NANOS));
        }
    }

    private interface Pause<E extends Exception> {
        void run() throws E;
    }

    private <E extends Exception> void pause(long deadline, Pause<E> pause) throws E {
        waits.put(Thread.currentThread(), deadline);
        try {
            pause.run();
        } finally {
            waits.remove(Thread.currentThread());
        }
    }

    /** Tasks without a delay run at once, on the scheduler's thread. */
    @Override
    public ScheduledExecutorService newScheduler(ThreadFactory threads) {
        return new Scheduler(threads);
    }

    /** Returns a scheduler without a thread, for simulations. Even its tasks without a delay wait for the test. */
    public ScheduledExecutorService newSteppedScheduler() {
        return new Scheduler(null);
    }

    private final class Scheduler extends ScheduledThreadPoolExecutor {
        private final boolean stepped;

        Scheduler(@Nullable ThreadFactory threads) {
            super(1, threads == null ? Thread::new : threads, new ThreadPoolExecutor.DiscardPolicy());
            this.stepped = threads == null;
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable action, long delay, TimeUnit unit) {
            if (delay <= 0 && !stepped) {
                return super.schedule(() -> runExclusively(action), 0, unit);
            }
            return new Task(this, action, 0).dueIn(unit.toNanos(delay));
        }

        @Override
        public ScheduledFuture<?> scheduleWithFixedDelay(Runnable action, long first, long delay, TimeUnit unit) {
            return new Task(this, action, unit.toNanos(delay)).dueIn(unit.toNanos(first));
        }

        @Override
        public ScheduledFuture<?> scheduleAtFixedRate(Runnable action, long first, long period, TimeUnit unit) {
            return scheduleWithFixedDelay(action, first, period, unit); // the same, because tasks take no time
        }

        @Override
        public <V> ScheduledFuture<V> schedule(Callable<V> action, long delay, TimeUnit unit) {
            throw new UnsupportedOperationException("tasks with a result do not follow the manual clock");
        }

        /** A real scheduler has one thread, so its tasks never overlap. */
        synchronized void runExclusively(Runnable action) {
            action.run();
        }
    }

    private final class Task extends FutureTask<@Nullable Void> implements ScheduledFuture<@Nullable Void> {
        private final Scheduler scheduler;
        private final Runnable action;
        private final long period;
        private long dueAt;
        private long number;

        Task(Scheduler scheduler, Runnable action, long period) {
            super(action, null);
            this.scheduler = scheduler;
            this.action = action;
            this.period = period;
        }

        Task dueIn(long nanos) {
            synchronized (tasks) {
                dueAt = now + Math.max(0, nanos);
                number = ++taskCount;
                tasks.add(this);
            }
            return this;
        }

        boolean isObsolete() {
            return isDone() || scheduler.isShutdown();
        }

        /** An exception of the task fails the test that advances the clock. */
        void runAndReschedule() {
            scheduler.runExclusively(action);
            if (period > 0) {
                dueIn(period);
            } else {
                set(null);
            }
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return unit.convert(dueAt - now, NANOSECONDS);
        }

        @Override
        public int compareTo(Delayed other) {
            var that = (Task) other;
            return dueAt == that.dueAt ? Long.compare(number, that.number) : Long.signum(dueAt - that.dueAt);
        }
    }
}
