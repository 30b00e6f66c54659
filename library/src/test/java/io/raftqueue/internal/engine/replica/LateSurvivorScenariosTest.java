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
        List.copyOf(scenario.nodes.members).forEach(member -> scenario.nodes.crash(member, false));
        scenario.nodes.restored();
        scenario.advance(5);
        for (SimulatedMember member : lost) {
            member.disk = backups.get(member);
            member.disk.put("restored", new byte[0]);
            scenario.nodes.start(member);
        }
        scenario.awaitLeader();
        for (int i = 0; i < sentSince; i++) {
            scenario.awaitResult(scenario.send(scenario.leader(), 1_000, 30));
        }
        scenario.apply(new Command.Take(NodeScenario.QUEUE, sentSince));
        scenario.leader().core.snapshots.take();
        scenario.within(60, () -> scenario.leader().core.log.termAt(10) == -1);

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
        scenario.leader()
                .core
                .consensus
                .transferLeadership(survivor.incarnation(), scenario.leader().now());
        scenario.within(30, () -> scenario.leaderOrNull() == survivor);
        scenario.sendInTurn(survivor, 20, 100, 30);
        List.copyOf(scenario.nodes.members).forEach(member -> scenario.nodes.crash(member, false));
        scenario.nodes.restored();
        for (SimulatedMember member : lost) {
            member.wallClockOffset = -1_000_000;
            member.disk = backups.get(member);
            member.disk.put("restored", new byte[0]);
            scenario.nodes.start(member);
        }
        scenario.awaitLeader();
        for (int i = 0; i < 10; i++) {
            scenario.awaitResult(scenario.send(scenario.leader(), 50, 30));
        }

        scenario.nodes.start(survivor);
        scenario.advance(30);

        assertThat(scenario.nodes.stops).singleElement().asString().contains("restored from older copies");
    }
}
