package io.raftqueue.internal.engine.consensus;

import static io.raftqueue.internal.engine.consensus.ReplicationScenarios.envelope;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.jgroups.raft.JGroupsRaft;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jgroups.Address;
import org.jgroups.EmptyMessage;
import org.jgroups.Event;
import org.jgroups.Header;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.protocols.raft.AppendEntriesRequest;
import org.jgroups.protocols.raft.AppendEntriesResponse;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.election.VoteRequest;
import org.jgroups.protocols.raft.election.VoteResponse;
import org.jgroups.raft.util.CommitTable;
import org.jgroups.raft.util.RequestTable;
import org.jgroups.stack.Protocol;
import org.jgroups.util.MessageBatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The hardened protocols of jgroups-raft in a simulated cluster, as their stack and other threads see them. */
@Tag("deterministic")
class JGroupsProtocolsTest {

    private final SimulatedCluster cluster = SimulatedCluster.of(3);
    private final SimulatedServer a = cluster.server(0);
    private final SimulatedServer b = cluster.server(1);

    /** A protocol between the link and those of jgroups-raft. */
    private static final class Tap extends Protocol {
        final List<Class<?>> headers = new ArrayList<>();
        Class<?> dropped = Void.class;

        Tap(SimulatedServer server) {
            setDownProtocol(link(server)).setUpProtocol(election(server));
            link(server).setUpProtocol(this);
            election(server).setDownProtocol(this);
        }

        @Override
        public Object down(Message message) {
            return passes(message) ? super.down(message) : null;
        }

        @Override
        public Object up(Message message) {
            return passes(message) ? super.up(message) : null;
        }

        private boolean passes(Message message) {
            Header header = message.getHeaders().values().iterator().next();
            headers.add(header.getClass());
            return !dropped.isInstance(header);
        }
    }

    private static Protocol link(SimulatedServer server) {
        return ((JGroupsRaft) server.engine).protocols().get(0);
    }

    private static ELECTION election(SimulatedServer server) {
        return (ELECTION) ((JGroupsRaft) server.engine).protocols().get(1);
    }

    private static RAFT raft(SimulatedServer server) {
        return ((JGroupsRaft) server.engine).protocol();
    }

    @Test
    void protocolsHaveTheStateOfTheCluster() {
        var tap = new Tap(a);
        cluster.elect(a);
        long x = cluster.propose(a);
        cluster.settle();

        assertThat(tap.headers)
                .contains(
                        VoteRequest.class, VoteResponse.class, AppendEntriesRequest.class, AppendEntriesResponse.class);
        assertThat(raft(a).role()).isEqualTo("Leader");
        assertThat(raft(b).role()).isEqualTo("Follower");
        assertThat(raft(b).leader()).isEqualTo(raft(a).getAddress());
        assertThat(raft(b).members()).containsExactly("node0", "node1", "node2");
        assertThat(raft(b).commitIndex()).isEqualTo(x);
        assertThat(raft(a).commitTable().get(raft(b).getAddress()).matchIndex()).isEqualTo(x);
        assertThat(raft(a).requestTableSize()).isZero();
        assertThat(raft(a).getValue("num_resends")).isEqualTo(0);
        assertThat(raft(b).getValue("num_successful_append_requests")).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(
            classes = {VoteRequest.class, VoteResponse.class, AppendEntriesRequest.class, AppendEntriesResponse.class})
    void nothingIsCommittedWithoutTheirMessages(Class<?> header) {
        List<Tap> taps = cluster.servers.stream().map(Tap::new).toList();
        taps.forEach(tap -> tap.dropped = header);
        cluster.run(10_000);
        assertThat(cluster.servers).allMatch(server -> server.applied == 0);

        taps.forEach(tap -> tap.dropped = Void.class);
        cluster.run(10_000);
        assertThat(cluster.servers).allMatch(server -> server.applied > 1);
    }

    @Test
    void logOfAVoterThatLeftTheViewStillCounts() {
        SimulatedCluster onStack = SimulatedCluster.of(3, SimulatedEngine.JGROUPS);
        SimulatedServer lagging = EngineScenarios.campaignWithShortLog(onStack);
        raft(lagging).setUpProtocol(new Protocol() {
            @Override
            public Object up(Event event) {
                return null;
            }
        });
        Address self = raft(lagging).getAddress();

        link(lagging).up(new Event(Event.VIEW_CHANGE, View.create(self, 9, self)));
        onStack.settle();

        assertThat(onStack.server(1).storage.votedFor()).isEqualTo(lagging.incarnation);
        assertThat(lagging.consensus.role()).isEqualTo(RaftRole.CANDIDATE);
    }

    @Test
    void rejectionIsNoMatch() {
        cluster.elect(a);
        long matched = a.storage.lastIndex();
        cluster.propose(a);
        long last = cluster.propose(a);
        long term = a.consensus.term();

        a.receive(envelope(a, b.incarnation, new RaftMessage.AppendRejected(term, last, last - 1, term)));

        CommitTable.Entry follower = raft(a).commitTable().get(raft(b).getAddress());
        assertThat(follower.nextIndex()).isEqualTo(last);
        assertThat(follower.matchIndex()).isEqualTo(matched);
    }

    @Test
    void messagesOfStockNodesAreDropped() {
        cluster.elect(a);
        long term = raft(a).currentTerm();
        Message request = new EmptyMessage()
                .setSrc(raft(b).getAddress())
                .putHeader(election(a).getId(), new VoteRequest(term + 5));

        link(a).up(request);
        link(a).up(new MessageBatch(List.of(request)));

        assertThat(raft(a).currentTerm()).isEqualTo(term);
        assertThat(raft(a).isLeader()).isTrue();
    }

    @Test
    void otherThreadsChangeNothing() {
        cluster.elect(a);
        RAFT raft = raft(a);
        long term = raft.currentTerm();
        List<Runnable> changes = List.of(
                () -> raft.currentTerm(term + 1),
                raft::createNewTerm,
                () -> raft.setLeaderAndTerm(null),
                () -> raft.setMembers("node0"),
                raft::flushCommitTable,
                raft::snapshotAsync,
                election(a)::runVotingThread);

        for (Runnable change : changes) {
            CompletableFuture<Void> outcome = CompletableFuture.runAsync(change, task -> new Thread(task).start());
            assertThatThrownBy(outcome::join).hasCauseInstanceOf(UnsupportedOperationException.class);
        }
        assertThat(raft.currentTerm()).isEqualTo(term);
        assertThat(raft.isLeader()).isTrue();
    }

    /** A missing buffer stands for an OutOfMemoryError while the table grows: {@code RAFT} would log both, and go on. */
    @Test
    void soleVoterStopsIfItsRequestTableFails() throws Exception {
        SimulatedCluster alone = SimulatedCluster.of(1);
        SimulatedServer leader = alone.server(0);
        alone.run(1_000);
        Field table = RAFT.class.getDeclaredField("request_table");
        Field buffer = RequestTable.class.getDeclaredField("requests");
        table.setAccessible(true);
        buffer.setAccessible(true);
        buffer.set(table.get(raft(leader)), null);
        leader.consensus.propose(new byte[1], leader.now());

        assertThatThrownBy(leader::flush).hasStackTraceContaining("DurableRequests.create");
    }

    @ParameterizedTest
    @EnumSource(names = {"RELEASED", "DIRECT"})
    void refusedCandidateDoesNotUseUpTheVote(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer voter = c.server(0);
        SimulatedServer current = c.server(1);
        SimulatedServer lagging = c.server(2);
        c.elect(current);
        c.isolate(lagging);
        long x = c.propose(current);
        c.settle();
        long term = voter.consensus.term();

        voter.receive(envelope(voter, lagging.incarnation, new RaftMessage.VoteRequest(term + 1, x - 1, term, true)));
        voter.receive(envelope(voter, current.incarnation, new RaftMessage.VoteRequest(term + 1, x, term, false)));

        assertThat(voter.storage.votedFor()).isEqualTo(current.incarnation);
    }

    /** For jgroups-raft, term 0 means "step down", where any other old term is dropped. */
    @ParameterizedTest
    @EnumSource
    void leaderIgnoresAVoteRequestOfTermZero(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer leader = c.server(0);
        c.elect(leader);
        var request = new RaftMessage.VoteRequest(0, 0, -1, false);

        leader.receive(envelope(leader, new UUID(9, 9), request));
        long x = c.propose(leader);
        c.settle();

        assertThat(leader.consensus.commitIndex()).isEqualTo(x);
    }
}
