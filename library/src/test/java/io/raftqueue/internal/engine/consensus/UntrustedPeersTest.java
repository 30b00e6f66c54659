package io.raftqueue.internal.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRejected;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.engine.consensus.RaftMessage.HeartbeatResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.PreVoteRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.PreVoteResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.ReadRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.ReadResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.TimeoutNow;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteResponse;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Any peer that knows the cluster id can send arbitrary messages to its members. */
@Tag("deterministic")
class UntrustedPeersTest {
    private static final UUID UNKNOWN_PEER = new UUID(6, 6);

    private final SimulatedCluster cluster = SimulatedCluster.of(3);
    private final SimulatedServer leader = cluster.server(0);
    private final SimulatedServer follower = cluster.server(1);

    private static List<RaftMessage> allMessages(long term, long time) {
        Entry entry = new Entry(1, term, false, time, new byte[8]);
        return List.of(
                new PreVoteRequest(term, 99, term - 1),
                new PreVoteResponse(term, term, true),
                new VoteRequest(term, 99, term - 1, true),
                new VoteRequest(term, 99, term - 1, false),
                new VoteResponse(term, true),
                new AppendRequest(term, 0, 0, 99, time, List.of()),
                new AppendRequest(term, 0, 0, 99, time, List.of(entry)),
                new AppendResponse(term, 99, 99),
                new AppendRejected(term, 1, 0, 0),
                new Heartbeat(term, 1, 99, time),
                new HeartbeatResponse(term, 1, 99, 99),
                new TimeoutNow(term),
                new ReadRequest(term, 1),
                new ReadResponse(term, 1, 99));
    }

    private void broadcast(UUID from, RaftMessage message) {
        for (SimulatedServer to : cluster.servers) {
            if (!to.incarnation.equals(from)) {
                to.receive(ReplicationScenarios.envelope(to, from, message));
                to.flush();
            }
        }
        cluster.settle();
    }

    private void assertStillElectsAndCommits(Object after) {
        for (int i = 0; i < 3; i++) {
            SimulatedServer next = cluster.server(i);
            cluster.elect(next);
            long index = cluster.propose(next);
            cluster.settle();
            assertThat(next.consensus.commitIndex()).as("after %s", after).isGreaterThanOrEqualTo(index);
        }
    }

    @Test
    void termsCannotBeExhausted() {
        cluster.elect(leader);
        for (long term : new long[] {Long.MAX_VALUE, Long.MAX_VALUE - 1, leader.consensus.term() + (1L << 33), -1}) {
            for (RaftMessage message : allMessages(term, 0)) {
                broadcast(UNKNOWN_PEER, message);
                broadcast(follower.incarnation, message);
                assertThat(cluster.servers)
                        .as("after %s", message)
                        .allMatch(s -> s.consensus.term() >= 0 && s.consensus.term() < 1_000);
            }
        }
        assertStillElectsAndCommits("all messages");
    }

    /** The same holds without a leader, when members accept any sender. */
    @Test
    void termsCannotBeExhaustedBeforeTheFirstElection() {
        allMessages(Long.MAX_VALUE, 0).forEach(message -> broadcast(UNKNOWN_PEER, message));
        assertStillElectsAndCommits("all messages");
    }

    @Test
    void unknownPeerCannotDeposeALiveLeader() {
        cluster.elect(leader);
        long term = leader.consensus.term();
        for (long claimed = term - 1; claimed <= term + 2; claimed++) {
            for (RaftMessage message : allMessages(claimed, 0)) {
                broadcast(UNKNOWN_PEER, message);
                assertThat(leader.leads()).as("leads after %s", message).isTrue();
                assertThat(leader.consensus.term()).isEqualTo(term);
                assertThat(follower.consensus.leader()).isEqualTo(leader.incarnation);
            }
        }
        assertStillElectsAndCommits("all messages");
    }

    @Test
    void clusterTimeCannotBeExhausted() {
        cluster.elect(leader);
        for (RaftMessage message : allMessages(leader.consensus.term(), Long.MAX_VALUE)) {
            if (message instanceof Heartbeat || message instanceof AppendRequest) {
                follower.receive(ReplicationScenarios.envelope(follower, leader.incarnation, message));
                follower.flush();
            }
        }
        assertThat(follower.consensus.clusterTime()).isLessThan(1L << 40);
    }

    /** Entry terms decide elections, so they must be validated. */
    @Test
    void entriesWithInvalidTermsAreRejected() {
        cluster.elect(leader);
        long last = follower.storage.lastIndex();
        long term = leader.consensus.term();
        for (long[] terms : new long[][] {{term + 1, term + 1}, {term, term - 1}, {-1, term}}) {
            List<Entry> entries = List.of(
                    new Entry(last + 1, terms[0], false, 0, new byte[8]),
                    new Entry(last + 2, terms[1], false, 0, new byte[8]));
            AppendRequest request = new AppendRequest(term, last, follower.storage.termAt(last), 0, 0, entries);
            follower.receive(ReplicationScenarios.envelope(follower, leader.incarnation, request));
            AppendRequest hole = new AppendRequest(term, last + 5, -1, 0, 0, entries);
            follower.receive(ReplicationScenarios.envelope(follower, leader.incarnation, hole));
            follower.flush();
            assertThat(follower.storage.lastIndex()).isEqualTo(last);
        }
    }

    /** A non-member claims the term first; then the elected leader makes contact. */
    @Test
    void electedLeaderReplacesAnUnknownPeerInTheSameTerm() {
        long term = follower.consensus.term();
        broadcast(UNKNOWN_PEER, new Heartbeat(term + 1, 1, 0, 0));
        assertThat(follower.consensus.leader()).isEqualTo(UNKNOWN_PEER);
        follower.receive(ReplicationScenarios.envelope(follower, leader.incarnation, new Heartbeat(term + 1, 1, 0, 0)));
        assertThat(follower.consensus.leader()).isEqualTo(leader.incarnation);
        follower.receive(ReplicationScenarios.envelope(follower, UNKNOWN_PEER, new Heartbeat(term + 1, 1, 0, 0)));
        assertThat(follower.consensus.leader()).isEqualTo(leader.incarnation);
    }
}
