package io.raftqueue.internal.base.time;

import java.time.Instant;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.Condition;

/**
 * The source of time of a node or client: it reads the time, schedules tasks and times out waits. Thread-safe.
 *
 * <p>Times and deadlines are values of {@link #nanoTime}, so compare them by subtraction. Waits take a deadline rather
 * than a duration, because a test may advance the clock between the calculation and the wait.
 */
public interface Clock {
    /** The clock of this machine. */
    @SuppressWarnings("ClassInitializationDeadlock") // only this initializer uses that class
    Clock SYSTEM = new SystemClock();

    /** Returns the monotonic time, in nanoseconds from an arbitrary origin. */
    long nanoTime();

    /** Returns the time that an application's test has skipped. It passes for leases and handlers, but not for timeouts. */
    default long skippedNanos() {
        return 0;
    }

    /** Returns the monotonic time by which leases and handlers are measured. */
    default long leaseNanoTime() {
        return nanoTime() + skippedNanos();
    }

    /** Returns the wall clock time, which may jump. */
    Instant instant();

    /** Returns the wall clock time in milliseconds since the epoch. */
    long currentTimeMillis();

    /**
     * Starts a scheduler with one thread. It releases a cancelled task at once. After its shutdown it discards the tasks
     * that are not due, and new ones. An {@link Error} of a task goes to the uncaught exception handler of
     * the thread.
     */
    ScheduledExecutorService newScheduler(ThreadFactory threads);

    /** Like {@link Object#wait()} with a deadline. It may return early, so call it in a loop. */
    void waitUntil(Object monitor, long deadline) throws InterruptedException;

    /** Like {@link Condition#await()} with a deadline. It may return early, so call it in a loop. */
    void awaitUntil(Condition condition, long deadline) throws InterruptedException;

    /** Pauses this thread until the deadline or an interrupt, whose flag stays set. It may return early. */
    void parkUntil(long deadline);

    /** Pauses this thread until the deadline. */
    void sleepUntil(long deadline) throws InterruptedException;
}
