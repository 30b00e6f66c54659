package io.raftqueue.internal.consensus;

import io.raftqueue.Transport;
import io.raftqueue.internal.jgroups.raft.JGroupsRaft;

/** The engine of a simulated server. As an assignment, it gives every server the same one. */
public enum SimulatedEngine implements EngineAssignment {
    /** The protocols of jgroups-raft with the votes of the direct transport. The default of all simulations. */
    DIRECT,

    /** The same protocols with the votes of a JGroups stack. */
    JGROUPS,

    /** The {@link BuiltInEngine} of older releases. */
    RELEASED;

    /** Carries the engine to the clusters that a scenario or schedule creates. */
    private static final class Rules extends RaftRules {
        final SimulatedEngine engine;

        Rules(SimulatedEngine engine) {
            this.engine = engine;
        }
    }

    RaftRules rules() {
        return new Rules(this);
    }

    static SimulatedEngine of(RaftRules rules) {
        return rules instanceof Rules chosen ? chosen.engine : rules instanceof BuiltInEngine.Rules ? RELEASED : DIRECT;
    }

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
