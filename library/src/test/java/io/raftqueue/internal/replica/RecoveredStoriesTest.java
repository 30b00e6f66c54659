package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.log.DataDirectory;
import io.raftqueue.internal.log.disk.SimulatedDisk;
import io.raftqueue.internal.log.disk.SimulatedDisk.Fault;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.Result;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The majority is lost permanently and one member continues alone, through {@link DataDirectory#beginGeneration}. */
class RecoveredStoriesTest {
    private static final int SENT = 40;

    private final NodeStory story = new NodeStory(3, 0);
    private final SimulatedMember survivor = story.followers().get(0);
    private final List<SimulatedMember> others =
            story.nodes.members.stream().filter(m -> m != survivor).toList();

    private long sent(SimulatedMember at) {
        return ((Result.Sent) story.answered(story.send(at, 300, 30))).firstId();
    }

    /** Sends messages, waits until the survivor has them, stops all members and returns the last message ID. */
    private long lastIdBeforeTheLoss() {
        story.nodes.survivesStops = true;
        long last = 0;
        for (int i = 0; i < SENT; i++) {
            last = sent(story.leader());
        }
        story.within(
                30,
                () -> survivor.core.log.lastIndex() == story.leader().core.log.lastIndex());
        List.copyOf(story.nodes.members).forEach(each -> story.nodes.crash(each, false));
        story.nodes.restored();
        return last;
    }

    private static void recover(SimulatedDisk disk, long seed) {
        try (DataDirectory directory = DataDirectory.open(disk, "", () -> new UUID(0, 0))) {
            directory.beginGeneration(new UUID(7, seed));
        }
    }

    private void recoverSurvivor() {
        recover(survivor.disk, 7);
        survivor.disk = survivor.disk.restarted();
    }

    private long waiting(SimulatedMember at) {
        return at.core.state().figures(NodeStory.QUEUE).depth();
    }

    @Test
    void theSurvivorServesAloneWithAllThatItHadAndNoIdComesTwice() {
        long last = lastIdBeforeTheLoss();
        recoverSurvivor();
        assertThat(new String(survivor.disk.bytes("FORMAT"), StandardCharsets.US_ASCII))
                .as("release 0.1 would rejoin the old cluster, so it must reject this format")
                .isEqualTo("raftqueue-data 2\n");
        story.nodes.start(survivor);
        story.within(30, () -> story.leaderOrNull() == survivor);

        assertThat(waiting(survivor)).isEqualTo(SENT);
        assertThat(sent(survivor)).isGreaterThan(last + 1_000_000);
        assertThat(survivor.core.consensus.configuration().members()).hasSize(1);
    }

    @Test
    void itGoesOnlyOnceFarAhead() {
        lastIdBeforeTheLoss();
        recoverSurvivor();
        story.nodes.start(survivor);
        story.within(30, () -> story.leaderOrNull() == survivor);
        long first = sent(survivor);
        story.within(10, () -> !survivor.disk.list().contains("restored"));
        story.nodes.crash(survivor, true);
        story.nodes.start(survivor);
        story.within(30, () -> story.leaderOrNull() == survivor);

        assertThat(sent(survivor)).isEqualTo(first + 1);
    }

    /** The joining node replays the log from the start, including the old membership. */
    @Test
    void oneWithAnEmptiedDirectoryJoinsWithItsUsualLine() {
        lastIdBeforeTheLoss();
        recoverSurvivor();
        story.nodes.start(survivor);
        story.within(30, () -> story.leaderOrNull() == survivor);
        for (SimulatedMember each : others) {
            each.wipe();
            story.nodes.start(each);
            story.within(60, () -> survivor.core.consensus.configuration().isVoter(each.incarnation()));
        }
        story.within(
                30,
                () -> others.stream()
                        .allMatch(each -> each.core.state().appliedIndex()
                                == survivor.core.state().appliedIndex()));

        assertThat(others).allMatch(each -> waiting(each) == SENT);
        assertThat(others)
                .allMatch(each ->
                        each.core.state().hash() == survivor.core.state().hash());
    }

    /** The joining node receives a snapshot that contains the old membership. */
    @Test
    void itJoinsAlsoWhenItNeedsASnapshotOfOldTimes() {
        for (int i = 0; i < 20; i++) {
            sent(story.leader());
        }
        story.answered(story.submit(story.leader(), new Command.Take(NodeStory.QUEUE, 20), 30));
        survivor.core.snapshots.take();
        story.within(60, () -> survivor.core.log.firstIndex() > 5);
        lastIdBeforeTheLoss();
        recoverSurvivor();
        story.nodes.start(survivor);
        story.within(30, () -> story.leaderOrNull() == survivor);
        SimulatedMember next = others.get(0);
        next.wipe();
        story.nodes.start(next);

        story.within(60, () -> survivor.core.consensus.configuration().isVoter(next.incarnation()));
        assertThat(waiting(next)).isEqualTo(SENT);
    }

    /** The two of them would form a majority of the old cluster. */
    @Test
    void othersWithTheirOldDirectoriesStop() {
        lastIdBeforeTheLoss();
        recoverSurvivor();
        story.nodes.start(survivor);
        story.within(30, () -> story.leaderOrNull() == survivor);
        others.forEach(story.nodes::start);
        story.passes(20);

        assertThat(story.nodes.stops)
                .hasSize(2)
                .allMatch(why -> why.toString().contains("start this node with an empty one"));
        assertThat(story.leaderOrNull()).isSameAs(survivor);
    }

    /** Two operators recover different members concurrently. The later one has stored nothing new yet. */
    @Test
    void ofTwoThatWereRecoveredOnlyOneGoesOn() {
        lastIdBeforeTheLoss();
        recoverSurvivor();
        SimulatedMember second = others.get(0);
        recover(second.disk, 8);
        second.disk = second.disk.restarted();
        story.nodes.start(survivor);
        story.within(30, () -> story.leaderOrNull() == survivor);
        sent(survivor);
        for (int tries = 1; tries <= 2; tries++) {
            second.stopped = false;
            story.nodes.start(second);
            story.passes(20);
            assertThat(story.nodes.stops).hasSize(tries).last().asString().contains("only one can continue");
        }
        assertThat(story.leaderOrNull()).isSameAs(survivor);
    }

    /** The others were merely unreachable when the recovery command probed them. */
    @Test
    void itDoesNotBeginBesideTheOldCluster() {
        lastIdBeforeTheLoss();
        recoverSurvivor();
        others.forEach(story.nodes::start);
        story.within(30, () -> story.leaderOrNull() != null);
        story.nodes.start(survivor);
        story.passes(20);

        assertThat(story.nodes.stops).singleElement().asString().contains("only one can continue");
        assertThat(others).contains(story.leaderOrNull());
    }

    /** After any crash the member is either in its old cluster or alone in the new one, with all of its data. */
    @Test
    void aPowerCutAtAnyMomentLeavesTheOldClusterOrTheNewOne() {
        long last = lastIdBeforeTheLoss();
        SimulatedDisk found = survivor.disk;
        SimulatedDisk whole = found.killed();
        recover(whole, 1);
        int alone = 0;
        for (long n = 1; n <= whole.operations() + 1; n++) {
            SimulatedDisk disk = found.killed().faultIn(n, Fault.POWER_CUT);
            try {
                recover(disk, n);
            } catch (SimulatedDisk.PowerCut cut) {
                assertThat(cut).hasMessageContaining("operation");
            }
            survivor.disk = disk.crash(i -> i % 2 == 0);
            story.nodes.start(survivor);
            story.passes(5);
            if (story.leaderOrNull() == null) {
                assertThat(survivor.core.consensus.configuration().members()).hasSize(3);
                story.nodes.crash(survivor, true);
                recoverSurvivor(); // rerun the recovery command
                story.nodes.start(survivor);
                story.within(30, () -> story.leaderOrNull() == survivor);
            } else {
                alone++;
            }
            assertThat(waiting(survivor)).isEqualTo(SENT);
            assertThat(sent(survivor)).isGreaterThan(last + 1_000_000);
            story.nodes.crash(survivor, false);
            story.nodes.restored();
        }
        assertThat(alone).isPositive();
    }
}
