package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A member's disk was replaced after its backup was taken, so the cluster no longer counts the old directory's vote.
 */
@Tag("deterministic")
class OldBackupScenariosTest {
    @Test
    void survivorReportsThatRestoredPeerHasNoVote() {
        NodeScenario scenario = new NodeScenario(3);
        SimulatedMember replaced = scenario.followers().get(0);
        SimulatedMember survivor = scenario.followers().get(1);
        SimulatedDisk backup = replaced.disk.killed();
        replaced.wipe();
        scenario.nodes.start(replaced);
        scenario.within(
                60,
                () -> survivor.core.consensus.configuration().voters().size() == 3
                        && survivor.core.consensus.member(replaced.incarnation()) != null);
        List.copyOf(scenario.nodes.members).forEach(member -> scenario.nodes.crash(member, false));
        scenario.nodes.restored();

        replaced.disk = backup;
        replaced.disk.put("restored", new byte[0]);
        scenario.nodes.start(replaced);
        scenario.nodes.start(survivor);
        scenario.advance(30);

        assertThat(scenario.leaderOrNull()).isNull();
        assertThat(survivor.core.membership.cluster().joinProblem().text())
                .contains(replaced.name + " at " + replaced.address, "has no vote", "newer backup");
    }
}
