package io.raftqueue.internal.engine.replica;

/**
 * Both clocks of this machine at one instant, as read by {@link StallDetector}.
 *
 * @param nanos the monotonic clock
 * @param wallMillis the wall clock
 * @param stall the classification of the gap since the previous sample
 */
public record ClockSample(long nanos, long wallMillis, Stall stall) {
    public enum Stall {
        NONE,
        /** Messages that are read next may be stale, and heartbeats may still wait to be read. */
        SHORT,
        /** Longer than the quorum timeout, so the others may have elected another leader. */
        LONG
    }
}
