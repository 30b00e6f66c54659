package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Members respond only to the leader, so the response times from an earlier term say nothing about them. */
@Tag("deterministic")
class ReelectedLeaderTest {
    @Test
    void aBriefPauseOfAStandbyIsNotTakenForAMinuteOfSilence() {
        var fleet = new Fleet(1, 3, true);
        fleet.awaitReady(fleet.add(1));
        SimulatedMember first = fleet.scenario.leader();
        SimulatedMember second = fleet.scenario.followers().get(0);
        transferLeadership(first, second);
        fleet.advance(65);
        assertThat(fleet.scenario.leader()).isSameAs(second);

        fleet.node(3).paused = true;
        transferLeadership(second, first);
        fleet.advance(2);

        assertThat(fleet.scenario.leader()).isSameAs(first);
        assertThat(fleet.members()).contains("node3");
    }

    private static void transferLeadership(SimulatedMember from, SimulatedMember to) {
        from.task(() -> from.core.consensus.transferLeadership(to.incarnation(), from.now()));
    }
}
