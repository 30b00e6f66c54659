package io.raftqueue.internal.consensus;

import io.raftqueue.stock.Proof;
import java.util.List;

/** Exposes the scenarios to the table of jgroups-raft defects. */
public final class ConsensusProofs {
    private ConsensusProofs() {}

    /** Returns the scenarios for a row of that table. */
    public static List<Proof> of(String row) {
        return Story.all().stream()
                .filter(story -> story.row().equals(row))
                .map(ConsensusProofs::proof)
                .toList();
    }

    private static Proof proof(Story story) {
        return Proof.of("scenario: " + story.tells(), () -> {
            String wrong = story.play(new RaftRules());
            if (wrong != null) {
                throw new AssertionError(wrong);
            }
        });
    }
}
