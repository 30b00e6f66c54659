package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests members whose start finds damage that only a new copy of the log repairs. */
@Tag("deterministic")
class RejoinScenariosTest {
    private static final int MESSAGES = 6;

    private NodeScenario scenario;
    private SimulatedMember victim;
    private UUID damagedIncarnation;

    private void startCluster(int voters) {
        scenario = new NodeScenario(voters);
        scenario.nodes.promises = new Promises(scenario.nodes);
        victim = scenario.followers().get(0);
        damagedIncarnation = victim.incarnation();
        for (int i = 0; i < MESSAGES; i++) {
            scenario.nodes.clients.send(0, scenario.leader(), 0, 1_000, 60_000);
            scenario.step();
        }
        scenario.step();
    }

    private void damage(SimulatedMember member, StartupDamage damage) {
        scenario.nodes.crash(member, false);
        damage.apply(member.disk);
        member.disk = member.disk.killed(); // so that the damage outlasts a power cut
    }

    private boolean hasRejoined(SimulatedMember member) {
        return member.up
                && !member.core.log.isRejoining()
                && member.core.state().appliedIndex() >= scenario.nodes.committed.size()
                && member.core.consensus.configuration().isVoter(member.incarnation());
    }

    private void assertRejoins(SimulatedMember member) {
        scenario.within(60, () -> hasRejoined(member) || !scenario.nodes.violations.isEmpty());
        assertThat(scenario.nodes.violations).isEmpty();
        assertThat(member.incarnation()).isNotEqualTo(damagedIncarnation);
        assertThat(member.core.stateWatcher.of(NodeClients.QUEUES.get(0)).depth())
                .isEqualTo(MESSAGES);
    }

    @ParameterizedTest
    @EnumSource
    void memberRejoins(StartupDamage damage) {
        startCluster(3);
        victim.core.snapshots.take();
        scenario.step();
        damage(victim, damage);
        scenario.nodes.start(victim);
        assertRejoins(victim);
        assertThat(victim.disk.list()).noneMatch(name -> name.startsWith("damaged-") || name.equals("rejoin"));
    }

    @Test
    void damagedVersionOfASnapshotIsNotTakenForANewerRelease() {
        startCluster(3);
        victim.core.snapshots.take();
        scenario.step();
        String snapshot = "snapshot-%012d.snap".formatted(victim.core.log.snapshotIndex());
        scenario.nodes.crash(victim, false);
        victim.disk.flip(snapshot, 7, 2);
        scenario.nodes.start(victim);
        assertRejoins(victim);
    }

    @Test
    void damagedVersionInOneCopyOfTheVoteNeedsNoRejoin() {
        startCluster(3);
        UUID vote = victim.core.log.votedFor();
        scenario.nodes.crash(victim, false);
        victim.disk.flip("raft-state", 3, 2);
        scenario.nodes.start(victim);
        assertThat(scenario.nodes.violations).isEmpty();
        assertThat(victim.incarnation()).isEqualTo(damagedIncarnation);
        assertThat(victim.core.log.votedFor()).isEqualTo(vote);
    }

    @Test
    void memberThatBootstrappedItsClusterDoesNotBootstrapAnother() {
        startCluster(3);
        victim.begin = new Begin.Bootstrap();
        damage(victim, StartupDamage.MISSING_VOTE);
        scenario.nodes.start(victim);
        assertRejoins(victim);
        assertThat(victim.core.consensus.configuration().voters()).hasSize(3);
    }

    @Test
    void standbyFinishesItsRejoinWithoutVoting() {
        startCluster(3);
        for (SimulatedMember member : scenario.nodes.members) {
            scenario.nodes.crash(member, false);
            member.voters = 3;
            scenario.nodes.start(member);
        }
        var standby = new SimulatedMember(scenario.nodes, 3, "node3", victim.begin);
        standby.voters = 3;
        scenario.nodes.members.add(standby);
        scenario.nodes.start(standby);
        scenario.within(30, () -> standby.core.state().appliedIndex() > MESSAGES);
        UUID damaged = standby.incarnation();

        damage(standby, StartupDamage.MISSING_VOTE);
        scenario.nodes.start(standby);
        scenario.within(30, () -> standby.up && !standby.core.log.isRejoining());

        assertThat(standby.incarnation()).isNotEqualTo(damaged);
        assertThat(standby.core.consensus.member(standby.incarnation()).voter()).isFalse();
        assertThat(standby.disk.list()).noneMatch(name -> name.startsWith("damaged-"));
    }

    @Test
    void removedMemberThatWaitsToBeAddedStaysOut() {
        startCluster(3);
        victim.begin = new Begin.AwaitJoin();
        damage(victim, StartupDamage.MISSING_VOTE);
        var unused = scenario.awaitChange(scenario.leader(), Admin.Kind.REMOVE, victim, 10);
        scenario.nodes.start(victim);
        scenario.advance(10);
        assertThat(victim.disk.list()).doesNotContain("rejoin");
    }

    /** The leader still responds at first, but its majority is gone, so the damaged logs may be needed. */
    @Test
    void twoOfThreeDamagedMembersKeepTheirLogs() {
        startCluster(3);
        List<SimulatedMember> both = scenario.followers();
        both.forEach(member -> damage(member, StartupDamage.MISSING_VOTE));
        both.forEach(scenario.nodes::start);
        scenario.advance(20);
        assertThat(both)
                .allSatisfy(member -> assertThat(member.disk.list())
                        .noneMatch(name -> name.startsWith("damaged-") || name.equals("rejoin")));
    }

    @Test
    void twoOfFiveDamagedMembersBothRejoin() {
        startCluster(5);
        List<SimulatedMember> both = scenario.followers().subList(0, 2);
        both.forEach(member -> damage(member, StartupDamage.SNAPSHOT_OR_FIRST_SEGMENT));
        both.forEach(scenario.nodes::start);
        both.forEach(this::assertRejoins);
    }

    @Test
    void damagedLogStaysUntilTheReplacementIsCommitted() {
        startCluster(3);
        SimulatedMember leader = scenario.leader();
        SimulatedMember third = scenario.followers().get(1);
        damage(victim, StartupDamage.MISSING_VOTE);
        scenario.network = (to, message) -> to != third || leader.core.consensus.configurationCommitted();
        scenario.nodes.start(victim);
        scenario.within(30, () -> victim.up && victim.core.consensus.member(victim.incarnation()) != null);
        scenario.advance(1);

        assertThat(leader.core.consensus.configurationCommitted()).isFalse();
        assertThat(victim.disk.list()).contains("rejoin", "damaged-log-000000000001.seg");

        scenario.network = (to, message) -> true;
        assertRejoins(victim);
    }

    @Test
    void damagedLogStaysUntilTheMemberHasANewCopy() {
        startCluster(3);
        damage(victim, StartupDamage.SNAPSHOT_OR_FIRST_SEGMENT);
        scenario.nodes.start(victim);
        scenario.network = (to, message) -> to != victim || !message.isBulk();
        scenario.advance(10);
        assertThat(victim.disk.list()).contains("rejoin", "damaged-node.id", "damaged-log-000000000001.seg");

        byte[] first = victim.disk.bytes("damaged-log-000000000001.seg");
        damage(victim, StartupDamage.MISSING_VOTE);
        scenario.nodes.start(victim);
        scenario.within(10, () -> victim.up);
        assertThat(victim.disk.bytes("damaged-log-000000000001.seg")).isEqualTo(first);

        scenario.network = (to, message) -> true;
        assertRejoins(victim);
    }

    @Test
    @Tag("slow")
    void powerCutAtEveryStepForgetsNothing() {
        crashAtEveryStep(SimulatedDisk.Fault.POWER_CUT);
    }

    /** The process exits, so every earlier file operation takes effect. */
    @Test
    @Tag("gate")
    void crashAtEveryStepForgetsNothing() {
        crashAtEveryStep(SimulatedDisk.Fault.IO_ERROR);
    }

    private boolean hasCrashed() {
        return !victim.up && victim.search == null;
    }

    private void crashAtEveryStep(SimulatedDisk.Fault fault) {
        for (int operation = 1; ; operation++) {
            startCluster(3);
            damage(victim, StartupDamage.SNAPSHOT_OR_FIRST_SEGMENT);
            victim.disk.faultIn(operation, fault);
            scenario.nodes.start(victim);
            scenario.within(60, () -> hasCrashed() || hasRejoined(victim));
            if (!hasCrashed()) {
                assertThat(operation).isGreaterThan(50);
                return;
            }
            scenario.nodes.start(victim);
            assertRejoins(victim);
        }
    }
}
