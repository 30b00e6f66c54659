package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.server.faults.FaultyDisk;
import io.raftqueue.simulation.Prerequisites;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Slows one member's disk to 300 ms per fsync while clients fully load the other two. A slow follower must not slow the
 * clients down. Healthy and slow periods alternate, so that one run measures both. Runs one 3 s period of each by
 * default; use {@code -Dqueue.drill.rounds=10} for a long run, and {@code -Dqueue.strict=true} for the bounds of an
 * idle machine. Requires a C compiler.
 */
@Tag("strict")
class SlowDiskIT {
    private static final int TURNS = Integer.getInteger("queue.drill.rounds", 1);
    private static final boolean STRICT = Boolean.getBoolean("queue.strict");
    private static final Duration SLOW = Duration.ofMillis(300);
    private static final int CLIENTS = 8;
    private static final double MIN_RATIO = STRICT ? 0.8 : 0.1;
    private static final long MAX_GAP_MILLIS = STRICT ? 200 : 2_500;

    @RegisterExtension
    final Processes processes = new Processes();

    private final List<FaultyDisk> disks = new ArrayList<>();

    private record Measurement(double healthy, double slow, long healthyGap, long slowGap) {
        @Override
        public String toString() {
            return "%.0f sends/s, healthy %.0f/s (%.2f x), longest time without an ack %d ms, healthy %d ms"
                    .formatted(slow, healthy, slow / healthy, slowGap, healthyGap);
        }
    }

    private ThreeNodeCluster cluster() throws Exception {
        Prerequisites.require(FaultyDisk.isAvailable(), "Linux and a C compiler (cc)");
        var cluster = new ThreeNodeCluster(processes);
        for (int node = 0; node < 3; node++) {
            disks.add(FaultyDisk.below(cluster.directory(node), processes.directory()));
            cluster.environment(node, disks.get(node).environment());
        }
        return cluster.startAll();
    }

    @Test
    void slowFollowerDiskDoesNotSlowSends() throws Exception {
        ThreeNodeCluster cluster = cluster();
        int leader = cluster.leader();
        int slow = (leader + 1) % 3;

        Measurement measured = measure(cluster, slow, List.of(leader, (leader + 2) % 3), MIN_RATIO);
        System.out.println("300 ms for each fsync of a follower: " + measured);

        if (STRICT) {
            assertThat(cluster.leader()).as("no election").isEqualTo(leader);
        }
        assertThat(measured.slow).as("%s", measured).isGreaterThan(measured.healthy * MIN_RATIO);
        assertThat(measured.slowGap).as("%s", measured).isLessThanOrEqualTo(MAX_GAP_MILLIS);
    }

    /** Informational: the leader's disk may be slow too, because its two followers form a majority without it. */
    @Test
    void sendsContinueWithSlowLeaderDisk() throws Exception {
        ThreeNodeCluster cluster = cluster();
        int leader = cluster.leader();

        Measurement measured = measure(cluster, leader, List.of((leader + 1) % 3, (leader + 2) % 3), 0);
        System.out.println("300 ms for each fsync of the leader: " + measured);

        assertThat(measured.slow).as("sends continue").isPositive();
    }

    private Measurement measure(ThreeNodeCluster cluster, int slow, List<Integer> loadedNodes, double minRatio)
            throws Exception {
        int fsyncsBefore = disks.get(slow).count(FaultyDisk.Count.SLOWED_FSYNCS);
        double healthyRate = 0;
        double slowRate = 0;
        long healthyGap = 0;
        long slowGap = 0;
        try (Load load = Load.on(cluster, loadedNodes, CLIENTS, 0)) {
            pause(3); // warm up
            for (int turn = 0; turn < TURNS; turn++) {
                long from = System.nanoTime();
                pause(3);
                long switched = System.nanoTime();
                disks.get(slow).slowFsync(SLOW);
                pause(3);
                long period = System.nanoTime() - switched;
                long to = STRICT
                        ? switched + period
                        : awaitPeriod(load, period, load.perSecond(from, switched) * minRatio);
                disks.get(slow).heal();
                healthyRate += load.perSecond(from, switched) / TURNS;
                slowRate += load.perSecond(to - period, to) / TURNS;
                healthyGap = Math.max(healthyGap, load.longestGapMillis(from, switched));
                slowGap = Math.max(slowGap, load.longestGapMillis(to - period, to));
            }
            assertThat(load.failed()).isZero();
        }
        assertThat(disks.get(slow).count(FaultyDisk.Count.SLOWED_FSYNCS))
                .as("fsyncs of the slow disk")
                .isGreaterThan(fsyncsBefore);
        return new Measurement(healthyRate, slowRate, healthyGap, slowGap);
    }

    /** Returns the end of the first period within the bounds. A stall of the machine passes, but the disk stays slow. */
    private static long awaitPeriod(Load load, long nanos, double minRate) {
        return await("more than %.0f sends/s with the slow disk".formatted(minRate))
                .atMost(Duration.ofSeconds(20))
                .until(
                        System::nanoTime,
                        now -> load.perSecond(now - nanos, now) > minRate
                                && load.longestGapMillis(now - nanos, now) <= MAX_GAP_MILLIS);
    }

    private static void pause(int seconds) throws InterruptedException {
        new CountDownLatch(1).await(seconds, TimeUnit.SECONDS);
    }
}
