package io.raftqueue.internal.engine.consensus;

import io.raftqueue.Transport;
import io.raftqueue.internal.engine.jgroups.raft.JGroupsRaft;

/** The engine of a simulated server. As an assignment, it gives every server the same one. */
public enum SimulatedEngine implements EngineAssignment {
    /** The protocols of jgroups-raft with the votes of the direct transport. The default of all simulations. */
    DIRECT,

    /** The same protocols with the votes of a JGroups stack. */
    JGROUPS,

    /** The {@link BuiltInEngine} of older releases. */
    RELEASED;

    @Override
    public SimulatedEngine onStart(int slot) {
        return this;
    }

    public RaftEngine.Factory newFactory(String node) {
        return switch (this) {
            case DIRECT -> new JGroupsRaft(node, Transport.DIRECT);
            case JGROUPS -> new JGroupsRaft(node, Transport.JGROUPS);
            case RELEASED -> host -> new BuiltInEngine(host.server);
        };
    }
}
