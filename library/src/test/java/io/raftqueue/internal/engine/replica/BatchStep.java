package io.raftqueue.internal.engine.replica;

/** The next action of a {@link SimulatedMember}'s Raft thread. A stall can be injected before each one. */
enum BatchStep {
    READ_MONOTONIC_CLOCK,
    READ_WALL_CLOCK,
    TASK,
    TICK,
    END_OF_BATCH,
    SEND
}
