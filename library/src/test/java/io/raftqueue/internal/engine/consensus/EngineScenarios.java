package io.raftqueue.internal.engine.consensus;

import static io.raftqueue.internal.engine.consensus.ReplicationScenarios.entry;
import static io.raftqueue.internal.engine.consensus.ReplicationScenarios.envelope;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;

/** Scenarios for the corner cases of a {@link RaftEngine}: whose copies and votes count, and what a conflict removes. */
final class EngineScenarios extends Scenarios {
    /** Returns a follower with the uncommitted entries 2 and 3 of term 2. */
    private SimulatedServer withTail() {
        SimulatedServer f = c.server(0);
        List<Entry> tail = List.of(entry(2, 2, 'x'), entry(3, 2, 'y'));
        f.receive(envelope(f, c.server(1).incarnation, new RaftMessage.AppendRequest(2, 1, 1, 0, 0, tail)));
        f.sync();
        return f;
    }

    @Proves(row = "C2", that = "a probe commits and acknowledges nothing beyond its index")
    void probeOfATail() {
        SimulatedServer f = withTail();
        f.receive(envelope(f, c.server(2).incarnation, new RaftMessage.AppendRequest(3, 2, 2, 9, 0, List.of())));
        f.flush();
        assertThat(f.consensus.commitIndex()).isEqualTo(2);
        assertThat(c.network.link(0, 2))
                .extracting(Envelope::message)
                .containsExactly(new RaftMessage.AppendResponse(3, 2, 2));
    }

    @Proves(row = "C10", that = "a conflict keeps the earlier entries of its term")
    void conflictKeepsPrefix() {
        SimulatedServer f = withTail();
        f.receive(envelope(f, c.server(2).incarnation, new RaftMessage.AppendRequest(3, 3, 3, 0, 0, List.of())));
        assertThat(c.network.link(0, 2))
                .extracting(Envelope::message)
                .containsExactly(new RaftMessage.AppendRejected(3, 3, 2, 2));
        assertThat(f.storage.termAt(2)).as("entry 2, which may be committed").isEqualTo(2);
    }

    @Proves(row = "C8", that = "an acknowledgement commits the earlier entries that it completes")
    void partlyOnAMajority() {
        c.elect(a);
        long first = c.propose(a);
        a.sync();
        long second = c.propose(a);
        acknowledge(a, b, second);
        assertThat(a.consensus.commitIndex()).isEqualTo(first);
    }

    private static void acknowledge(SimulatedServer leader, SimulatedServer follower, long index) {
        var response = new RaftMessage.AppendResponse(leader.consensus.term(), index, index);
        leader.receive(envelope(leader, follower.incarnation, response));
        leader.flush();
    }

    @Proves(row = "C11", that = "a failure of the state machine stops the server")
    void failedApply() {
        c.elect(a);
        var failure = new IllegalArgumentException("unknown command");
        assertThatThrownBy(() -> a.consensus.apply(a.storage.entry(2), entry -> {
                    throw failure;
                }))
                .isSameAs(failure);
    }

    @Proves(row = "E8", that = "a learner does not count for the voter whose name it has")
    void namesake() {
        c.elect(a);
        SimulatedServer wiped = c.wipe(c.server(1));
        a.consensus.changeConfiguration(a.consensus.configuration().with(wiped.member), false, a.now());
        c.run(500);
        c.server(2).crash();
        long x = c.propose(a);
        c.settle();
        assertThat(wiped.storage.durableIndex()).isEqualTo(x);
        assertThat(a.consensus.commitIndex()).isLessThan(x);
    }

    private static long remove(SimulatedServer leader, SimulatedServer member) {
        Configuration next = leader.consensus.configuration().without(member.incarnation);
        return leader.consensus.changeConfiguration(next, true, leader.now());
    }

    @Proves(row = "E8", that = "the copies of a removed voter no longer count")
    void removedVoter() {
        start(4);
        c.elect(a);
        long x = c.propose(a);
        acknowledge(a, c.server(3), x);
        remove(a, c.server(3));
        acknowledge(a, b, x);
        assertThat(a.consensus.commitIndex())
                .as("durable on one of three voters")
                .isLessThan(x);
        acknowledge(a, c.server(2), x);
        assertThat(a.consensus.commitIndex()).isEqualTo(x);
    }

    @Proves(row = "E8", that = "a removed leader counts neither its copy nor its vote")
    void removedLeader() {
        c.elect(a);
        c.server(2).crash();
        long removal = remove(a, a);
        c.settle();
        assertThat(a.consensus.commitIndex()).isLessThan(removal);
        a.crash();
        a.start();
        campaign(a);
        c.settle();
        assertThat(c.server(1).storage.votedFor()).isEqualTo(a.incarnation);
        assertThat(a.consensus.role()).isEqualTo(RaftRole.CANDIDATE);
    }

    @Proves(row = "E14", that = "the vote of a server with a longer log does not count")
    void longerLog() {
        SimulatedServer lagging = campaignWithShortLog(c);
        c.settle();
        assertThat(c.server(1).consensus.term()).isEqualTo(lagging.consensus.term());
        assertThat(lagging.consensus.role()).isEqualTo(RaftRole.CANDIDATE);
    }

    /** Returns a candidate that lacks a committed entry. Its request to the only other live server is in flight. */
    static SimulatedServer campaignWithShortLog(SimulatedCluster c) {
        SimulatedServer lagging = c.server(2);
        c.elect(c.server(0));
        c.isolate(lagging);
        c.propose(c.server(0));
        c.settle();
        c.server(0).crash();
        c.network.healAll();
        campaign(lagging);
        return lagging;
    }

    /** Makes a candidate, as pre-votes do that were granted before the logs diverged. */
    private static void campaign(SimulatedServer s) {
        s.cluster.now += 2500 * SimulatedCluster.MILLI;
        s.tick();
        long term = s.consensus.term();
        for (SimulatedServer other : s.cluster.servers) {
            s.receive(envelope(s, other.incarnation, new RaftMessage.PreVoteResponse(term, term + 1, true)));
        }
        assertThat(s.consensus.role()).isEqualTo(RaftRole.CANDIDATE);
    }
}
