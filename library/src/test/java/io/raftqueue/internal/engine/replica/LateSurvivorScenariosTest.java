package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.model.command.Command;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Backups were restored and a surviving member starts later. Only the survivor has the writes acknowledged since the
 * backups.
 */
@Tag("deterministic")
class LateSurvivorScenariosTest {
    /** The others have compacted the entries that would conflict with the survivor's, so they send a snapshot. */
    @Test
    void snapshotDoesNotOverwriteSurvivor() {
        int sentSince = 20;
        NodeScenario scenario = new NodeScenario(3, 0);
        scenario.nodes.toleratesStops = true;
        SimulatedMember survivor = scenario.leader();
        List<SimulatedMember> lost = scenario.followers();
        Map<SimulatedMember, SimulatedDisk> backups = new HashMap<>();
        lost.forEach(member -> backups.put(member, member.disk.killed()));
        scenario.sendInTurn(survivor, 50, 100, 30);
        scenario.killAll();
        scenario.nodes.restored();
        scenario.advance(5);
        for (SimulatedMember member : lost) {
            startFrom(backups.get(member), member);
        }
        scenario.awaitLeader();
        scenario.sendInTurn(scenario.leader(), sentSince, 1_000, 30);
        scenario.apply(new Command.Take(NodeScenario.QUEUE, sentSince));
        scenario.compact(scenario.leader(), 10);

        scenario.nodes.start(survivor);
        scenario.advance(30);

        assertThat(scenario.nodes.stops).singleElement().asString().contains("restored from older copies");
    }

    /** The new history reuses the terms of the old one, and the wall clocks cannot distinguish the two. */
    @Test
    void divergenceIsDetectedWhenClocksAreBehind() {
        NodeScenario scenario = new NodeScenario(3);
        scenario.nodes.toleratesStops = true;
        SimulatedMember survivor = scenario.followers().get(0);
        List<SimulatedMember> lost =
                scenario.nodes.members.stream().filter(m -> m != survivor).toList();
        Map<SimulatedMember, SimulatedDisk> backups = new HashMap<>();
        lost.forEach(member -> backups.put(member, member.disk.killed()));
        scenario.elect(survivor);
        scenario.sendInTurn(survivor, 20, 100, 30);
        scenario.killAll();
        scenario.nodes.restored();
        for (SimulatedMember member : lost) {
            member.wallClockOffset = -1_000_000;
            startFrom(backups.get(member), member);
        }
        scenario.awaitLeader();
        scenario.sendInTurn(scenario.leader(), 10, 50, 30);

        scenario.nodes.start(survivor);
        scenario.advance(30);

        assertThat(scenario.nodes.stops).singleElement().asString().contains("restored from older copies");
    }

    /** A member's disk was replaced after its backup was taken, so the cluster no longer counts the old directory's vote. */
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
        scenario.killAll();
        scenario.nodes.restored();

        startFrom(backup, replaced);
        scenario.nodes.start(survivor);
        scenario.advance(30);

        assertThat(scenario.leaderOrNull()).isNull();
        assertThat(survivor.core.membership.cluster().joinProblem().text())
                .contains(replaced.name + " at " + replaced.address, "has no vote", "newer backup");
    }

    private static void startFrom(SimulatedDisk backup, SimulatedMember member) {
        member.disk = backup;
        member.disk.put("restored", new byte[0]);
        member.nodes.start(member);
    }
}
