package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.replica.ClockSample.Stall;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Samples the clocks for the Raft thread, and decides what counts as a stall: a gap between two samples because the
 * process was suspended, was starved of CPU, or blocked on the disk.
 *
 * <p>Time does not move for the core between two samples, so a stall at any point looks the same to it: as a gap in the
 * next sample, which {@link ReplicaCore#sampleClocks} handles before anything else sees the new time.
 * The sleep of an idle member is too short to be a stall. It counts toward a gap, because a stall may have begun with it.
 *
 * <p>Two classes measure something else, and keep their own checks. {@code ClusterEventLog} watches its own thread, to
 * tell a suspended process from a blocked disk. {@code ClusterIdentity} adds up the time in which this node could
 * receive messages, which gaps shorter than a stall reduce too.
 *
 * <p>Owned by the Raft thread, except for {@link #ongoingStallMillis}.
 *
 * <p>After a gap of over 2 s, lease time skips the gap, and a leader steps down unless it is the only voter. So on a single
 * node whose every fsync takes that long, leases never expire.
 */
final class StallDetector {
    /** After a stall of this length, the node reports that it is not ready. */
    private static final long UNRESPONSIVE_MILLIS = 3_000;

    /** With a long election timeout, a gap of this length is still a stall. */
    private static final long MAX_SHORT_STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** How long it may take to read the messages that queued up during a stall. */
    private static final long BACKLOG_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The two clocks of a sample are read within this time of each other. */
    private static final long MAX_SKEW_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final LongSupplier nanoTime;
    private final LongSupplier wallMillis;

    /** Half of the minimum election timeout. */
    private final long shortStallNanos;

    private final long longStallNanos;
    private volatile ClockSample latest;
    private long backlogUntil;

    StallDetector(LongSupplier nanoTime, LongSupplier wallMillis, Duration quorumTimeout) {
        this.nanoTime = nanoTime;
        this.wallMillis = wallMillis;
        this.longStallNanos = quorumTimeout.toNanos();
        this.shortStallNanos = shortStallNanos(quorumTimeout);
        this.latest = new ClockSample(nanoTime.getAsLong(), wallMillis.getAsLong(), Stall.NONE);
        this.backlogUntil = latest.nanos();
    }

    /** Returns the shortest gap that is a stall. */
    static long shortStallNanos(Duration quorumTimeout) {
        return Math.min(MAX_SHORT_STALL_NANOS, quorumTimeout.toNanos() / 4);
    }

    /** Takes the next sample. */
    ClockSample sample() {
        long nanos = nanoTime.getAsLong();
        long before;
        long wall;
        do { // a stall between the two reads would look like a step of the wall clock
            before = nanos;
            wall = wallMillis.getAsLong();
            nanos = nanoTime.getAsLong();
        } while (nanos - before > MAX_SKEW_NANOS);

        long gap = nanos - latest.nanos();
        Stall stall = gap > longStallNanos ? Stall.LONG : gap >= shortStallNanos ? Stall.SHORT : Stall.NONE;
        if (stall != Stall.NONE) {
            backlogUntil = nanos + BACKLOG_NANOS;
        }
        ClockSample sample = new ClockSample(nanos, wall, stall);
        latest = sample;
        return sample;
    }

    ClockSample latest() {
        return latest;
    }

    /** Whether a stall ended so recently that a message which was just read may have been sent before it. */
    boolean recentlyStalled() {
        return latest.nanos() - backlogUntil < 0;
    }

    /** How long the Raft thread has not run, if that is more than {@link #UNRESPONSIVE_MILLIS}; else 0. Thread-safe. */
    long ongoingStallMillis(long now) {
        long millis = TimeUnit.NANOSECONDS.toMillis(now - latest.nanos());
        return millis > UNRESPONSIVE_MILLIS ? millis : 0;
    }
}
