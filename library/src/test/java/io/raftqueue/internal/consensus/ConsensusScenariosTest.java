package io.raftqueue.internal.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the directed scenarios: each defect listed in jgroups-raft.md, tried against this consensus module. */
@Tag("deterministic")
class ConsensusScenariosTest {
    static List<RaftScenario> stories() {
        return RaftScenario.all();
    }

    @ParameterizedTest
    @MethodSource("stories")
    void holds(RaftScenario scenario) {
        String failure = scenario.run(new RaftRules());
        System.out.printf(
                "%-14s %s: %s%n", scenario.row(), scenario.description(), failure == null ? "holds" : failure);
        assertThat(failure).isNull();
    }
}
