package io.raftqueue.system.disks;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.faults.FaultyDisk;
import io.raftqueue.system.traffic.Traffic;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * One member's disk must not hold up the other two, which form a majority without it. Requires a C compiler.
 *
 * <p>The test of a hanging disk needs no bound on time. The others measure rates on an idle machine, with 300 ms per
 * fsync while clients fully load the other two members. Healthy and slow periods of 3 s alternate, so that one run
 * measures both; {@code -Dqueue.drill.rounds=10} runs ten of each instead of one.
 */
@EnabledOnOs(OS.LINUX)
class SlowDiskIT extends DiskFixture {
    private static final int TURNS = Integer.getInteger("queue.drill.rounds", 1);
    private static final Duration SLOW = Duration.ofMillis(300);
    private static final int CLIENTS = 8;
    private static final double MIN_RATIO = 0.8;
    private static final long MAX_GAP_MILLIS = 200;
    private static final int STEPS_BESIDE_HANGING_DISK = 15;
    private static final int SENDS_PER_STEP = 100;

    private List<FaultyDisk> disks;

    private record Measurement(double healthy, double slow, long healthyGap, long slowGap) {
        @Override
        public String toString() {
            return "%.0f sends/s, healthy %.0f/s (%.2f x), longest time without an ack %d ms, healthy %d ms"
                    .formatted(slow, healthy, slow / healthy, slowGap, healthyGap);
        }
    }

    /** The disk stays blocked throughout, so a send that waited for it would never be acknowledged. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("gate")
    void sendsDoNotWaitForHangingDisk(boolean ofLeader) throws Exception {
        disks = startOnFaultyDisks();
        int hanging = (cluster.leader() + (ofLeader ? 0 : 1)) % 3;
        List<Integer> healthy = List.of((hanging + 1) % 3, (hanging + 2) % 3);
        FaultyDisk disk = disks.get(hanging).hangFsync();

        Traffic load = Traffic.on(cluster, healthy, CLIENTS, 0);
        try (load) {
            eventually("a blocked fsync").until(() -> disk.count(FaultyDisk.Count.HUNG_FSYNCS) > 0);
            // In steps, so that the timeout bounds a standstill and not the rate.
            for (int step = 0; step < STEPS_BESIDE_HANGING_DISK; step++) {
                load.awaitSends(SENDS_PER_STEP);
            }
        }

        // With another member gone, nothing commits unless this one has caught up.
        disk.heal();
        cluster.node(healthy.get(0)).kill();
        assertStatus(201, cluster.node(hanging).post("/queues/other/messages?timeout=60s", "1"));
        assertThat(load.drainAndCheck(List.of(hanging, healthy.get(1)), 2)).isEmpty();
    }

    @Test
    @Tag("strict")
    void slowFollowerDiskDoesNotSlowSends() throws Exception {
        disks = startOnFaultyDisks();
        int leader = cluster.leader();
        int slow = (leader + 1) % 3;

        Measurement measured = measure(slow, List.of(leader, (leader + 2) % 3));
        System.out.println("300 ms for each fsync of a follower: " + measured);

        assertThat(cluster.leader()).as("no election").isEqualTo(leader);
        assertThat(measured.slow).as("%s", measured).isGreaterThan(measured.healthy * MIN_RATIO);
        assertThat(measured.slowGap).as("%s", measured).isLessThanOrEqualTo(MAX_GAP_MILLIS);
    }

    /** Informational: the leader's disk may be slow too, because its two followers form a majority without it. */
    @Test
    @Tag("strict")
    void sendsContinueWithSlowLeaderDisk() throws Exception {
        disks = startOnFaultyDisks();
        int leader = cluster.leader();

        Measurement measured = measure(leader, List.of((leader + 1) % 3, (leader + 2) % 3));
        System.out.println("300 ms for each fsync of the leader: " + measured);

        assertThat(measured.slow).as("sends continue").isPositive();
    }

    private Measurement measure(int slow, List<Integer> loadedNodes) throws Exception {
        int fsyncsBefore = disks.get(slow).count(FaultyDisk.Count.SLOWED_FSYNCS);
        double healthyRate = 0;
        double slowRate = 0;
        long healthyGap = 0;
        long slowGap = 0;
        try (Traffic load = Traffic.on(cluster, loadedNodes, CLIENTS, 0)) {
            TimeUnit.SECONDS.sleep(3); // warm up
            for (int turn = 0; turn < TURNS; turn++) {
                long from = System.nanoTime();
                TimeUnit.SECONDS.sleep(3);
                long switched = System.nanoTime();
                disks.get(slow).slowFsync(SLOW);
                TimeUnit.SECONDS.sleep(3);
                long to = System.nanoTime();
                disks.get(slow).heal();
                healthyRate += load.perSecond(from, switched) / TURNS;
                slowRate += load.perSecond(switched, to) / TURNS;
                healthyGap = Math.max(healthyGap, load.longestGapMillis(from, switched));
                slowGap = Math.max(slowGap, load.longestGapMillis(switched, to));
            }
            assertThat(load.failed()).isZero();
        }
        assertThat(disks.get(slow).count(FaultyDisk.Count.SLOWED_FSYNCS))
                .as("fsyncs of the slow disk")
                .isGreaterThan(fsyncsBefore);
        return new Measurement(healthyRate, slowRate, healthyGap, slowGap);
    }
}
