package io.raftqueue.internal.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.consensus.ConfigurationRejectedException.Reason;
import java.util.List;
import java.util.UUID;

/**
 * Scenarios for rows E5, E8, E10, E13 and S6 of the tables in UPSTREAM-DEFECTS.md, and for other guarantees of membership
 * changes.
 */
final class MembershipScenarios {
    static final List<RaftScenario> ALL = List.of(
            new RaftScenario(
                    "E5",
                    "a candidate uses the newest configuration in its log, even if uncommitted",
                    r -> newestConfigurationCounts(r)),
            new RaftScenario(
                    "E5",
                    "only one voter changes at a time, and only after this term's no-op",
                    r -> oneChangeAtATime(r)),
            new RaftScenario("E8", "learners do not count towards a quorum", r -> learnersDoNotCount(r)),
            new RaftScenario(
                    "E10", "the configuration in a snapshot takes effect immediately", r -> membersOfASnapshot(r)),
            new RaftScenario("E13", "a message for a previous incarnation is dropped", r -> previousIncarnation(r)),
            new RaftScenario(
                    "E13",
                    "a server whose disk was replaced does not vote as its previous incarnation",
                    r -> replacedDisk(r)),
            new RaftScenario(
                    "S6",
                    "a new server learns the membership from the log, and cannot be elected before",
                    r -> newcomerLearnsMembers(r)),
            new RaftScenario(
                    "identity",
                    "a wiped server rejoins as a learner, replaces its previous incarnation and votes",
                    r -> replace(r)),
            new RaftScenario(
                    "thesis 4.2.1",
                    "a learner votes even before it learns of its promotion",
                    r -> votesBeforeLearningOfPromotion(r)),
            new RaftScenario(
                    "thesis 4.2.2",
                    "a leader removes itself, and the others elect a successor immediately",
                    r -> leaderLeaves(r)),
            new RaftScenario(
                    "thesis 4.2.2",
                    "a removed server campaigns while no other server has its removal entry",
                    r -> removedFollowerCampaigns(r)),
            new RaftScenario(
                    "thesis 4.2.2",
                    "a leader that removed itself campaigns while only it has the removal entry",
                    r -> removedLeaderCampaigns(r)),
            new RaftScenario(
                    "thesis 4.2.3",
                    "a removed server learns of its removal and stops campaigning",
                    r -> removedServerStopsCampaigning(r)),
            new RaftScenario(
                    "lost disk",
                    "a lagging learner is not promoted, and no change loses the quorum",
                    r -> unsafeChangesAreRejected(r)));

    private MembershipScenarios() {}

    private static void change(SimulatedServer leader, Configuration next) {
        leader.consensus.changeConfiguration(next, false, leader.now());
        leader.flush();
    }

    /** Whether the server wins an election when it is the only one to campaign, repeatedly. */
    private static boolean wins(SimulatedCluster c, SimulatedServer s) {
        s.roles.clear();
        for (int i = 0; i < 10; i++) {
            c.now += 2500 * SimulatedCluster.MILLI;
            s.tick();
            c.settle();
        }
        return s.roles.stream().anyMatch(r -> r.startsWith("LEADER"));
    }

    private static Configuration current(SimulatedServer s) {
        return s.consensus.configuration();
    }

    private static SimulatedServer join(SimulatedCluster c, SimulatedServer leader) {
        SimulatedServer s = c.addServer();
        change(leader, current(leader).with(s.member.asLearner()));
        c.run(500);
        return s;
    }

    private static void promote(SimulatedCluster c, SimulatedServer leader, SimulatedServer s) {
        change(leader, current(leader).with(s.member.asVoter()));
        c.run(300);
        assertThat(leader.consensus.configurationCommitted()).isTrue();
    }

    private static void newestConfigurationCounts(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        SimulatedServer b = c.server(1);
        c.elect(a);
        SimulatedServer d = join(c, a);
        c.isolate(a);
        change(a, current(a).with(d.member.asVoter())); // four voters, in a's log only
        a.sync();
        for (SimulatedServer s : c.servers) {
            s.crash();
        }
        a.start();
        b.start();
        c.network.healAll();
        assertThat(wins(c, a)).as("elected by two of four").isFalse();
        d.start();
        c.elect(a);
        c.run(500);
        assertThat(current(d).isVoter(d.incarnation)).isTrue();
    }

    private static void oneChangeAtATime(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        c.electAndDropMessages(a, a, c.server(1), c.server(2));
        Configuration three = current(a);
        assertRejected(a, three.without(c.server(2).incarnation), Reason.NOT_YET_SERVING);
        c.run(500);
        assertRejected(
                a, three.without(c.server(2).incarnation).without(c.server(1).incarnation), Reason.NOT_SINGLE_STEP);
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

    private static void learnersDoNotCount(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        c.elect(a);
        join(c, a);
        join(c, a);
        c.server(1).crash();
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

    private static void membersOfASnapshot(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        SimulatedServer b = c.server(1);
        c.elect(a);
        b.crash();
        for (int i = 0; i < 2; i++) {
            promote(c, a, join(c, a));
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
        assertThat(wins(c, b)).as("elected by two of five").isFalse();
    }

    private static void newcomerLearnsMembers(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        c.elect(a);
        SimulatedServer d = c.addServer();
        assertThat(wins(c, d))
                .as("elected by itself, before it has a configuration")
                .isFalse();
        c.run(20); // the leader stalled meanwhile
        c.elect(a);
        change(a, current(a).with(d.member.asLearner()));
        c.run(500);
        assertThat(current(d)).isEqualTo(current(a));
        assertThat(current(d).members()).hasSize(4);
        c.isolate(d);
        assertThat(wins(c, d)).as("elected by itself, as a learner").isFalse();
    }

    private static void previousIncarnation(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        SimulatedServer fresh = c.wipe(c.server(1));
        UUID former = new UUID(0xA11, 2);
        Envelope request = new Envelope(
                SimulatedCluster.CLUSTER, a.incarnation, former, new RaftMessage.VoteRequest(9, 9, 8, false));
        fresh.consensus.receive(request, fresh.now());
        assertThat(fresh.storage.votedFor()).as("vote").isNull();
        assertThat(fresh.storage.term()).isZero();
    }

    private static void replacedDisk(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        SimulatedServer lagging = c.server(2);
        c.elect(a);
        c.isolate(lagging);
        long x = c.propose(a);
        c.settle();
        assertThat(a.consensus.commitIndex()).isEqualTo(x);
        c.wipe(c.server(1));
        a.crash();
        c.network.healAll();
        for (int i = 0; i < 10; i++) {
            c.now += 2500 * SimulatedCluster.MILLI;
            lagging.tick();
            c.settle();
        }
        assertThat(lagging.leads())
                .as("elected by a server that lost an acknowledged entry")
                .isFalse();
        a.start();
        c.elect(a);
        assertThat(c.checks.violations).isEmpty();
    }

    private static void replace(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        c.elect(a);
        c.propose(a);
        c.settle();
        SimulatedServer old = c.server(1);
        SimulatedServer fresh = c.wipe(old);
        c.run(3000);
        assertThat(fresh.applied).isZero();
        change(a, current(a).with(fresh.member.asLearner()));
        c.run(500);
        assertThat(fresh.applied).isEqualTo(a.applied);
        change(a, current(a).without(old.incarnation));
        c.run(500);
        promote(c, a, fresh);
        c.server(2).crash();
        long x = c.propose(a);
        c.settle();
        assertThat(a.consensus.commitIndex()).as("committed with the new voter").isEqualTo(x);
    }

    private static void votesBeforeLearningOfPromotion(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(1, engine);
        SimulatedServer a = c.server(0);
        c.elect(a);
        SimulatedServer b = join(c, a);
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

    private static void leaderLeaves(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        c.elect(a);
        change(a, current(a).without(a.incarnation));
        c.settle(); // no time passes
        assertThat(a.consensus.role()).isEqualTo(RaftRole.LEARNER);
        assertThat(c.servers)
                .filteredOn(s -> s.leads() && s.consensus.serving())
                .hasSize(1);
    }

    private static void removedFollowerCampaigns(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(2, engine);
        SimulatedServer a = c.server(0);
        SimulatedServer b = c.server(1);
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

    private static void removedLeaderCampaigns(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(2, engine);
        SimulatedServer a = c.server(0);
        SimulatedServer b = c.server(1);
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

    private static void removedServerStopsCampaigning(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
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

    private static void unsafeChangesAreRejected(SimulatedEngine engine) {
        SimulatedCluster c = SimulatedCluster.of(3, engine);
        SimulatedServer a = c.server(0);
        c.elect(a);
        SimulatedServer d = c.addServer();
        d.up = false;
        change(a, current(a).with(d.member.asLearner()));
        c.run(1500);
        assertRejected(a, current(a).with(d.member.asVoter()), Reason.NOT_CAUGHT_UP);
        c.server(2).crash();
        c.run(1500);
        assertRejected(a, current(a).without(c.server(1).incarnation), Reason.WOULD_LOSE_MAJORITY);
        change(a, current(a).without(c.server(2).incarnation));
        c.run(500);
        assertThat(a.consensus.configurationCommitted()).isTrue();
    }
}
