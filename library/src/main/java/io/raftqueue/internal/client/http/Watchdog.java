package io.raftqueue.internal.client.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.time.Clock;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs a check no later than the earliest requested time. A request for a later time costs one volatile read, so a busy
 * pool schedules one timer task per timeout period rather than one per request. Thread-safe.
 */
final class Watchdog {
    /** A time that never comes. */
    static final long NEVER = Long.MAX_VALUE;

    private final Clock clock;
    private final long origin;

    private final ScheduledExecutorService timer;
    private final Runnable check;
    private volatile long scheduledAt = NEVER;

    @GuardedBy("this")
    private @Nullable Future<?> scheduled;

    /** @param check must call {@link #checkAt} again for each deadline that has not yet passed */
    Watchdog(Clock clock, ScheduledExecutorService timer, Runnable check) {
        this.clock = clock;
        this.origin = clock.nanoTime();
        this.timer = timer;
        this.check = check;
    }

    /** Returns a monotonic time in milliseconds that is never negative. */
    long now() {
        return TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - origin);
    }

    /** Adds a duration to a time, saturating at {@link #NEVER}. */
    static long plus(long time, long millis) {
        return millis >= NEVER - time ? NEVER : time + millis;
    }

    void checkAt(long time) {
        if (time < scheduledAt) {
            reschedule(time);
        }
    }

    private synchronized void reschedule(long time) {
        if (time < scheduledAt) {
            Future<?> next = timer.schedule(this::run, time - now(), TimeUnit.MILLISECONDS);
            cancel();
            scheduled = next;
            scheduledAt = time;
        }
    }

    private void run() {
        cancel();
        check.run();
    }

    synchronized void cancel() {
        if (scheduled != null) {
            scheduled.cancel(false);
        }
        scheduled = null;
        scheduledAt = NEVER;
    }
}
