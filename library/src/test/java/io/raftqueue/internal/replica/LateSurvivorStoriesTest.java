package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.log.disk.SimulatedDisk;
import io.raftqueue.internal.queue.Command;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Backups were restored and a surviving member starts later. Only the survivor has the writes acknowledged since the
 * backups.
 */
class LateSurvivorStoriesTest {
    /** The others have compacted the entries that would conflict with the survivor's, so they send a snapshot. */
    @Test
    void aSnapshotTakesNothingFromIt() {
        int sentSince = 20;
        NodeStory story = new NodeStory(3, 0);
        story.nodes.survivesStops = true;
        SimulatedMember survivor = story.leader();
        List<SimulatedMember> lost = story.followers();
        Map<SimulatedMember, SimulatedDisk> backups = new HashMap<>();
        lost.forEach(each -> backups.put(each, each.disk.killed()));
        for (int i = 0; i < 50; i++) {
            story.answered(story.send(survivor, 100, 30));
        }
        List.copyOf(story.nodes.members).forEach(each -> story.nodes.crash(each, false));
        story.nodes.restored();
        story.passes(5);
        for (SimulatedMember each : lost) {
            each.disk = backups.get(each);
            each.disk.put("restored", new byte[0]);
            story.nodes.start(each);
        }
        story.within(30, () -> story.leaderOrNull() != null);
        for (int i = 0; i < sentSince; i++) {
            story.answered(story.send(story.leader(), 1_000, 30));
        }
        story.answered(story.submit(story.leader(), new Command.Take(NodeStory.QUEUE, sentSince), 30));
        story.leader().core.snapshots.take();
        story.within(60, () -> story.leader().core.log.termAt(10) == -1);

        story.nodes.start(survivor);
        story.passes(30);

        assertThat(story.nodes.stops).singleElement().asString().contains("restored from older copies");
    }

    /** The new history reuses the terms of the old one, and the wall clocks cannot distinguish the two. */
    @Test
    void itIsNotMistakenForOneOfThemWhenClocksAreBehind() {
        NodeStory story = new NodeStory(3);
        story.nodes.survivesStops = true;
        SimulatedMember survivor = story.followers().get(0);
        List<SimulatedMember> lost =
                story.nodes.members.stream().filter(m -> m != survivor).toList();
        Map<SimulatedMember, SimulatedDisk> backups = new HashMap<>();
        lost.forEach(each -> backups.put(each, each.disk.killed()));
        story.leader()
                .core
                .consensus
                .transferLeadership(survivor.incarnation(), story.leader().now());
        story.within(30, () -> story.leaderOrNull() == survivor);
        for (int i = 0; i < 20; i++) {
            story.answered(story.send(survivor, 100, 30));
        }
        List.copyOf(story.nodes.members).forEach(each -> story.nodes.crash(each, false));
        story.nodes.restored();
        for (SimulatedMember each : lost) {
            each.wallError = -1_000_000;
            each.disk = backups.get(each);
            each.disk.put("restored", new byte[0]);
            story.nodes.start(each);
        }
        story.within(30, () -> story.leaderOrNull() != null);
        for (int i = 0; i < 10; i++) {
            story.answered(story.send(story.leader(), 50, 30));
        }

        story.nodes.start(survivor);
        story.passes(30);

        assertThat(story.nodes.stops).singleElement().asString().contains("restored from older copies");
    }
}
