package io.raftqueue.internal.replica;

/** What the raft thread of a {@link SimulatedMember} is about to do. A stall may begin before each of these. */
enum BatchStep {
    READ_MONOTONIC_CLOCK,
    READ_WALL_CLOCK,
    TASK,
    TICK,
    END_OF_BATCH,
    SEND
}
