package io.raftqueue.internal.engine.consensus;

/**
 * The leader's view of a follower.
 *
 * @param match the highest index known to be durable on the follower
 * @param lag the number of entries it is behind
 * @param millisSinceContact the time since its last response; -1 if it has not responded in this term
 */
public record FollowerStatus(Member member, long match, long lag, long millisSinceContact) {}
