package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ErrorCode;
import io.raftqueue.MemberStatus;
import io.raftqueue.NodeFigure;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.NodeStatus;
import io.raftqueue.Role;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.engine.consensus.RaftMessage.HeartbeatResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.PreVoteResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.ReadRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.ReadResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteResponse;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import io.raftqueue.internal.engine.replica.status.PublishedStatus;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.health.NodeIssues;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A rolling restart relies on readiness to decide when to stop the next member. Alerts use the rest of the status. */
@Tag("deterministic")
class ReadinessTest {
    private final IsolatedCore node = new IsolatedCore();

    private ReplicaCore voter() {
        ReplicaCore core = node.start(new Begin.Join("app1:3001"));
        Entry members = IsolatedCore.voters(2);
        node.receiveCommitted(core, IsolatedCore.configuration(1, false), members);
        return core;
    }

    /** Returns the ID of the last read request that this member sent to its leader. */
    private long lastReadId(ReplicaCore core) {
        node.advance(core, 20);
        return node.sentMessages.stream()
                .filter(PeerMessage.Consensus.class::isInstance)
                .map(sent -> ((PeerMessage.Consensus) sent).envelope().message())
                .filter(ReadRequest.class::isInstance)
                .mapToLong(request -> ((ReadRequest) request).readId())
                .reduce((before, last) -> last)
                .orElseThrow();
    }

    @Test
    void notReadyIfLeaderOnlySendsHeartbeats() {
        ReplicaCore core = voter();
        PublishedStatus published = node.publish(core);
        for (int beat = 1; beat < 30; beat++) {
            node.advance(core, 200);
            node.receiveFromLeader(core, new Heartbeat(1, beat, 2, 0));
            published.publish(node.now, true);
        }
        assertThat(published.status().notReady())
                .containsExactly(
                        "the leader sends heartbeats, but does not respond to this node's requests: it is unreachable at its address, or cannot commit");
        node.receiveFromLeader(core, new ReadResponse(1, lastReadId(core), 2));
        assertThat(published.status().ready()).isTrue();
    }

    /** The operator learns which node is missing and at which address it is expected. */
    @Test
    void bootstrappingNodeNamesMissingPeers() {
        ReplicaCore core =
                node.start(new Begin.Members(List.of("node01=app1:3001", "node02=app2:3001", "node03=app3:3001")));
        node.advance(core, 2_000);
        assertThat(node.status(core).notReady())
                .containsExactly("in no cluster yet: waiting for node01 at app1:3001, node03 at app3:3001");
        node.receive(core, new HelloResponse("node01", "app1:3001", "", null, false, "", "", "app1:3001"));
        assertThat(node.status(core).notReady()).containsExactly("in no cluster yet: waiting for node03 at app3:3001");
        node.receive(core, new HelloResponse("node03", "app3:3001", "", null, false, "", "", "app3:3001"));
        assertThat(node.status(core).notReady())
                .containsExactly("in no cluster yet: waiting for node01 at app1:3001 to bootstrap it, which needs a "
                        + "response from each node");
    }

    @Test
    void notReadyUntilCaughtUp() {
        ReplicaCore core = voter();
        PublishedStatus published = node.publish(core);
        node.receiveFromLeader(core, new ReadResponse(1, lastReadId(core), 5));
        node.receiveFromLeader(core, new Heartbeat(1, 1, 5, 0));
        published.publish(node.now, true);
        assertThat(published.status().notReady()).containsExactly("catching up: applied 2 of 5");
        assertThat(published.status().figures())
                .containsEntry(NodeFigure.VOTERS.key(), 2.0)
                .containsEntry(NodeFigure.VOTERS_REACHABLE.key(), 2.0)
                .containsEntry(NodeFigure.LAG_ENTRIES.key(), 3.0)
                .containsEntry(NodeFigure.REMOVED.key(), 0.0)
                .containsEntry(NodeFigure.TRANSFERS.key(), 0.0);
        List<Entry> missing = List.of(IsolatedCore.voters(3), IsolatedCore.voters(4), IsolatedCore.voters(5));
        node.receiveFromLeader(core, new AppendRequest(1, 2, 1, 5, 0, missing));
        published.publish(node.now, true);
        assertThat(published.status().ready()).isTrue();
    }

    @Test
    void stalledLeaderReportsStallAndNoLeadership() {
        ReplicaCore core = node.start(new Begin.Bootstrap());
        node.advance(core, 2_000);
        PublishedStatus published = node.publish(core);
        assertThat(published.status().ready()).isTrue();
        node.now += 4_000 * IsolatedCore.MILLI;
        NodeStatus status = published.status();
        assertThat(status.notReady().toString()).contains("stalled for 4s");
        assertThat(status.role()).isEqualTo(Role.CANDIDATE);
        assertThat(status.leaderId()).isNull();
        assertThat(status.figures()).containsEntry(NodeFigure.STATUS_AGE_MILLIS.key(), 4_000.0);
        assertThat(NodeIssues.of(status))
                .as("it knows neither the cause, nor whether the others have a leader")
                .singleElement()
                .satisfies(issue -> assertThat(issue.description()).contains("has stalled", "disk", "paused"));
        node.advance(core, 20);
        published.publish(node.now, true);
        assertThat(published.status().ready()).isTrue();
    }

    @Test
    void notReadyWhileFsyncHangs() {
        ReplicaCore core = node.start(new Begin.Bootstrap());
        node.advance(core, 2_000);
        PublishedStatus published = new PublishedStatus(new CoreStatusSource(core));
        core.sync.latency.begin(node.now);
        node.advance(core, 4_000);
        published.publish(node.now, true);
        assertThat(published.status().notReady())
                .containsExactly("the disk is not responding: an fsync has taken 4s so far");
        assertThat(published.status().figures()).containsEntry(NodeFigure.FSYNC_RUNNING_MILLIS.key(), 4_000.0);
        assertThat(NodeIssues.of(published.status()))
                .anyMatch(issue -> issue.description().matches("The disk of .* is not responding"));
        core.sync.latency.end(node.now);
        assertThat(published.status().ready()).isTrue();
    }

    /** The followers respond, but their disks are stalled. */
    @Test
    void leaderThatCannotCommitReportsNoLeadership() {
        ReplicaCore core = voter();
        node.advance(core, 5_000);
        long term = core.consensus.term();
        node.receiveFromLeader(core, new PreVoteResponse(term, term + 1, true));
        term = core.consensus.term();
        node.receiveFromLeader(core, new VoteResponse(term, true));
        node.receiveFromLeader(core, new AppendResponse(term, 3, 3));
        PublishedStatus published = node.publish(core);
        assertThat(published.status().ready()).isTrue();

        core.consensus.propose(new byte[10], node.now);
        for (int beat = 0; beat < 40; beat++) {
            node.advance(core, 100);
            node.receiveFromLeader(core, new HeartbeatResponse(term, 1, 3, 3));
            published.publish(node.now, true);
        }
        assertThat(core.consensus.role()).isEqualTo(RaftRole.LEADER);
        assertThat(published.status().notReady().toString())
                .contains("leader, but nothing was committed for ", "disks", "repair");
        assertThat(published.status().leaderId()).isNull();
    }

    private static NodeStatus status(SimulatedMember member) {
        return new PublishedStatus(new CoreStatusSource(member.core)).status();
    }

    /** If the next member moved now, the two would not find each other. */
    @Test
    void notReadyUntilTheNewAddressIsRecorded() {
        var scenario = new NodeScenario(3);
        SimulatedMember moved = scenario.followers().get(0);
        scenario.nodes.crash(moved, false);
        moved.address = "moved:3001";
        scenario.network = (to, message) -> !(message instanceof PeerMessage.Admin);
        scenario.nodes.start(moved);
        scenario.advance(3);

        assertThat(status(moved).notReady().toString()).contains("has not recorded the new address of this node yet");
    }

    @Test
    void notReadyWithAFullDisk() {
        var scenario = new NodeScenario(3);
        SimulatedMember full = scenario.followers().get(0);
        full.disk.capacity(0);
        scenario.sendInTurn(scenario.leader(), 5, 4_000, 10);

        assertThat(status(full).notReadyCode()).isEqualTo(ErrorCode.STORAGE_FULL);
    }

    /** It may have lost votes too, so it must not simply catch up. */
    @Test
    void memberOnAnOlderCopyOfItsDirectoryReportsTheRemedy() {
        var scenario = new NodeScenario(3);
        SimulatedMember restored = scenario.followers().get(0);
        scenario.advance(1);
        SimulatedDisk copy = restored.disk.killed();
        scenario.sendInTurn(scenario.leader(), 3, 10, 10);
        scenario.nodes.crash(restored, false);
        restored.disk = copy;
        scenario.nodes.start(restored);
        scenario.sendInTurn(scenario.leader(), 1, 10, 10);

        scenario.within(5, () -> status(restored).notReady().toString().contains("was restored from an older copy"));
        assertThat(status(restored).notReady().toString()).contains("stop it, and start it with an empty directory");
    }

    @Test
    void survivorNamesTheMembersWithoutData() {
        var scenario = new NodeScenario(3);
        List<SimulatedMember> lost = scenario.nodes.members.subList(1, 3);
        lost.forEach(scenario.nodes::wipe);
        lost.forEach(scenario.nodes::start);
        scenario.advance(6);

        assertThat(status(scenario.nodes.members.get(0)).stats()).containsEntry("members_without_data", "node1,node2");
    }

    @Test
    void leaderReportsTheLagOfAFollowerAndItsLossAtOnce() {
        var scenario = new NodeScenario(3);
        SimulatedMember leader = scenario.leader();
        SimulatedMember lost = scenario.followers().get(0);
        scenario.advance(1);
        scenario.nodes.kill(lost);
        scenario.sendInTurn(leader, 2, 10, 10);

        assertThat(status(leader).members())
                .filteredOn(member -> !member.reachable())
                .singleElement()
                .satisfies(member -> assertThat(member.lag()).isGreaterThanOrEqualTo(2));
    }

    @Test
    void figuresFollowTheLogTheQueuesAndTheCalls() {
        var scenario = new NodeScenario(3);
        SimulatedMember leader = scenario.leader();
        scenario.sendInTurn(leader, 3, 1_000, 10);
        scenario.within(5, leader.core.snapshots.take()::isDone);
        long snapshotIndex = leader.core.log.snapshotIndex();
        scenario.sendInTurn(leader, 1, 1_000, 10);
        scenario.network = (to, message) -> false;
        var unused = scenario.send(leader, 10, 10);
        scenario.step(20);

        NodeStatus status = status(leader);

        Function<NodeFigure, Double> figure = which -> status.figures().get(which.key());
        assertThat(figure.apply(NodeFigure.PENDING_REQUESTS)).isEqualTo(1);
        assertThat(figure.apply(NodeFigure.SNAPSHOT_INDEX)).isPositive().isEqualTo((double) snapshotIndex);
        assertThat(figure.apply(NodeFigure.LOG_ENTRIES)).isEqualTo((double) (status.lastLogIndex() - snapshotIndex));
        assertThat(figure.apply(NodeFigure.LOG_BYTES)).isBetween(4_000.0, 40_000.0);
        assertThat(figure.apply(NodeFigure.BACKLOG_DISK_BYTES)).isBetween(4_000.0, 8_000.0);
        assertThat(figure.apply(NodeFigure.STATE_HEAP_BYTES)).isBetween(1.0, 1e7);
        assertThat(figure.apply(NodeFigure.STATE_HEAP_LIMIT_BYTES)).isEqualTo(leader.heapBytes / 2.0);
        assertThat(figure.apply(NodeFigure.QUEUES)).isOne();
        assertThat(figure.apply(NodeFigure.QUEUES_LIMIT)).isEqualTo(ReplicatedQueueStats.MAX_QUEUES);
        assertThat(status.latencies().get("commit").count()).isPositive();
        assertThat(status.latencies().get("fsync").count()).isPositive();
        assertThat(status.stats()).containsEntry("queue_depth", "4").containsEntry("fsm_pending", "0");
    }

    private static Entry noOp(long index, long term) {
        return new Entry(index, term, true, 0, InternalEntryCodec.noOp());
    }

    /** All numbers differ, so that no field can be filled from another's source. */
    @Test
    void statusReportsEachIndexTermAndMember() {
        ReplicaCore core = voter();
        node.receiveCommitted(core, noOp(3, 1));
        var unused = core.snapshots.take();
        node.runDiskTasks();
        node.receiveCommitted(core, noOp(4, 1));
        node.now += 7 * IsolatedCore.MILLI;
        var unapplied = new AppendRequest(9, 4, 1, 5, 0, List.of(noOp(5, 8), noOp(6, 8)));
        core.received(IsolatedCore.LEADER, IsolatedCore.fromLeader(unapplied));

        NodeStatus status = node.status(core);

        assertThat(List.of(status.appliedIndex(), status.commitIndex(), status.lastLogIndex(), status.term()))
                .containsExactly(4L, 5L, 6L, 9L);
        assertThat(status.stats())
                .containsEntry("last_snapshot_term", "1")
                .containsEntry("latest_configuration_index", "2")
                .containsEntry("last_snapshot_index", "3")
                .containsEntry("applied_index", "4")
                .containsEntry("commit_index", "5")
                .containsEntry("last_log_index", "6")
                .containsEntry("last_contact", "7ms")
                .containsEntry("last_log_term", "8")
                .containsEntry("leader_raft_address", "app1:3001")
                .containsEntry("leader_http_address", "");
        assertThat(status.members())
                .containsExactly(
                        new MemberStatus(
                                "node01", "app1:3001", "", Role.LEADER, true, false, true, -1, Duration.ofMillis(7)),
                        new MemberStatus(
                                "node02", "app2:3001", "", Role.FOLLOWER, true, true, true, -1, Duration.ZERO));
    }

    @Test
    void newLeaderIsNotReadyUntilAMajorityConfirmsIt() {
        ReplicaCore core = voter();
        node.advance(core, 5_000);
        node.receiveFromLeader(core, new PreVoteResponse(1, 2, true));
        node.receiveFromLeader(core, new VoteResponse(2, true));

        assertThat(node.status(core).notReady()).containsExactly("leader, but no majority has confirmed it yet");
    }

    @Test
    void leaderOfANewClusterIsNotReadyInItsFirstSecond() {
        ReplicaCore core = node.start(new Begin.Bootstrap());
        node.advance(core, 500);

        assertThat(node.status(core).notReady().toString()).contains("leader of a new cluster");
    }

    @Test
    void eachLatencyFigureIsAQuantileOfItsOwnHistogram() {
        ReplicaCore core = node.start(new Begin.AwaitJoin());
        for (long millis = 10; millis <= 1_000; millis += 10) {
            core.commitLatency.record(10 * millis * IsolatedCore.MILLI, node.now);
            core.sync.latency.record(millis * IsolatedCore.MILLI, node.now);
        }

        Map<String, Double> figures = node.status(core).figures();

        assertThat(figures.get(NodeFigure.COMMIT_P50_MILLIS.key())).isBetween(5_000.0, 6_000.0);
        assertThat(figures.get(NodeFigure.COMMIT_P99_MILLIS.key())).isBetween(9_900.0, 12_000.0);
        assertThat(figures.get(NodeFigure.FSYNC_P50_MILLIS.key())).isBetween(500.0, 600.0);
        assertThat(figures.get(NodeFigure.FSYNC_P99_MILLIS.key())).isBetween(990.0, 1_200.0);
    }
}
