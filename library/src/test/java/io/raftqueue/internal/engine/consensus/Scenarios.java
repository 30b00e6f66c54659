package io.raftqueue.internal.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/** A group of {@link RaftScenario}s. Each runs on a new instance, which begins with a cluster of three voters. */
abstract class Scenarios {
    /** Marks the steps of a scenario, with its row in UPSTREAM-DEFECTS.md and the property that must hold. */
    @Retention(RetentionPolicy.RUNTIME)
    @interface Proves {
        String row();

        String that();
    }

    SimulatedEngine engine;
    SimulatedCluster c;

    /** The first and the second server of the cluster. */
    SimulatedServer a;

    SimulatedServer b;

    /** Continues with a new cluster of this many voters. */
    final void start(int voters) {
        c = SimulatedCluster.of(voters, engine);
        a = c.server(0);
        b = voters > 1 ? c.server(1) : null;
    }

    /** Whether the server wins an election when it is the only one to campaign, repeatedly. */
    final boolean wins(SimulatedServer s) {
        s.roles.clear();
        for (int i = 0; i < 10; i++) {
            c.now += 2500 * SimulatedCluster.MILLI;
            s.tick();
            c.settle();
        }
        return s.roles.stream().anyMatch(r -> r.startsWith("LEADER"));
    }

    /** Has the first server commit entries, with this many milliseconds after each. */
    final void write(int entries, long millis) {
        for (int i = 0; i < entries; i++) {
            c.propose(a);
            c.run(millis);
        }
    }

    final void assertOneServingLeader() {
        assertThat(c.servers)
                .filteredOn(s -> s.leads() && s.consensus.serving())
                .hasSize(1);
    }
}
