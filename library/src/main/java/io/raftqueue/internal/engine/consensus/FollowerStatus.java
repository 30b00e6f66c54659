package io.raftqueue.internal.engine.consensus;

/**
 * The leader's view of a follower.
 *
 * @param match the highest index known to be durable on the follower
 * @param lag the number of entries it is behind
 * @param millisSinceContact the time since its last response; -1 if it has not responded in this term
 * @param inFlightBytes the payload bytes in flight
 */
public record FollowerStatus(
        Member member, State state, long match, long lag, long millisSinceContact, long inFlightBytes) {
    /** How the leader replicates to the follower. */
    public enum State {
        /** The leader searches for the last matching index, one small probe at a time. */
        PROBE,
        /** The leader pipelines entries without waiting for each response. */
        REPLICATE,
        /** The entries that the follower needs have been compacted, so it receives a snapshot. */
        SNAPSHOT
    }
}
