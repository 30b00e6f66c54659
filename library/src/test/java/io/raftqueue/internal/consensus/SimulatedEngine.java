package io.raftqueue.internal.consensus;

import io.raftqueue.internal.jgroups.raft.JGroupsRaft;
import io.raftqueue.internal.node.TestEngine;

/** The engine of a simulated cluster. {@code -Dtest.engine=jgroups-raft} changes the default of all simulations. */
public enum SimulatedEngine {
    BUILT_IN,
    JGROUPS_RAFT;

    public static final SimulatedEngine DEFAULT = valueOf(TestEngine.SELECTED.name());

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
        return rules instanceof Rules chosen ? chosen.engine : DEFAULT;
    }

    public RaftEngine.Factory newFactory(String node) {
        return this == BUILT_IN ? RaftEngine.builtIn() : new JGroupsRaft(node);
    }
}
