package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.ConsensusOptions;
import io.raftqueue.internal.engine.log.ClockCheckpoint;
import io.raftqueue.internal.engine.membership.Membership;
import java.util.UUID;
import java.util.function.Supplier;

/** Gives runtime tests access to the internals of a {@link ReplicaFacade}, to block its threads or inspect it. */
public final class CoreProbe {
    private CoreProbe() {}

    /** Samples this machine's clocks as the core does. */
    public static Supplier<ClockSample> systemClocks() {
        return new StallDetector(
                System::nanoTime,
                System::currentTimeMillis,
                ConsensusOptions.defaults().quorumTimeout())::sample;
    }

    public static Environment environment(ReplicaFacade replica) {
        return replica.core.env;
    }

    public static Membership membership(ReplicaFacade replica) {
        return replica.core.membership;
    }

    /** Must be called on the Raft thread. */
    public static UUID leader(ReplicaFacade replica) {
        return replica.core.consensus.leader();
    }

    public static long heapInFlight(ReplicaFacade replica) {
        return replica.core.capacity.heap.inFlight().used();
    }

    public static int unreadTakes(ReplicaFacade replica) {
        return replica.core.snapshots.unread.messages(System.nanoTime()).size();
    }

    public static ClockCheckpoint clockNote(ReplicaFacade replica) {
        return replica.core.wallClock.latest();
    }
}
