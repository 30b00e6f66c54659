package io.raftqueue.internal.engine.replica;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The last entry of a snapshot can end a sealed segment, which a start does not read. Damage to it must not stop the member. */
@Tag("deterministic")
class DamagedSnapshotEntryScenariosTest {
    private static final String PAYLOAD = "the last order" + ".".repeat(10_000);

    private final NodeScenario scenario = new NodeScenario(3);

    @Test
    void aMemberTruncatesItsLogAfterThatEntryRestartsAndRepairs() {
        SimulatedMember deposed = scenario.leader();
        var body = new MessageBody(PAYLOAD.getBytes(US_ASCII), "", Map.of(), 0, null);
        var sent = (Result.Sent) scenario.apply(new Command.Send(NodeScenario.QUEUE, body));
        scenario.nodes.isolate(deposed);
        var unused = scenario.send(deposed, 10_000, 1);
        scenario.step(5);
        scenario.within(5, deposed.core.snapshots.take()::isDone);
        long snapshot = deposed.core.log.snapshotIndex();
        BacklogCluster.garble(deposed, PAYLOAD);
        scenario.nodes.restart(deposed);
        scenario.within(30, () -> scenario.leader() != null);

        // It is killed between the truncation and the entries that replace the truncated one.
        deposed.core.log.truncateFrom(snapshot + 1);
        scenario.nodes.restart(deposed);
        scenario.nodes.network.heal();
        scenario.advance(60);

        assertThat(scenario.nodes.violations).isEmpty();
        assertThat(deposed.core.isDamaged()).isFalse();
        assertThat(deposed.readBody(
                        deposed.core.state().stats(NodeScenario.QUEUE).uid(), sent.firstId()))
                .isEqualTo(body);
    }

    /** Its log is the longest, so it wins every election, and a follower needs the damaged entry before a later one commits. */
    @Test
    void aLeaderThatFindsTheDamageKeepsRunningAndRepairs() {
        SimulatedMember leader = scenario.leader();
        SimulatedMember lagging = scenario.followers().get(0);
        scenario.nodes.crash(lagging, false);
        var body = new MessageBody(PAYLOAD.getBytes(US_ASCII), "", Map.of(), 0, null);
        var sent = (Result.Sent) scenario.apply(new Command.Send(NodeScenario.QUEUE, body));
        scenario.network = (to, message) -> false;
        var unused = scenario.send(leader, 10_000, 1);
        scenario.step(5);
        scenario.within(5, leader.core.snapshots.take()::isDone);
        BacklogCluster.garble(leader, PAYLOAD);
        scenario.nodes.restart(leader);
        scenario.nodes.start(lagging);
        // The follower that has the entry acknowledges nothing until the damage is found.
        scenario.network = (to, message) -> to == leader || to == lagging || !message.isBulk();
        scenario.within(30, leader.core::isDamaged);

        scenario.network = (to, message) -> true;
        scenario.advance(60);

        assertThat(scenario.nodes.violations).isEmpty();
        assertThat(leader.core.isDamaged()).isFalse();
        assertThat(lagging.readBody(
                        lagging.core.state().stats(NodeScenario.QUEUE).uid(), sent.firstId()))
                .isEqualTo(body);
    }

    /** A start reads the internal entries of the whole log, but needs none that the snapshot covers. */
    @Test
    void aMemberRestartsAndRepairsIfAConfigurationInThatSegmentIsDamaged() {
        SimulatedMember damaged = scenario.leader();
        var body = new MessageBody("a small order".getBytes(US_ASCII), "", Map.of(), 0, null);
        var sent = (Result.Sent) scenario.apply(new Command.Send(NodeScenario.QUEUE, body));
        scenario.network = (to, message) -> false;
        var unused = scenario.send(damaged, 10_000, 1);
        scenario.step(5);
        scenario.within(5, damaged.core.snapshots.take()::isDone);
        damaged.disk.flip(BacklogCluster.file(damaged, "log-", ".seg"), 130, 0xFF); // in the first entry
        damaged.core.log.newVerifier().verify(Long.MAX_VALUE);
        assertThat(damaged.core.isDamaged()).isTrue();

        scenario.nodes.restart(damaged);
        scenario.network = (to, message) -> true;
        scenario.advance(60);

        assertThat(scenario.nodes.violations).isEmpty();
        assertThat(damaged.core.isDamaged()).isFalse();
        assertThat(damaged.readBody(
                        damaged.core.state().stats(NodeScenario.QUEUE).uid(), sent.firstId()))
                .isEqualTo(body);
    }
}
