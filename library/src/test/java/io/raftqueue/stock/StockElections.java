package io.raftqueue.stock;

import static io.raftqueue.stock.StockServer.A;
import static io.raftqueue.stock.StockServer.B;
import static io.raftqueue.stock.StockServer.C;
import static io.raftqueue.stock.StockServer.MEMBERS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jgroups.Message;
import org.jgroups.ObjectMessage;
import org.jgroups.View;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.raft.AppendEntriesRequest;
import org.jgroups.protocols.raft.FileBasedLog;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.RAFT;

/** Reproduces rows E1 to E14 on jgroups-raft. Each method passes if the defect occurs, and describes it. */
final class StockElections {
    private StockElections() {}

    /**
     * Returns an append of entry 1 from a, the leader of term 1. {@code meanwhile} simulates the JGroups thread running
     * between the receiver's term check and its handling of the entry.
     */
    private static Message append(short raftId, Runnable meanwhile) {
        LogEntries entries = new LogEntries().add(new LogEntry(1, NumberListStateMachine.command(7)));
        return new ObjectMessage(null, entries) {
            @Override
            @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // the signature is that of JGroups
            public <T> T getObject() {
                meanwhile.run();
                return (T) entries;
            }
        }.setSrc(A).putHeader(raftId, new AppendEntriesRequest(A, 1, 0, 0, 1, 0));
    }

    /** Runs a round in which the candidate gets its own vote and that of one other server. */
    private static void campaign(StockServer candidate, StockServer voter) {
        candidate.election.whileVoting = () -> {
            candidate.deliverTo(voter, candidate);
            voter.deliverTo(candidate);
            candidate.deliverTo(candidate);
        };
        candidate.election.vote();
    }

    static String voteRacesWithAck(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS).leads(1);
        StockServer b = new StockServer("b", MEMBERS);
        StockServer c = new StockServer("c", MEMBERS);
        CompletableFuture<byte[]> write = a.write(7);
        a.pump();
        a.sent.clear();
        c.installView(View.create(C, 2, C, B));
        c.election.startVotingThread();
        c.createNewTerm(); // the term that a led

        b.receive(append(a.getId(), () -> {
            campaign(c, b);
        }));
        b.pump();
        b.deliverTo(a);

        assertThat(c.isLeader()).isTrue();
        assertThat(c.currentTerm()).isEqualTo(2);
        assertThat(c.lastAppended()).isZero();
        assertThat(write).as("acked by the old leader").isCompleted();
        return "b voted for c without 7, then acked 7 to the old leader: 7 acked, and the leader of term 2 lacks it";
    }

    static String anOldLeaderInstalledInANewTerm(Path directory) throws Exception {
        StockServer b = new StockServer("b", MEMBERS);

        b.receive(append(b.getId(), () -> b.election.receiveVoteRequest(C, 2)));
        b.pump();

        assertThat(b.currentTerm()).isEqualTo(2);
        assertThat(b.votedFor()).isEqualTo(C);
        assertThat(b.leader()).isEqualTo(A);
        assertThatThrownBy(() -> b.setLeaderAndTerm(C, 2)).isInstanceOf(IllegalStateException.class);
        return "the leader of term 1 was installed for term 2; the real leader was rejected with an exception";
    }

    static String votesOfOtherTermsCount(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS);
        StockServer b = new StockServer("b", MEMBERS);
        StockServer c = new StockServer("c", MEMBERS);
        a.installView(View.create(A, 1, A, B));
        c.installView(View.create(C, 1, C, B));
        a.election.startVotingThread();
        c.election.startVotingThread();

        a.election.whileVoting = () -> a.deliverTo(b); // b votes for a in term 1, and its response is delayed
        a.election.vote();
        List<Message> late = List.copyOf(b.sent);
        b.sent.clear();
        c.createNewTerm();
        campaign(c, b);
        a.election.whileVoting = () -> {
            a.deliverTo(a);
            a.deliverTo(a);
            late.forEach(a::receive);
        };
        a.election.vote();

        assertThat(c.isLeader()).isTrue();
        assertThat(a.isLeader()).isTrue();
        assertThat(a.currentTerm()).isEqualTo(c.currentTerm()).isEqualTo(2);
        return "a vote of term 1 was counted in term 2: a and c both lead term 2";
    }

    static String termDecreasesAndVotesAreForgotten(Path directory) throws Exception {
        FileBasedLog log = StockServer.fileLog(directory);
        StockServer a = new StockServer("a", 1, log, MEMBERS);
        a.receiveVoteRequest(B, 7);
        assertThat(StockElection.votesIn(a.sent)).extracting(v -> v.currTerm()).containsExactly(7L);
        a.append(B, 7, 0, 0, 0, 1); // an entry of term 1, by the leader of term 7
        a.log().close();

        FileBasedLog again = StockServer.fileLog(directory);
        assertThat(again.currentTerm()).isEqualTo(1);
        StockServer restarted = new StockServer("a", 2, again, MEMBERS);
        restarted.receiveVoteRequest(C, 7);

        assertThat(StockElection.votesIn(restarted.sent))
                .extracting(v -> v.currTerm())
                .containsExactly(7L);
        again.close();
        return "the stored term went from 7 back to 1, and after a restart it voted a second time in term 7";
    }

    static String electedByAnOldMembership(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS); // does not know that d and e joined
        StockServer b = new StockServer("b", MEMBERS);
        StockServer d = new StockServer("d", "a", "b", "c", "d", "e").withEntries(1); // acked by c, d and e
        a.installView(View.create(A, 1, A, B, d.getAddress()));
        a.election.startVotingThread();

        a.election.whileVoting = () -> {
            a.deliverTo(a, b, d);
            a.deliverTo(a);
            b.deliverTo(a);
            d.deliverTo(a);
        };
        a.election.vote();

        assertThat(a.isLeader()).isTrue();
        assertThat(a.lastAppended()).isZero();
        return "a, which knows 3 of the 5 members, was elected by 2 of 5: the vote of d, with the acked entry, was not "
                + "counted";
    }

    static String preVoteWaitsForeverForAllMembers(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS);
        StockServer b = new StockServer("b", MEMBERS);
        a.installView(View.create(A, 1, A, B, C));
        assertThat(a.election.isPreVoteThreadRunning()).isTrue();

        a.deliverTo(a, b); // the request to c is lost
        a.deliverTo(a);
        b.deliverTo(a);
        StockServer d = new StockServer("d");
        a.installView(View.create(A, 2, A, B, C, d.getAddress()));

        assertThat(a.election.isPreVoteThreadRunning())
                .as("still waiting for c")
                .isTrue();
        assertThat(a.election.isVotingThreadRunning()).isFalse();
        assertThat(a.sent).as("repeated requests").isEmpty();
        return "one of three pre-vote responses was lost: it waits without a retry or a timeout";
    }

    static String memberWithHigherTermIsLeftBehind(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS);
        a.setLeaderAndTerm(null, 5);

        a.append(B, 2, 0, 0, 0, 2);

        assertThat(a.lastAppended()).isZero();
        assertThat(a.sent).isEmpty();
        return "a message from an old term is silently dropped: that member never receives entries again";
    }

    static String anIsolatedLeaderLeadsFor40S(Path directory) throws Exception {
        try (InputStream raftXml = RAFT.class.getResourceAsStream("/raft.xml")) {
            assertThat(new String(raftXml.readAllBytes(), StandardCharsets.UTF_8))
                    .contains("<FD_ALL3/>");
        }
        assertThat(new FD_ALL3().getTimeout()).isEqualTo(40_000);
        return "configuration only: the failure detector in the shipped raft.xml waits " + new FD_ALL3().getTimeout()
                + " ms";
    }

    static String majorityIsStaleAfterASnapshot(Path directory) throws Exception {
        StockServer a = new StockServer("a", "a");
        a.startsFromSnapshotOf(List.of(MEMBERS));

        a.leads(1).write(7);
        a.pump();

        assertThat(a.members()).hasSize(3);
        assertThat(a.commitIndex()).isEqualTo(1);
        return "after restoring three members from a snapshot it committed alone: its majority is still "
                + a.majority();
    }

    static String twoClustersMergeTwoLeaders(Path directory) throws Exception {
        StockServer a = new StockServer("a", "a").leads(1);
        StockServer x = new StockServer("x", "x").leads(1);
        a.installView(View.create(A, 1, A));
        x.installView(View.create(x.getAddress(), 1, x.getAddress()));
        a.sent.clear();
        x.sent.clear();

        View merged = View.create(A, 2, A, x.getAddress());
        a.installView(merged);
        x.installView(merged);
        assertThatThrownBy(() -> a.deliverTo(x)).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> x.deliverTo(a)).isInstanceOf(IllegalStateException.class);
        CompletableFuture<byte[]> ofA = a.write(1);
        CompletableFuture<byte[]> ofX = x.write(2);
        a.pump();
        x.pump();

        assertThat(ofA).isCompleted();
        assertThat(ofX).isCompleted();
        return "two clusters in one merged view: two leaders of term 1, and each acks writes";
    }

    static String emptyNodeVotesUnderItsOldId(Path directory) throws Exception {
        StockServer a = new StockServer("a", MEMBERS).leads(1);
        StockServer b = new StockServer("b", MEMBERS);
        CompletableFuture<byte[]> write = a.write(7);
        a.pump();
        a.deliverTo(b);
        b.deliverTo(a);
        assertThat(write).isCompleted();

        StockServer empty = new StockServer("b", 2, new IdealLog(), MEMBERS); // b's disk was replaced; a is gone
        StockServer c = new StockServer("c", MEMBERS);
        c.installView(View.create(C, 2, C, empty.getAddress()));
        c.election.startVotingThread();
        c.election.whileVoting = () -> {
            c.deliverTo(c, empty);
            c.deliverTo(c);
            empty.deliverTo(c);
        };
        c.election.vote();

        assertThat(c.isLeader()).isTrue();
        assertThat(c.lastAppended()).isZero();
        return "b restarted with an empty disk and voted: c leads, and no member of its majority has the acked "
                + "write";
    }

    static String logOfADepartedVoterIsIgnored(Path directory) throws Exception {
        StockServer b = new StockServer("b", MEMBERS).withEntries(1);
        StockServer c = new StockServer("c", MEMBERS);
        c.installView(View.create(C, 1, C, B));
        c.election.startVotingThread();
        c.createNewTerm();
        c.election.whileVoting = () -> {
            c.deliverTo(b, c);
            b.deliverTo(c);
            c.deliverTo(c);
            c.installView(View.create(C, 2, C, A));
        };
        c.election.vote();

        assertThat(c.isLeader()).isTrue();
        assertThat(c.lastAppended()).isZero();
        return "b voted with entry 1 and left the view; its vote elected c, which lacks that entry";
    }
}
