package io.raftqueue.internal.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;

/** Scenarios for rows C1 to C9 of the tables in UPSTREAM-DEFECTS.md. */
final class ReplicationScenarios extends Scenarios {
    @Proves(row = "C1", that = "a read on a cut-off leader commits nothing and is not answered")
    void aReadCommitsNothing() {
        c.elect(a);
        c.isolate(a);
        long x = c.propose(a);
        long read = c.read(a);
        a.sync();
        a.flush();
        c.settle();
        assertThat(a.consensus.commitIndex()).isLessThan(x);
        assertThat(c.isReadServed(read))
                .as("read served by a possibly deposed leader")
                .isFalse();
        c.network.healAll();
        c.run(1000);
        assertThat(c.isReadServed(read)).isTrue();
        assertThat(c.checks.violations).isEmpty();
    }

    @Proves(row = "C2", that = "a deposed leader that rejoins commits none of its uncommitted tail")
    void deposedTail() {
        c.elect(a);
        long common = a.consensus.commitIndex();
        c.isolate(a);
        c.propose(a);
        c.propose(a);
        c.propose(a);
        c.elect(b);
        c.propose(b);
        c.propose(b);
        c.settle();
        assertThat(b.consensus.commitIndex()).isGreaterThan(common + 1);
        c.network.healAll();
        c.now += 300 * SimulatedCluster.MILLI;
        b.tick(); // a heartbeat with the commit index arrives first
        c.deliverUntil(() -> false, a);
        c.deliverUntil(() -> a.consensus.term() == b.consensus.term(), a, b);
        assertThat(a.consensus.commitIndex())
                .as("commit index before the logs were compared")
                .isEqualTo(common);
        c.run(500);
        assertThat(a.state.hash()).isEqualTo(b.state.hash());
        assertThat(c.checks.violations).isEmpty();
    }

    @Proves(
            row = "C3",
            that = "an overlapping append truncates at the first conflict instead of being acknowledged whole")
    void overlappingBatch() {
        SimulatedServer f = c.server(0);
        UUID one = b.incarnation;
        UUID two = c.server(2).incarnation;
        Entry x = entry(2, 2, 'x');
        Entry old = entry(3, 2, 'o');
        f.receive(envelope(f, one, new RaftMessage.AppendRequest(2, 1, 1, 0, 0, List.of(x, old))));
        Entry y = entry(3, 3, 'y');
        Entry z = entry(4, 3, 'z');
        f.receive(envelope(f, two, new RaftMessage.AppendRequest(3, 1, 1, 4, 0, List.of(x, y, z))));
        f.storage.sync();
        f.consensus.durableAdvanced(f.now());
        assertThat(f.storage.entries(2, f.storage.lastIndex(), 1000)).containsExactly(x, y, z);
        f.consensus.flush(f.now(), Long.MAX_VALUE);
        assertThat(f.consensus.commitIndex()).isEqualTo(4);
    }

    static Entry entry(long index, long term, char tag) {
        return new Entry(
                index,
                term,
                false,
                0,
                SimulatedQueue.command(SimulatedQueue.SEND, tag, (int) index, index * 100 + tag));
    }

    static Envelope envelope(SimulatedServer to, UUID sender, RaftMessage m) {
        return new Envelope(SimulatedCluster.CLUSTER, sender, to.incarnation, m);
    }

    /** Paper, figure 8: the entry of term 2 is on a majority under the leader of term 4, and can still be lost. */
    @Proves(row = "C4", that = "an entry of an old term is not committed by counting (figure 8)")
    void figure8() {
        ConsensusOptions d = SimulatedCluster.smallOptions();
        ConsensusOptions entryByEntry = new ConsensusOptions(
                d.electionTimeoutMin(),
                d.electionTimeoutMax(),
                d.heartbeatInterval(),
                Duration.ofHours(1),
                d.brokenLinkDelay(),
                1,
                1,
                1,
                1000,
                0);
        c = SimulatedCluster.of(5, engine, entryByEntry);
        SimulatedServer s1 = c.server(0);
        SimulatedServer s2 = c.server(1);
        SimulatedServer s3 = c.server(2);
        SimulatedServer s4 = c.server(3);
        SimulatedServer s5 = c.server(4);
        c.elect(s1);
        c.partition(s1, s2);
        long x = c.propose(s1);
        c.settle();
        assertThat(s2.storage.lastIndex()).isEqualTo(x);
        c.electAndDropMessages(s5, s5, s3, s4);
        s5.sync();
        s5.crash();
        c.network.healAll();
        s1.crash();
        s1.start();
        c.electAndDropMessages(s1, s1, s2, s3, s4);
        c.now += 300 * SimulatedCluster.MILLI;
        s1.tick();
        c.deliverUntil(() -> s3.storage.lastIndex() == x, s1, s2, s3);
        s3.sync();
        s3.flush();
        c.deliverOne(s3.slot, s1.slot);
        c.deliverOne(s3.slot, s1.slot);
        s1.flush();
        assertThat(s3.storage.durableIndex()).isEqualTo(x);
        assertThat(s1.consensus.commitIndex())
                .as("commit index of the leader of term 4, with the old entry on a majority")
                .isLessThan(x);
        s1.crash();
        s2.crash();
        c.network.drop(s1.slot, s3.slot);
        c.network.drop(s1.slot, s4.slot);
        c.network.drop(s1.slot, s5.slot);
        s5.start();
        c.elect(s5);
        s1.start();
        s2.start();
        c.run(3000);
        assertThat(c.checks.violations).isEmpty();
        assertThat(s1.state.hash()).isEqualTo(s5.state.hash());
    }

    @Proves(row = "C4", that = "a new leader serves no read before its no-op is committed")
    void noReadBeforeNoOp() {
        c.elect(a);
        long x = c.propose(a);
        c.deliverOne(0, 1);
        b.sync();
        b.flush();
        a.sync();
        c.deliverOne(1, 0);
        a.flush();
        assertThat(a.consensus.commitIndex()).isEqualTo(x); // and b does not know yet
        c.isolate(a);
        c.electAndDropMessages(b, b, c.server(2));
        long read = c.read(b);
        b.flush();
        // Heartbeats are acknowledged, but the no-op is lost.
        c.deliverOne(1, 2);
        c.server(2).flush();
        c.deliverOne(2, 1);
        b.flush();
        assertThat(c.isReadServed(read))
                .as("read served before the no-op was committed")
                .isFalse();
        c.run(1500);
        assertThat(c.isReadServed(read)).isTrue();
        assertThat(b.consensus.commitIndex()).isGreaterThan(x);
        assertThat(c.checks.violations).isEmpty();
    }

    @Proves(row = "C5", that = "a message that deposes a leader takes precedence over proposals in the same batch")
    void deposedInTheSameBatch() {
        c.elect(a);
        long last = a.storage.lastIndex();
        byte[] command = SimulatedQueue.command(SimulatedQueue.SEND, 1, 1, 1);
        a.consensus.propose(command, a.now());
        a.receive(envelope(a, b.incarnation, new RaftMessage.Heartbeat(9, 1, 0, 0)));
        assertThat(a.consensus.propose(command, a.now())).isZero();
        a.flush();
        assertThat(a.storage.lastIndex())
                .as("appended by a leader that was deposed")
                .isEqualTo(last);
        assertThat(a.consensus.leader()).isEqualTo(b.incarnation);
        assertThat(c.network.link(0, 1)).allMatch(e -> !(e.message() instanceof RaftMessage.AppendRequest));
    }

    @Proves(row = "C6", that = "the leader sends an entry only after appending it to its own log")
    void appendedBeforeSent() {
        SimulatedStorage broken = new SimulatedStorage() {
            @Override
            public void append(List<Entry> entries) {
                if (lastIndex() >= 2) {
                    throw new IllegalArgumentException("disk error");
                }
                super.append(entries);
            }
        };
        UUID self = new UUID(1, 1);
        Member me = new Member("a", self, "address0", "", true);
        Member learner = new Member("b", new UUID(1, 2), "address1", "", false);
        Consensus.bootstrap(broken, new Configuration(new UUID(2, 2), List.of(me, learner)), 0);
        broken.sync();
        List<RaftMessage> sent = new ArrayList<>();
        Consensus consensus = new Consensus(
                SimulatedCluster.smallOptions(),
                self,
                broken,
                (e, m) -> sent.add(e.message()),
                new NoOpConsensusListener(),
                new SplittableRandom(1),
                engine.newFactory("a"));
        consensus.start(null, 0);
        consensus.tick(0);
        consensus.flush(0, Long.MAX_VALUE);
        assertThat(consensus.role()).isEqualTo(RaftRole.LEADER);
        sent.clear();
        consensus.propose(new byte[] {7}, 1);
        assertThatThrownBy(() -> consensus.flush(1, Long.MAX_VALUE)).hasMessage("disk error");
        assertThat(sent).isEmpty();
    }

    @Proves(row = "C7", that = "a restarted follower catches up under load")
    void catchesUpUnderLoad() {
        SimulatedServer f = c.server(2);
        c.elect(a);
        f.crash();
        write(100, 20);
        f.start();
        write(50, 20);
        assertThat(f.applied).as("applied index of the restarted follower").isEqualTo(a.applied);
        assertThat(c.checks.violations).isEmpty();
    }

    @Proves(row = "C8", that = "a write commits everywhere without waiting for time or the next write")
    void commitsAtOnce() {
        c.elect(a);
        long x = c.propose(a);
        c.settle(); // no time passes
        assertThat(c.servers).allMatch(s -> s.applied == x);
    }

    @Proves(row = "C9", that = "a frozen follower blocks no commits and costs a bounded window")
    void frozenFollower() {
        c.elect(a);
        c.server(2).paused = true;
        for (int i = 0; i < 500; i++) {
            long x = c.propose(a);
            c.settle();
            assertThat(a.consensus.commitIndex()).isEqualTo(x);
            c.advance(20);
        }
        long waiting = c.network.link(0, 2).stream()
                .filter(e -> e.message() instanceof RaftMessage.AppendRequest)
                .mapToLong(
                        e -> ((RaftMessage.AppendRequest) e.message()).entries().size())
                .sum();
        assertThat(waiting).as("entries queued for a frozen follower").isLessThanOrEqualTo(c.options.windowEntries());
        c.server(2).paused = false;
        c.run(1000);
        assertThat(c.server(2).applied).isEqualTo(a.applied);
    }

    /** Entries sent to a frozen follower wait in the connection and are not lost. */
    @Proves(row = "C9", that = "a resumed follower receives no entry twice")
    void resumedFollower() {
        SimulatedServer frozen = c.server(2);
        c.elect(a);
        frozen.paused = true;
        for (int i = 0; i < 10; i++) {
            c.propose(a);
            c.settle();
        }
        c.run(900);
        frozen.paused = false;

        List<Long> received = new ArrayList<>();
        while (c.network.pending(0, 2)) {
            if (c.network.link(0, 2).getFirst().message() instanceof RaftMessage.AppendRequest request) {
                request.entries().forEach(entry -> received.add(entry.index()));
            }
            c.deliverOne(0, 2);
            frozen.sync();
            frozen.flush();
            while (c.deliverOne(2, 0)) {
                a.flush();
            }
        }
        assertThat(received).as("entries received by the follower").hasSize(10).doesNotHaveDuplicates();
    }

    /** The follower rejects everything after a gap, and its disk may sync older entries between two rejections. */
    @Proves(row = "C9", that = "rejections still in flight cause no second retransmission")
    void lateRejections() {
        for (int syncAt = 0; syncAt < 20; syncAt++) {
            start(3);
            SimulatedServer frozen = c.server(2);
            c.elect(a);
            frozen.paused = true;
            c.propose(a);
            c.propose(a);
            c.network.poll(0, 2, true); // this append is lost
            for (int i = 0; i < 3; i++) {
                c.propose(a);
            }
            c.run(900);
            frozen.paused = false;

            for (int step = 0; c.network.pending(0, 2); step++) {
                if (c.network.link(0, 2).getFirst().message() instanceof RaftMessage.AppendRequest request) {
                    assertThat(request.entries())
                            .as("entries that are new to the follower")
                            .allMatch(entry -> entry.index() > frozen.storage.lastIndex());
                }
                c.deliverOne(0, 2);
                if (step >= syncAt) {
                    frozen.sync();
                }
                frozen.flush();
                while (c.deliverOne(2, 0)) {
                    a.flush();
                }
            }
            assertThat(frozen.storage.lastIndex()).isEqualTo(a.storage.lastIndex());
        }
    }
}
