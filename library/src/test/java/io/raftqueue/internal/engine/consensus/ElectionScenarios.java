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
final class ElectionScenarios {
    static final List<RaftScenario> ALL = List.of(
            new RaftScenario(
                    "E1",
                    "a server that voted in a newer term acknowledges nothing to the old leader",
                    r -> noAckToAnOldLeader(r)),
            new RaftScenario(
                    "E1", "a candidate whose log is behind the voter's is not elected", r -> logsAreCompared(r)),
            new RaftScenario(
                    "E2", "an old leader is not mistaken for the leader of the new term", r -> oldLeaderOfANewTerm(r)),
            new RaftScenario("E3", "votes of another term elect nobody", r -> votesOfAnotherTerm(r)),
            new RaftScenario("E4", "a vote survives a crash", r -> voteSurvivesACrash(r)),
            new RaftScenario("E4", "one vote per term", r -> oneVote(r)),
            new RaftScenario(
                    "E4", "the term never decreases, even after a truncation or a snapshot", r -> termOnlyGrows(r)),
            new RaftScenario(
                    "E6",
                    "pre-vote needs only a quorum: two of three elect a leader despite message loss",
                    r -> preVoteNeedsOnlyAQuorum(r)),
            new RaftScenario("E6", "a partitioned server does not disrupt a live leader", r -> noDisruption(r)),
            new RaftScenario(
                    "E7",
                    "a stale leader learns the newer term, and the server with that term catches up",
                    r -> staleLeaderLearnsNewerTerm(r)),
            new RaftScenario(
                    "E9",
                    "a partitioned leader steps down and is replaced within 5 s",
                    r -> partitionedLeaderStepsDown(r)),
            new RaftScenario("E11", "a learner without members never raises a term", r -> learnerWithoutCluster(r)),
            new RaftScenario("E12", "messages of another cluster change nothing", r -> anotherCluster(r)),
            new RaftScenario("thesis 3.10", "a leadership transfer is immediate", r -> transfer(r)),
            new RaftScenario(
                    "thesis 6.4",
                    "a follower read sees all acknowledged writes, across a leader change",
                    r -> reads(r)),
            new RaftScenario(
                    "election",
                    "losing the connection to the leader starts an election within 100 ms",
                    r -> brokenLink(r)),
            new RaftScenario(
                    "election", "a leader that loses its followers steps down within 0.5 s", r -> followersGone(r)),
            new RaftScenario("election", "votes delayed by slow disks still elect a leader", r -> slowVotes(r)),
            new RaftScenario("election", "flapping connections do not depose a leader", r -> flappingLinks(r)));

    private ElectionScenarios() {}

    /** The vote of a server whose log has only the first entry. */
    private static RaftMessage vote(SimulatedEngine engine, long term) {
        return engine != SimulatedEngine.JGROUPS
                ? new RaftMessage.VoteResponse(term, true)
                : new RaftMessage.VoteWithLog(term, 1, 1);
    }

    /** jgroups-raft refuses a vote by not responding. */
    private static List<RaftMessage> refusal(SimulatedEngine engine, long term) {
        return engine == SimulatedEngine.RELEASED ? List.of(new RaftMessage.VoteResponse(term, false)) : List.of();
    }

    private static void noAckToAnOldLeader(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        SimulatedServer b = c.server(1);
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
    private static void slowVotes(SimulatedEngine engine) {
        record Late(long due, int to, Envelope vote) {}
        SimulatedCluster c = SimulatedCluster.of(3, engine);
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

    private static void logsAreCompared(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        SimulatedServer lagging = c.server(2);
        c.elect(a);
        c.isolate(lagging);
        c.propose(a);
        c.settle();
        a.crash();
        c.network.healAll();
        for (int i = 0; i < 10; i++) {
            c.now += 2500 * SimulatedCluster.MILLI;
            lagging.tick();
            c.settle();
        }
        assertThat(lagging.roles).noneMatch(r -> r.startsWith("LEADER"));
    }

    private static void oldLeaderOfANewTerm(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        SimulatedServer b = c.server(1);
        c.elect(a);
        b.receive(envelope(b, c.server(2).incarnation, new RaftMessage.VoteRequest(7, 99, 6, true)));
        b.receive(envelope(b, a.incarnation, new RaftMessage.Heartbeat(2, 99, 2, 0)));
        b.flush();
        assertThat(b.consensus.term()).isEqualTo(7);
        assertThat(b.consensus.leader()).isNull();
    }

    private static void votesOfAnotherTerm(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        UUID b = c.server(1).incarnation;
        c.now += 2500 * SimulatedCluster.MILLI;
        a.tick();
        a.receive(envelope(a, b, new RaftMessage.PreVoteResponse(1, 2, true)));
        assertThat(a.consensus.role()).isEqualTo(RaftRole.CANDIDATE);
        c.now += 2500 * SimulatedCluster.MILLI;
        a.tick();
        a.receive(envelope(a, b, new RaftMessage.PreVoteResponse(2, 3, true)));
        assertThat(a.consensus.term()).isEqualTo(3);
        a.receive(envelope(a, b, vote(engine, 2)));
        assertThat(a.consensus.role()).as("role after a late vote of term 2").isEqualTo(RaftRole.CANDIDATE);
        a.receive(envelope(a, b, vote(engine, 3)));
        assertThat(a.consensus.role()).isEqualTo(RaftRole.LEADER);
    }

    private static void voteSurvivesACrash(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        a.receive(envelope(a, c.server(1).incarnation, new RaftMessage.VoteRequest(5, 9, 4, false)));
        a.flush();
        a.crash();
        a.start();
        c.network.drop(0, 2);
        a.receive(envelope(a, c.server(2).incarnation, new RaftMessage.VoteRequest(5, 9, 4, false)));
        assertThat(c.network.link(0, 2)).extracting(e -> e.message()).containsExactlyElementsOf(refusal(engine, 5));
        assertThat(a.consensus.term()).isEqualTo(5);
    }

    private static void oneVote(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        a.receive(envelope(a, c.server(1).incarnation, new RaftMessage.VoteRequest(5, 9, 4, false)));
        a.receive(envelope(a, c.server(2).incarnation, new RaftMessage.VoteRequest(5, 9, 4, false)));
        assertThat(c.network.link(0, 1)).extracting(e -> e.message()).contains(vote(engine, 5));
        assertThat(c.network.link(0, 2)).extracting(e -> e.message()).containsExactlyElementsOf(refusal(engine, 5));
    }

    private static void termOnlyGrows(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        c.elect(a);
        c.isolate(a);
        c.propose(a);
        a.sync();
        c.elect(c.server(1));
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

    private static void preVoteNeedsOnlyAQuorum(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        c.server(2).crash();
        for (int lost = 0; lost < 3; lost++) { // the first requests and responses are lost
            c.advance(2500);
            c.network.drop(0, 1);
            c.network.drop(1, 0);
        }
        c.run(5000);
        assertThat(c.servers).filteredOn(SimulatedServer::leads).hasSize(1);
    }

    private static void noDisruption(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        c.elect(a);
        long term = a.consensus.term();
        c.network.cut(0, 2); // the server stops receiving from the leader but can still send
        c.run(20_000);
        assertThat(a.consensus.term()).as("term after 20 s of pre-votes").isEqualTo(term);
        UUID removed = new UUID(9, 9);
        c.server(1).receive(envelope(c.server(1), removed, new RaftMessage.VoteRequest(99, 99, 98, false)));
        a.receive(envelope(a, removed, new RaftMessage.VoteRequest(99, 99, 98, false)));
        assertThat(a.leads()).isTrue();
        assertThat(a.consensus.term()).isEqualTo(term);
    }

    private static void staleLeaderLearnsNewerTerm(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        SimulatedServer b = c.server(1);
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

    private static void partitionedLeaderStepsDown(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        c.elect(a);
        c.isolate(a);
        c.run(5000);
        assertThat(a.leads()).as("the isolated server is still leader").isFalse();
        assertThat(c.servers)
                .filteredOn(s -> s.leads() && s.consensus.serving())
                .hasSize(1);
    }

    private static void learnerWithoutCluster(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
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
        assertThat(c.server(1).consensus.term()).isEqualTo(term);
    }

    private static void anotherCluster(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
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

        SimulatedServer started = c.server(1);
        started.crash();
        started.start(); // it has no leader yet, so it would follow an unknown one
        started.receive(
                new Envelope(foreign, new UUID(6, 7), started.incarnation, new RaftMessage.Heartbeat(50, 1, 99, 0)));
        started.flush();
        assertThat(started.consensus.term()).isEqualTo(term);
    }

    private static void transfer(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        SimulatedServer b = c.server(1);
        c.elect(a);
        c.propose(a);
        a.consensus.transferLeadership(b.incarnation, a.now());
        a.flush();
        c.settle(); // no time passes
        assertThat(b.leads()).isTrue();
        assertThat(b.consensus.serving()).isTrue();
        assertThat(a.consensus.leader()).isEqualTo(b.incarnation);
    }

    private static void reads(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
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

    private static void brokenLink(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        c.elect(a);
        c.run(300);
        a.crash();
        c.server(1).consensus.peerUnreachable(a.incarnation, c.server(1).now());
        c.server(2).consensus.peerUnreachable(a.incarnation, c.server(2).now());
        c.run(100);
        assertThat(c.servers)
                .filteredOn(s -> s.leads() && s.consensus.serving())
                .hasSize(1);
    }

    private static void followersGone(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        c.elect(a);
        c.server(1).crash();
        a.consensus.peerUnreachable(c.server(1).incarnation, a.now());
        c.run(1000);
        assertThat(a.leads()).as("with one follower left").isTrue();
        c.server(2).crash();
        a.consensus.peerUnreachable(c.server(2).incarnation, a.now());
        c.run(500);
        assertThat(a.leads()).as("with no follower left").isFalse();
    }

    private static void flappingLinks(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        c.elect(a);
        long term = a.consensus.term();
        for (int i = 0; i < 100; i++) {
            a.consensus.peerUnreachable(c.server(1).incarnation, a.now());
            a.consensus.peerUnreachable(c.server(2).incarnation, a.now());
            c.run(60);
        }
        assertThat(a.leads()).isTrue();
        assertThat(a.consensus.term()).isEqualTo(term);
    }
}
