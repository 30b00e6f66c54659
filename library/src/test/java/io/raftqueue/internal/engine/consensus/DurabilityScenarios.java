package io.raftqueue.internal.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.ConfigurationRejectedException.Reason;
import java.util.List;

/** Scenarios for durability, full disks, cluster time and snapshots. */
final class DurabilityScenarios extends Scenarios {
    @Proves(row = "durable", that = "the leader's own copy counts only once it is durable")
    void leaderCountsOnlyWhenDurable() {
        c.elect(a);
        long x = c.propose(a);
        c.deliverOne(0, 1);
        b.sync();
        b.flush();
        c.deliverOne(1, 0);
        a.flush();
        assertThat(a.consensus.commitIndex())
                .as("committed by one disk of three")
                .isLessThan(x);
        a.sync();
        a.flush();
        assertThat(a.consensus.commitIndex()).isEqualTo(x);
    }

    @Proves(row = "durable", that = "a follower acknowledges only durable entries")
    void ackWhenDurable() {
        c.elect(a);
        long x = c.propose(a);
        a.sync();
        c.deliverOne(0, 1);
        b.flush();
        c.deliverOne(1, 0);
        a.flush();
        assertThat(a.consensus.commitIndex())
                .as("committed by one disk of three")
                .isLessThan(x);
        b.sync();
        b.flush();
        c.deliverOne(1, 0);
        a.flush();
        assertThat(a.consensus.commitIndex()).isEqualTo(x);
    }

    /** Keeps writing through the first server while this follower's disk is full. */
    private void fill(SimulatedServer f) {
        f.storage.full = true;
        write(20, 100);
    }

    @Proves(row = "room", that = "a follower with a full disk appends nothing, and resumes when space is freed")
    void followerDiskFull() {
        SimulatedServer f = c.server(2);
        c.elect(a);
        long before = f.storage.lastIndex();
        fill(f);
        assertThat(f.storage.lastIndex()).isEqualTo(before);
        assertThat(a.consensus.commitIndex()).isEqualTo(a.storage.lastIndex());
        f.storage.full = false;
        c.run(1000);
        assertThat(f.applied).isEqualTo(a.applied);
    }

    @Proves(row = "room", that = "a follower no longer reports a full disk once a snapshot has caught it up")
    void snapshotClearsDiskFull() {
        SimulatedServer f = c.server(2);
        c.elect(a);
        fill(f);
        assertThat(f.consensus.isDiskFull()).isTrue();
        a.snapshot(0);
        f.storage.full = false;
        while (c.network.snapshotsInFlight.isEmpty()) {
            c.advance(20);
            c.deliverUntil(() -> !c.network.snapshotsInFlight.isEmpty(), a, b, f);
        }
        c.network.drop(2, 0);
        c.network.completeTransfer(c.network.snapshotsInFlight.get(0), false);
        c.deliverOne(2, 0); // its response shows that it is caught up, so the leader sends no more probes
        a.flush();
        c.run(1000); // with no further writes
        assertThat(c.installs).isEqualTo(1);
        assertThat(f.applied).isEqualTo(a.applied);
        assertThat(f.consensus.isDiskFull()).as("full").isFalse();
    }

    @Proves(row = "room", that = "a leader with a full disk transfers leadership, appends nothing, and loses nothing")
    void leaderDiskFull() {
        c.elect(a);
        c.propose(a);
        c.settle();
        a.storage.full = true;
        long last = a.storage.lastIndex();
        c.propose(a);
        c.settle(); // no time passes
        assertThat(a.leads()).isFalse();
        assertThat(a.storage.lastIndex()).isEqualTo(last);
        SimulatedServer next =
                c.servers.stream().filter(SimulatedServer::leads).findFirst().orElseThrow();
        next.crash(); // the server with the full disk is now one of two, and cannot lead
        c.run(10_000);
        assertThat(a.leads()).isFalse();
        a.storage.full = false;
        c.run(5_000);
        assertThat(c.servers).anyMatch(s -> s.leads() && s.consensus.serving());
        assertThat(c.checks.violations).isEmpty();
    }

    /** The configuration entry fits on disk, but the proposals buffered before it do not. A moment later both fit. */
    @Proves(
            row = "room",
            that = "a configuration change rejected for lack of space does not take effect with the next one")
    void changeRejectedOnFullDisk() {
        c.elect(a);
        SimulatedServer d = c.addServer();
        Configuration three = a.consensus.configuration();
        Configuration four = three.with(d.member.asLearner());
        a.consensus.changeConfiguration(four, false, a.now());
        c.run(1000);
        a.storage.freeBytes = 1000;
        a.consensus.propose(new byte[1000], a.now());
        tryChange(a, four.without(c.server(2).incarnation));
        a.storage.freeBytes = Long.MAX_VALUE;
        tryChange(a, four.with(d.member.asVoter()));
        a.flush();
        long last = a.storage.lastIndex();
        List<Entry> configurations = a.storage.internalEntries(Math.min(last, a.consensus.commitIndex() + 1), last);
        assertThat(configurations).as("two changes at a time").hasSizeLessThan(2);
        c.network.healAll();
        c.run(5000);
        assertThat(c.servers).anyMatch(s -> s.leads() && s.consensus.serving());
        assertThat(c.checks.violations).isEmpty();
    }

    private static void tryChange(SimulatedServer leader, Configuration next) {
        try {
            leader.consensus.changeConfiguration(next, false, leader.now());
        } catch (ConfigurationRejectedException refused) {
            assertThat(refused.reason()).isIn(Reason.DISK_FULL, Reason.NOT_LEADER);
        }
    }

    @Proves(row = "time", that = "cluster time continues across a failover and never goes backwards")
    void clusterTime() {
        c.elect(a);
        c.run(5000);
        long first = a.storage.entry(c.propose(a)).time();
        assertThat(first).isBetween(5000L, 10_000L);
        c.run(400);
        long lastLeaderTime = b.consensus.clusterTime();
        a.crash();
        c.now += 60_000 * SimulatedCluster.MILLI;
        c.elect(b);
        long second = b.storage.entry(c.propose(b)).time();
        assertThat(second)
                .as("continues from the last contact with the old leader")
                .isBetween(lastLeaderTime, lastLeaderTime + 3000);
        c.settle();
        long last = 0;
        for (Entry e : b.storage.entries(1, b.storage.lastIndex(), 1 << 20)) {
            assertThat(e.time()).isGreaterThanOrEqualTo(last);
            last = e.time();
        }
    }

    @Proves(row = "time", that = "time that passed while a leader was suspended does not expire newer leases")
    void suspendedLeaderTime() {
        c.elect(a);
        c.propose(a);
        c.settle();
        c.isolate(a);
        c.now += 60_000 * SimulatedCluster.MILLI; // there is no leader meanwhile, and a is unaware of that
        a.sampleClock();
        assertThat(a.consensus.clusterTime())
                .as("stops while its leader stalls")
                .isLessThan(20_000);
        c.elect(b);
        long startTime = b.storage.entry(c.propose(b)).time();
        assertThat(startTime).isLessThan(20_000);
        long since = c.now;
        c.network.healAll();
        c.run(2_000);
        b.crash();
        c.elect(a);
        long elapsed = (c.now - since) / SimulatedCluster.MILLI;
        assertThat(a.storage.entry(c.propose(a)).time()).isBetween(startTime, startTime + elapsed + elapsed / 10);
    }

    @Proves(
            row = "paper 7",
            that = "a follower behind the compacted log gets a snapshot, and stale snapshots are ignored")
    void snapshot() {
        SimulatedServer f = c.server(2);
        c.elect(a);
        c.propose(a);
        c.settle();
        a.snapshot(0);
        SimulatedStorage.Snapshot stale = a.storage.snapshot();
        f.crash();
        write(30, 20);
        a.snapshot(0);
        f.start();
        c.run(1000);
        assertThat(c.installs).isEqualTo(1);
        assertThat(f.applied).isEqualTo(a.applied);
        assertThat(f.state.hash()).isEqualTo(a.state.hash());
        c.network.completeTransfer(
                new SimulatedNetwork.InFlightSnapshot(
                        a, a.incarnation, a.consensus.term(), f.incarnation, f.slot, stale),
                false);
        assertThat(f.applied).as("applied index after a stale snapshot").isEqualTo(a.applied);
        c.propose(a);
        c.run(500);
        assertThat(f.applied).isEqualTo(a.applied);
        assertThat(c.checks.violations).isEmpty();
    }
}
