package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Members start from restored backups. Message IDs jump far ahead exactly once, and not again at a later election, and
 * a member that has survived keeps its data.
 */
@Tag("deterministic")
class RestoreScenariosTest {
    private NodeScenario scenario;

    private long send() {
        return ((Result.Sent) scenario.awaitResult(scenario.send(scenario.leader(), 1_000, 30))).firstId();
    }

    /** One restored member starts after the others have moved on and written a snapshot. */
    @Test
    void snapshotClearsRestoreMarker() {
        scenario = new NodeScenario(3, 0);
        SimulatedMember late = scenario.followers().get(0);
        long held = late.core.log.lastIndex();
        scenario.nodes.crash(late, false);
        late.disk.put("restored", new byte[0]);
        scenario.elect(scenario.followers().get(0));
        for (int i = 0; i < 20; i++) {
            send();
        }
        scenario.apply(new Command.Take(NodeScenario.QUEUE, 20));
        scenario.compact(scenario.leader(), held);
        long before = send();

        scenario.nodes.start(late);
        scenario.within(
                60,
                () -> late.core.state().appliedIndex()
                        == scenario.leader().core.state().appliedIndex());
        scenario.elect(late);

        assertThat(send()).isEqualTo(before + 1);
        scenario.within(10, () -> !late.disk.list().contains("restored"));
    }

    /** A former candidate may receive the notice after another member has become leader and recorded the restore. */
    @Test
    void followerIgnoresLateRestoreNotice() {
        scenario = new NodeScenario(3, 0);
        long before = send();
        SimulatedMember follower = scenario.followers().get(0);
        follower.core.received(scenario.leader().incarnation(), new PeerMessage.Restored());
        scenario.elect(follower);
        assertThat(send()).isEqualTo(before + 1);
    }

    /**
     * The member's log has the entry that records the restore, but the member does not know yet that it is committed.
     */
    @Test
    void restartDoesNotRecordRestoreTwice() {
        scenario = new NodeScenario(3, 0);
        SimulatedMember restarted = scenario.followers().get(0);
        scenario.killAll();
        for (SimulatedMember member : scenario.nodes.members) {
            member.disk.put("restored", new byte[0]);
            scenario.nodes.start(member);
        }
        long held = restarted.core.log.lastIndex();
        // The member receives no pre-votes, so another one is elected.
        scenario.network = (to, message) -> to != restarted
                || (restarted.core.log.lastIndex() == held
                        && !(message instanceof PeerMessage.Consensus c
                                && c.envelope().message() instanceof RaftMessage.PreVoteResponse));
        scenario.within(30, () -> restarted.core.log.lastIndex() > held);
        assertThat(restarted.leads()).isFalse();
        assertThat(restarted.core.state().appliedIndex()).isLessThanOrEqualTo(held);
        scenario.nodes.crash(restarted, false);
        scenario.network = (to, message) -> true;
        scenario.nodes.start(restarted);
        scenario.awaitLeader();
        long before = send();

        scenario.elect(restarted);

        assertThat(send()).isEqualTo(before + 1);
    }

    /**
     * A surviving member starts later, and only it has the writes acknowledged since the backups. The others have
     * compacted the entries that would conflict with the survivor's, so they send a snapshot.
     */
    @Test
    void snapshotDoesNotOverwriteSurvivor() {
        int sentSince = 20;
        scenario = new NodeScenario(3, 0);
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
        scenario = new NodeScenario(3);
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
        scenario = new NodeScenario(3);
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
