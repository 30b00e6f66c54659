package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.DataDirectory;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The majority is lost permanently and one member continues alone, through {@link DataDirectory#beginGeneration}. */
@Tag("deterministic")
class RecoveryScenariosTest {
    private static final int SENT = 40;

    private final NodeScenario scenario = new NodeScenario(3, 0);
    private final SimulatedMember survivor = scenario.followers().get(0);
    private final List<SimulatedMember> others =
            scenario.nodes.members.stream().filter(m -> m != survivor).toList();

    private long send(SimulatedMember at) {
        return ((Result.Sent) scenario.awaitResult(scenario.send(at, 300, 30))).firstId();
    }

    /** Sends messages, waits until the survivor has them, stops all members and returns the last message ID. */
    private long lastIdBeforeTheLoss() {
        scenario.nodes.toleratesStops = true;
        long last = 0;
        for (int i = 0; i < SENT; i++) {
            last = send(scenario.leader());
        }
        scenario.within(
                30,
                () -> survivor.core.log.lastIndex()
                        == scenario.leader().core.log.lastIndex());
        scenario.killAll();
        scenario.nodes.restored();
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

    private void startSurvivor() {
        scenario.nodes.start(survivor);
        scenario.within(30, () -> scenario.leaderOrNull() == survivor);
    }

    private void loseMajorityAndContinue() {
        lastIdBeforeTheLoss();
        recoverSurvivor();
        startSurvivor();
    }

    private long depth(SimulatedMember at) {
        return at.core.state().stats(NodeScenario.QUEUE).depth();
    }

    @Test
    void survivorServesAloneWithAllDataAndFreshIds() {
        long last = lastIdBeforeTheLoss();
        recoverSurvivor();
        assertThat(new String(survivor.disk.bytes("FORMAT"), StandardCharsets.US_ASCII))
                .as("release 0.1 would rejoin the old cluster, so it must reject this format")
                .isEqualTo("raftqueue-data 2\n");
        startSurvivor();

        assertThat(depth(survivor)).isEqualTo(SENT);
        assertThat(survivor.core.stateWatcher.of(NodeScenario.QUEUE).nextId()).isGreaterThan(last + 1_000_000);
        assertThat(send(survivor)).isGreaterThan(last + 1_000_000);
        assertThat(survivor.core.consensus.configuration().members()).hasSize(1);
    }

    @Test
    void messageIdsJumpOnlyOnce() {
        loseMajorityAndContinue();
        long first = send(survivor);
        scenario.within(10, () -> !survivor.disk.list().contains("restored"));
        scenario.nodes.crash(survivor, true);
        startSurvivor();

        assertThat(send(survivor)).isEqualTo(first + 1);
    }

    /** The joining node replays the log from the start, including the old membership. */
    @Test
    void wipedMemberRejoinsWithUsualCommandLine() {
        loseMajorityAndContinue();
        for (SimulatedMember member : others) {
            member.wipe();
            scenario.nodes.start(member);
            scenario.within(60, () -> survivor.core.consensus.configuration().isVoter(member.incarnation()));
        }
        scenario.within(
                30,
                () -> others.stream()
                        .allMatch(member -> member.core.state().appliedIndex()
                                == survivor.core.state().appliedIndex()));

        assertThat(others).allMatch(member -> depth(member) == SENT);
        assertThat(others)
                .allMatch(member ->
                        member.core.state().hash() == survivor.core.state().hash());
    }

    /** The joining node receives a snapshot that contains the old membership. */
    @Test
    void wipedMemberRejoinsFromPreRecoverySnapshot() {
        for (int i = 0; i < 20; i++) {
            send(scenario.leader());
        }
        scenario.apply(new Command.Take(NodeScenario.QUEUE, 20));
        survivor.core.snapshots.take();
        scenario.within(60, () -> survivor.core.log.firstIndex() > 5);
        loseMajorityAndContinue();
        SimulatedMember next = others.get(0);
        next.wipe();
        scenario.nodes.start(next);

        scenario.within(60, () -> survivor.core.consensus.configuration().isVoter(next.incarnation()));
        assertThat(depth(next)).isEqualTo(SENT);
    }

    /** The two of them would form a majority of the old cluster. */
    @Test
    void othersWithTheirOldDirectoriesStop() {
        loseMajorityAndContinue();
        others.forEach(scenario.nodes::start);
        scenario.advance(20);

        assertThat(scenario.nodes.stops)
                .hasSize(2)
                .allMatch(reason -> reason.toString().contains("start this node with an empty one"));
        assertThat(scenario.leaderOrNull()).isSameAs(survivor);
    }

    /** Two operators recover different members concurrently. The later one has stored nothing new yet. */
    @Test
    void onlyOneOfTwoRecoveredMembersContinues() {
        lastIdBeforeTheLoss();
        recoverSurvivor();
        SimulatedMember second = others.get(0);
        recover(second.disk, 8);
        second.disk = second.disk.restarted();
        startSurvivor();
        send(survivor);
        for (int tries = 1; tries <= 2; tries++) {
            second.stopped = false;
            scenario.nodes.start(second);
            scenario.advance(20);
            assertThat(scenario.nodes.stops).hasSize(tries).last().asString().contains("only one can continue");
        }
        assertThat(scenario.leaderOrNull()).isSameAs(survivor);
    }

    /** The others were merely unreachable when the recovery command probed them. */
    @Test
    void recoveredMemberStopsIfOldClusterIsAlive() {
        lastIdBeforeTheLoss();
        recoverSurvivor();
        others.forEach(scenario.nodes::start);
        scenario.awaitLeader();
        scenario.nodes.start(survivor);
        scenario.advance(20);

        assertThat(scenario.nodes.stops).singleElement().asString().contains("only one can continue");
        assertThat(others).contains(scenario.leaderOrNull());
    }

    /** After any crash the member is either in its old cluster or alone in the new one, with all of its data. */
    @Test
    void recoveryIsAtomicUnderPowerCut() {
        long last = lastIdBeforeTheLoss();
        SimulatedDisk original = survivor.disk;
        SimulatedDisk uninterrupted = original.killed();
        recover(uninterrupted, 1);
        int alone = 0;
        for (long n = 1; n <= uninterrupted.operations() + 1; n++) {
            SimulatedDisk disk = original.killed().faultIn(n, Fault.POWER_CUT);
            try {
                recover(disk, n);
            } catch (SimulatedDisk.PowerCut cut) {
                assertThat(cut).hasMessageContaining("operation");
            }
            survivor.disk = disk.crash(i -> i % 2 == 0);
            scenario.nodes.start(survivor);
            scenario.advance(5);
            if (scenario.leaderOrNull() == null) {
                assertThat(survivor.core.consensus.configuration().members()).hasSize(3);
                scenario.nodes.crash(survivor, true);
                recoverSurvivor(); // rerun the recovery command
                startSurvivor();
            } else {
                alone++;
            }
            assertThat(depth(survivor)).isEqualTo(SENT);
            assertThat(send(survivor)).isGreaterThan(last + 1_000_000);
            scenario.nodes.crash(survivor, false);
            scenario.nodes.restored();
        }
        assertThat(alone).isPositive();
    }
}
