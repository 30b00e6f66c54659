package io.raftqueue.internal.engine.consensus;

import static io.raftqueue.internal.engine.consensus.ReplicationScenarios.envelope;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.List;
import java.util.UUID;

/**
 * Scenarios for rows E1 to E4, E6, E7, E9, E11 and E12 of the tables in UPSTREAM-DEFECTS.md, and for other election
 * guarantees.
 */
final class ElectionScenarios extends Scenarios {
    /** The vote of a server whose log has only the first entry. */
    private RaftMessage vote(long term) {
        return engine != SimulatedEngine.JGROUPS
                ? new RaftMessage.VoteResponse(term, true)
                : new RaftMessage.VoteWithLog(term, 1, 1);
    }

    /** jgroups-raft refuses a vote by not responding. */
    private List<RaftMessage> refusal(long term) {
        return engine == SimulatedEngine.RELEASED ? List.of(new RaftMessage.VoteResponse(term, false)) : List.of();
    }

    @Proves(row = "E1", that = "a server that voted in a newer term acknowledges nothing to the old leader")
    void noAckToAnOldLeader() {
        c.elect(a);
        long x = c.propose(a);
        b.receive(envelope(b, c.server(2).incarnation, new RaftMessage.VoteRequest(3, x - 1, 2, true)));
        b.flush();
        assertThat(b.storage.votedFor()).isEqualTo(c.server(2).incarnation);
        c.deliverOne(0, 1); // x, from the leader of term 2
        b.sync();
        b.flush();
        assertThat(b.storage.lastIndex()).isEqualTo(x - 1);
        c.deliverUntil(() -> !c.network.pending(1, 0), a, b);
        assertThat(a.consensus.role()).isNotEqualTo(RaftRole.LEADER);
        assertThat(a.consensus.commitIndex()).isLessThan(x);
    }

    /** A vote arrives after two 700 ms fsyncs, the candidate's and the voter's. */
    @Proves(row = "election", that = "votes delayed by slow disks still elect a leader")
    void slowVotes() {
        record Late(long due, int to, Envelope vote) {}
        var late = new ArrayDeque<Late>();
        for (int millis = 0; millis < 15_000; millis += 20) {
            c.advance(20);
            while (!late.isEmpty() && late.getFirst().due() <= millis) {
                Late first = late.removeFirst();
                c.deliver(first.to(), first.vote());
            }
            for (SimulatedServer to : c.servers) {
                for (SimulatedServer from : c.servers) {
                    while (c.network.pending(from.slot, to.slot)) {
                        Envelope e = c.network.poll(from.slot, to.slot, false);
                        if (e.message() instanceof RaftMessage.VoteResponse
                                || e.message() instanceof RaftMessage.VoteWithLog) {
                            late.add(new Late(millis + 1_400, to.slot, e));
                        } else {
                            c.deliver(to.slot, e);
                        }
                    }
                }
                to.sync();
                to.flush();
            }
        }
        assertThat(c.servers).as("a leader after 15 s").anyMatch(s -> s.consensus.role() == RaftRole.LEADER);
    }

    @Proves(row = "E1", that = "a candidate whose log is behind the voter's is not elected")
    void logsAreCompared() {
        SimulatedServer lagging = c.server(2);
        c.elect(a);
        c.isolate(lagging);
        c.propose(a);
        c.settle();
        a.crash();
        c.network.healAll();
        assertThat(wins(lagging)).isFalse();
    }

    @Proves(row = "E2", that = "an old leader is not mistaken for the leader of the new term")
    void oldLeaderOfANewTerm() {
        c.elect(a);
        b.receive(envelope(b, c.server(2).incarnation, new RaftMessage.VoteRequest(7, 99, 6, true)));
        b.receive(envelope(b, a.incarnation, new RaftMessage.Heartbeat(2, 99, 2, 0)));
        b.flush();
        assertThat(b.consensus.term()).isEqualTo(7);
        assertThat(b.consensus.leader()).isNull();
    }

    @Proves(row = "E3", that = "votes of another term elect nobody")
    void votesOfAnotherTerm() {
        c.now += 2500 * SimulatedCluster.MILLI;
        a.tick();
        a.receive(envelope(a, b.incarnation, new RaftMessage.PreVoteResponse(1, 2, true)));
        assertThat(a.consensus.role()).isEqualTo(RaftRole.CANDIDATE);
        c.now += 2500 * SimulatedCluster.MILLI;
        a.tick();
        a.receive(envelope(a, b.incarnation, new RaftMessage.PreVoteResponse(2, 3, true)));
        assertThat(a.consensus.term()).isEqualTo(3);
        a.receive(envelope(a, b.incarnation, vote(2)));
        assertThat(a.consensus.role()).as("role after a late vote of term 2").isEqualTo(RaftRole.CANDIDATE);
        a.receive(envelope(a, b.incarnation, vote(3)));
        assertThat(a.consensus.role()).isEqualTo(RaftRole.LEADER);
    }

    @Proves(row = "E4", that = "a vote survives a crash")
    void voteSurvivesACrash() {
        a.receive(envelope(a, b.incarnation, new RaftMessage.VoteRequest(5, 9, 4, false)));
        a.flush();
        a.crash();
        a.start();
        c.network.drop(0, 2);
        a.receive(envelope(a, c.server(2).incarnation, new RaftMessage.VoteRequest(5, 9, 4, false)));
        assertThat(c.network.link(0, 2)).extracting(e -> e.message()).containsExactlyElementsOf(refusal(5));
        assertThat(a.consensus.term()).isEqualTo(5);
    }

    @Proves(row = "E4", that = "one vote per term")
    void oneVote() {
        a.receive(envelope(a, b.incarnation, new RaftMessage.VoteRequest(5, 9, 4, false)));
        a.receive(envelope(a, c.server(2).incarnation, new RaftMessage.VoteRequest(5, 9, 4, false)));
        assertThat(c.network.link(0, 1)).extracting(e -> e.message()).contains(vote(5));
        assertThat(c.network.link(0, 2)).extracting(e -> e.message()).containsExactlyElementsOf(refusal(5));
    }

    @Proves(row = "E4", that = "the term never decreases, even after a truncation or a snapshot")
    void termOnlyGrows() {
        c.elect(a);
        c.isolate(a);
        c.propose(a);
        a.sync();
        c.elect(b);
        c.elect(c.server(2));
        c.network.healAll();
        long term = c.server(2).consensus.term();
        c.run(1000); // truncates a's uncommitted tail
        assertThat(a.consensus.term()).isEqualTo(term);
        a.snapshot(0);
        a.crash();
        a.start();
        assertThat(a.consensus.term()).isEqualTo(term);
    }

    @Proves(row = "E6", that = "pre-vote needs only a quorum: two of three elect a leader despite message loss")
    void preVoteNeedsOnlyAQuorum() {
        c.server(2).crash();
        for (int lost = 0; lost < 3; lost++) { // the first requests and responses are lost
            c.advance(2500);
            c.network.drop(0, 1);
            c.network.drop(1, 0);
        }
        c.run(5000);
        assertThat(c.servers).filteredOn(SimulatedServer::leads).hasSize(1);
    }

    @Proves(row = "E6", that = "a partitioned server does not disrupt a live leader")
    void noDisruption() {
        c.elect(a);
        long term = a.consensus.term();
        c.network.cut(0, 2); // the server stops receiving from the leader but can still send
        c.run(20_000);
        assertThat(a.consensus.term()).as("term after 20 s of pre-votes").isEqualTo(term);
        UUID removed = new UUID(9, 9);
        b.receive(envelope(b, removed, new RaftMessage.VoteRequest(99, 99, 98, false)));
        a.receive(envelope(a, removed, new RaftMessage.VoteRequest(99, 99, 98, false)));
        assertThat(a.leads()).isTrue();
        assertThat(a.consensus.term()).isEqualTo(term);
    }

    @Proves(row = "E7", that = "a stale leader learns the newer term, and the server with that term catches up")
    void staleLeaderLearnsNewerTerm() {
        c.elect(a);
        b.storage.saveTermAndVote(9, null); // as if after campaigns that no other server saw
        b.crash();
        b.start();
        c.run(10_000);
        c.propose(c.servers.stream().filter(SimulatedServer::leads).findFirst().orElseThrow());
        c.settle();
        assertThat(c.servers).allMatch(s -> s.consensus.term() >= 9);
        assertThat(b.applied)
                .as("applied index of the server with the higher term")
                .isEqualTo(a.applied);
    }

    @Proves(row = "E9", that = "a partitioned leader steps down and is replaced within 5 s")
    void partitionedLeaderStepsDown() {
        c.elect(a);
        c.isolate(a);
        c.run(5000);
        assertThat(a.leads()).as("the isolated server is still leader").isFalse();
        assertOneServingLeader();
    }

    @Proves(row = "E11", that = "a learner without members never raises a term")
    void learnerWithoutCluster() {
        c.elect(c.server(0));
        long term = c.server(0).consensus.term();
        SimulatedServer learner = c.addServer();
        for (int hour = 0; hour < 24; hour++) {
            c.now += 3_600_000 * SimulatedCluster.MILLI;
            learner.tick();
        }
        assertThat(learner.consensus.term()).isZero();
        assertThat(learner.consensus.role()).isEqualTo(RaftRole.LEARNER);
        c.settle();
        assertThat(b.consensus.term()).isEqualTo(term);
    }

    @Proves(row = "E12", that = "messages of another cluster change nothing")
    void anotherCluster() {
        c.elect(a);
        UUID foreign = new UUID(6, 6);
        long term = a.consensus.term();
        long last = a.storage.lastIndex();
        for (RaftMessage m : List.of(
                new RaftMessage.VoteRequest(50, 99, 49, true),
                new RaftMessage.Heartbeat(50, 1, 99, 0),
                new RaftMessage.AppendRequest(50, last, term, 99, 0, List.of()),
                new RaftMessage.AppendResponse(50, 0, 0))) {
            a.receive(new Envelope(foreign, new UUID(6, 7), a.incarnation, m));
            a.flush();
        }
        assertThat(a.leads()).isTrue();
        assertThat(a.consensus.term()).isEqualTo(term);
        assertThat(a.storage.lastIndex()).isEqualTo(last);

        b.crash();
        b.start(); // it has no leader yet, so it would follow an unknown one
        b.receive(new Envelope(foreign, new UUID(6, 7), b.incarnation, new RaftMessage.Heartbeat(50, 1, 99, 0)));
        b.flush();
        assertThat(b.consensus.term()).isEqualTo(term);
    }

    @Proves(row = "thesis 3.10", that = "a leadership transfer is immediate")
    void transfer() {
        c.elect(a);
        c.propose(a);
        a.consensus.transferLeadership(b.incarnation, a.now());
        a.flush();
        c.settle(); // no time passes
        assertThat(b.leads()).isTrue();
        assertThat(b.consensus.serving()).isTrue();
        assertThat(a.consensus.leader()).isEqualTo(b.incarnation);
    }

    @Proves(row = "thesis 6.4", that = "a follower read sees all acknowledged writes, across a leader change")
    void reads() {
        SimulatedServer f = c.server(2);
        c.elect(a);
        long x = c.propose(a);
        c.settle();
        c.checks.acknowledged(x);
        long first = c.read(f);
        c.settle();
        assertThat(c.isReadServed(first)).isTrue();
        a.crash();
        long second = c.read(f);
        f.flush();
        c.run(8000);
        assertThat(c.isReadServed(second)).isTrue();
        assertThat(c.checks.violations).isEmpty();
    }

    @Proves(row = "election", that = "losing the connection to the leader starts an election within 100 ms")
    void brokenLink() {
        c.elect(a);
        c.run(300);
        a.crash();
        b.consensus.peerUnreachable(a.incarnation, b.now());
        c.server(2).consensus.peerUnreachable(a.incarnation, c.server(2).now());
        c.run(100);
        assertOneServingLeader();
    }

    @Proves(row = "election", that = "a leader that loses its followers steps down within 0.5 s")
    void followersGone() {
        c.elect(a);
        b.crash();
        a.consensus.peerUnreachable(b.incarnation, a.now());
        c.run(1000);
        assertThat(a.leads()).as("with one follower left").isTrue();
        c.server(2).crash();
        a.consensus.peerUnreachable(c.server(2).incarnation, a.now());
        c.run(500);
        assertThat(a.leads()).as("with no follower left").isFalse();
    }

    @Proves(row = "election", that = "flapping connections do not depose a leader")
    void flappingLinks() {
        c.elect(a);
        long term = a.consensus.term();
        for (int i = 0; i < 100; i++) {
            a.consensus.peerUnreachable(b.incarnation, a.now());
            a.consensus.peerUnreachable(c.server(2).incarnation, a.now());
            c.run(60);
        }
        assertThat(a.leads()).isTrue();
        assertThat(a.consensus.term()).isEqualTo(term);
    }
}
