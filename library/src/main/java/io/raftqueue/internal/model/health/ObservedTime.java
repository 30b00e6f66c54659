package io.raftqueue.internal.model.health;

import io.raftqueue.internal.base.time.Clock;
import java.util.concurrent.TimeUnit;

/**
 * The time by which consumers are judged. It stands still while this process is paused or knows no leader, because they cannot
 * be seen to work then. A pause shows as a tick that is much later than the previous interval suggests. Thread-safe.
 */
final class ObservedTime {
    private static final long LATE_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * @param credit how much of the time until the next tick counts
     * @param omitted the time that has not counted so far
     */
    private record Tick(long nanos, long credit, long omitted) {
        long omittedAt(long now) {
            return omitted + Math.max(0, now - nanos - credit);
        }
    }

    private final Clock clock;
    private volatile Tick last;

    ObservedTime(Clock clock) {
        this.clock = clock;
        this.last = new Tick(clock.nanoTime(), LATE_NANOS, 0);
    }

    void tick(boolean hasLeader) {
        Tick before = last;
        long now = clock.nanoTime();
        last = new Tick(now, hasLeader ? now - before.nanos() + LATE_NANOS : 0, before.omittedAt(now));
    }

    long nanoTime() {
        Tick tick = last;
        long now = clock.nanoTime();
        return now + clock.skippedNanos() - tick.omittedAt(now);
    }
}
