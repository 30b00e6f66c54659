package io.raftqueue.internal.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.consensus.ConfigurationRejectedException.Reason;
import java.util.UUID;

/**
 * Scenarios for rows E5, E8, E10, E13 and S6 of the tables in UPSTREAM-DEFECTS.md, and for other guarantees of membership
 * changes.
 */
final class MembershipScenarios extends Scenarios {
    private static void change(SimulatedServer leader, Configuration next) {
        leader.consensus.changeConfiguration(next, false, leader.now());
        leader.flush();
    }

    private static Configuration current(SimulatedServer s) {
        return s.consensus.configuration();
    }

    private SimulatedServer join(SimulatedServer leader) {
        SimulatedServer s = c.addServer();
        change(leader, current(leader).with(s.member.asLearner()));
        c.run(500);
        return s;
    }

    private void promote(SimulatedServer leader, SimulatedServer s) {
        change(leader, current(leader).with(s.member.asVoter()));
        c.run(300);
        assertThat(leader.consensus.configurationCommitted()).isTrue();
    }

    @Proves(row = "E5", that = "a candidate uses the newest configuration in its log, even if uncommitted")
    void newestConfigurationCounts() {
        c.elect(a);
        SimulatedServer d = join(a);
        c.isolate(a);
        change(a, current(a).with(d.member.asVoter())); // four voters, in a's log only
        a.sync();
        for (SimulatedServer s : c.servers) {
            s.crash();
        }
        a.start();
        b.start();
        c.network.healAll();
        assertThat(wins(a)).as("elected by two of four").isFalse();
        d.start();
        c.elect(a);
        c.run(500);
        assertThat(current(d).isVoter(d.incarnation)).isTrue();
    }

    @Proves(row = "E5", that = "only one voter changes at a time, and only after this term's no-op")
    void oneChangeAtATime() {
        c.electAndDropMessages(a, a, b, c.server(2));
        Configuration three = current(a);
        assertRejected(a, three.without(c.server(2).incarnation), Reason.NOT_YET_SERVING);
        c.run(500);
        assertRejected(a, three.without(c.server(2).incarnation).without(b.incarnation), Reason.NOT_SINGLE_STEP);
        SimulatedServer d = c.addServer();
        change(a, three.with(d.member.asLearner()));
        assertRejected(a, three, Reason.CHANGE_RUNNING);
        c.run(500);
        assertRejected(a, current(a).with(new Member("node1", d.incarnation, "x", "", true)), Reason.INVALID);
        change(a, three);
        assertThat(current(a)).isEqualTo(three);
    }

    private static void assertRejected(SimulatedServer leader, Configuration next, Reason reason) {
        assertThatThrownBy(() -> leader.consensus.changeConfiguration(next, false, leader.now()))
                .isInstanceOfSatisfying(
                        ConfigurationRejectedException.class,
                        e -> assertThat(e.reason()).isEqualTo(reason));
    }

    @Proves(row = "E8", that = "learners do not count towards a quorum")
    void learnersDoNotCount() {
        c.elect(a);
        join(a);
        join(a);
        b.crash();
        c.server(2).crash();
        long x = c.propose(a);
        c.settle();
        assertThat(a.storage.lastIndex()).isEqualTo(x);
        assertThat(a.consensus.commitIndex())
                .as("committed by one voter and two learners")
                .isLessThan(x);
        long read = c.read(a);
        c.settle();
        assertThat(c.isReadServed(read)).isFalse();
        c.run(3000);
        assertThat(a.leads()).as("leads with two learners").isFalse();
    }

    @Proves(row = "E10", that = "the configuration in a snapshot takes effect immediately")
    void membersOfASnapshot() {
        c.elect(a);
        b.crash();
        for (int i = 0; i < 2; i++) {
            promote(a, join(a));
        }
        c.propose(a);
        c.settle();
        c.servers.stream().filter(s -> s.up).forEach(s -> s.snapshot(0));
        b.start();
        c.run(1000);
        assertThat(c.installs).isEqualTo(1);
        assertThat(b.applied).isEqualTo(a.applied);
        // With five voters, b and one other server are not a quorum.
        c.partition(b, c.server(2));
        assertThat(wins(b)).as("elected by two of five").isFalse();
    }

    @Proves(row = "S6", that = "a new server learns the membership from the log, and cannot be elected before")
    void newcomerLearnsMembers() {
        c.elect(a);
        SimulatedServer d = c.addServer();
        assertThat(wins(d))
                .as("elected by itself, before it has a configuration")
                .isFalse();
        c.run(20); // the leader stalled meanwhile
        c.elect(a);
        change(a, current(a).with(d.member.asLearner()));
        c.run(500);
        assertThat(current(d)).isEqualTo(current(a));
        assertThat(current(d).members()).hasSize(4);
        c.isolate(d);
        assertThat(wins(d)).as("elected by itself, as a learner").isFalse();
    }

    @Proves(row = "E13", that = "a message for a previous incarnation is dropped")
    void previousIncarnation() {
        SimulatedServer fresh = c.wipe(b);
        UUID former = new UUID(0xA11, 2);
        Envelope request = new Envelope(
                SimulatedCluster.CLUSTER, a.incarnation, former, new RaftMessage.VoteRequest(9, 9, 8, false));
        fresh.consensus.receive(request, fresh.now());
        assertThat(fresh.storage.votedFor()).as("vote").isNull();
        assertThat(fresh.storage.term()).isZero();
    }

    @Proves(row = "E13", that = "a server whose disk was replaced does not vote as its previous incarnation")
    void replacedDisk() {
        SimulatedServer lagging = c.server(2);
        c.elect(a);
        c.isolate(lagging);
        long x = c.propose(a);
        c.settle();
        assertThat(a.consensus.commitIndex()).isEqualTo(x);
        c.wipe(b);
        a.crash();
        c.network.healAll();
        assertThat(wins(lagging))
                .as("elected by a server that lost an acknowledged entry")
                .isFalse();
        a.start();
        c.elect(a);
        assertThat(c.checks.violations).isEmpty();
    }

    @Proves(row = "identity", that = "a wiped server rejoins as a learner, replaces its previous incarnation and votes")
    void replace() {
        c.elect(a);
        c.propose(a);
        c.settle();
        SimulatedServer old = b;
        SimulatedServer fresh = c.wipe(old);
        c.run(3000);
        assertThat(fresh.applied).isZero();
        change(a, current(a).with(fresh.member.asLearner()));
        c.run(500);
        assertThat(fresh.applied).isEqualTo(a.applied);
        change(a, current(a).without(old.incarnation));
        c.run(500);
        promote(a, fresh);
        c.server(2).crash();
        long x = c.propose(a);
        c.settle();
        assertThat(a.consensus.commitIndex()).as("committed with the new voter").isEqualTo(x);
    }

    @Proves(row = "thesis 4.2.1", that = "a learner votes even before it learns of its promotion")
    void votesBeforeLearningOfPromotion() {
        start(1);
        c.elect(a);
        b = join(a);
        c.isolate(a);
        change(a, current(a).with(b.member.asVoter())); // only in a's log, and cannot be committed without b
        a.sync();
        a.crash();
        a.start();
        c.network.healAll();
        assertThat(b.consensus.role()).isEqualTo(RaftRole.LEARNER);
        c.elect(a);
        c.run(500);
        assertThat(b.consensus.role()).isEqualTo(RaftRole.FOLLOWER);
    }

    @Proves(row = "thesis 4.2.2", that = "a leader removes itself, and the others elect a successor immediately")
    void leaderLeaves() {
        c.elect(a);
        change(a, current(a).without(a.incarnation));
        c.settle(); // no time passes
        assertThat(a.consensus.role()).isEqualTo(RaftRole.LEARNER);
        assertOneServingLeader();
    }

    @Proves(row = "thesis 4.2.2", that = "a removed server campaigns while no other server has its removal entry")
    void removedFollowerCampaigns() {
        start(2);
        c.elect(a);
        change(a, current(a).without(b.incarnation));
        long removal = a.storage.lastIndex();
        c.deliverOne(0, 1);
        b.sync();
        assertThat(b.storage.durableIndex()).isEqualTo(removal);
        a.storage.truncateFrom(removal); // power failed before the entry reached the leader's disk
        a.crash();
        a.start();
        c.run(5_000);
        assertThat(a.leads() && a.consensus.serving())
                .as("the remaining voter is leader")
                .isTrue();
        assertThat(current(a).isVoter(b.incarnation)).isFalse();
        assertThat(b.consensus.role()).isEqualTo(RaftRole.LEARNER);
        assertThat(c.checks.violations).isEmpty();
    }

    @Proves(row = "thesis 4.2.2", that = "a leader that removed itself campaigns while only it has the removal entry")
    void removedLeaderCampaigns() {
        start(2);
        c.elect(a);
        c.isolate(a);
        change(a, current(a).without(a.incarnation));
        a.sync();
        a.crash();
        b.crash();
        c.network.healAll();
        b.start();
        a.start();
        c.run(5_000);
        assertThat(b.leads() && b.consensus.serving())
                .as("the remaining voter is leader")
                .isTrue();
        assertThat(current(b).isVoter(a.incarnation)).isFalse();
        assertThat(a.consensus.role()).isEqualTo(RaftRole.LEARNER);
        assertThat(c.checks.violations).isEmpty();
    }

    @Proves(row = "thesis 4.2.3", that = "a removed server learns of its removal and stops campaigning")
    void removedServerStopsCampaigning() {
        SimulatedServer removedServer = c.server(2);
        c.elect(a);
        change(a, current(a).without(removedServer.incarnation));
        c.run(300);
        assertThat(removedServer.consensus.role()).isEqualTo(RaftRole.LEARNER);
        assertThat(removedServer.consensus.configurationCommitted()).isTrue();
        long term = a.consensus.term();
        c.run(10_000);
        assertThat(a.leads()).isTrue();
        assertThat(a.consensus.term()).isEqualTo(term);
        assertThat(a.consensus.followers(a.now())).hasSize(1);
        removedServer.crash();
        removedServer.start(); // it no longer knows that its removal is committed
        c.run(10_000);
        assertThat(a.leads()).isTrue();
        assertThat(a.consensus.term()).as("term").isEqualTo(term);
    }

    @Proves(row = "lost disk", that = "a lagging learner is not promoted, and no change loses the quorum")
    void unsafeChangesAreRejected() {
        c.elect(a);
        SimulatedServer d = c.addServer();
        d.up = false;
        change(a, current(a).with(d.member.asLearner()));
        c.run(1500);
        assertRejected(a, current(a).with(d.member.asVoter()), Reason.NOT_CAUGHT_UP);
        c.server(2).crash();
        c.run(1500);
        assertRejected(a, current(a).without(b.incarnation), Reason.WOULD_LOSE_MAJORITY);
        change(a, current(a).without(c.server(2).incarnation));
        c.run(500);
        assertThat(a.consensus.configurationCommitted()).isTrue();
    }
}
