package io.raftqueue.internal.engine.consensus;

import io.raftqueue.stock.Proof;
import java.util.List;

/** Exposes the scenarios to the table of jgroups-raft defects. */
public final class ConsensusProofs {
    private ConsensusProofs() {}

    /** Returns the scenarios for a row of that table. */
    public static List<Proof> of(String row) {
        return RaftScenario.all().stream()
                .filter(scenario -> scenario.row().equals(row))
                .map(ConsensusProofs::proof)
                .toList();
    }

    private static Proof proof(RaftScenario scenario) {
        return Proof.of("scenario: " + scenario.description(), () -> {
            String failure = scenario.run(SimulatedEngine.DIRECT);
            if (failure != null) {
                throw new AssertionError(failure);
            }
        });
    }
}
