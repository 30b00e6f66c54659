package io.raftqueue.internal.engine.replica;

import java.util.List;

/** The workers of a {@link NodeSchedule}, with queues and checks of their own. */
interface SimulatedWorkers {
    boolean owns(String queue);

    /** Performs a random worker action on the member. */
    void call(SimulatedMember at);

    /** Processes the calls that have completed. */
    void processResults();

    /** Abandons the calls on a failed member. */
    void abandonCalls(SimulatedMember gone);

    boolean answered(List<SimulatedMember> activeMembers);

    /** Returns whether their queues are empty, and works on those that are not. */
    boolean drain(SimulatedMember leader, List<SimulatedMember> activeMembers);

    /** Returns the bytes of state that records of their recent commands may take after the queues are drained. */
    default long recordBytes() {
        return 0;
    }

    void verify();
}
