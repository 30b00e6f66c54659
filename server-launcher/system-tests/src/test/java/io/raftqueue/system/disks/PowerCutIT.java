package io.raftqueue.system.disks;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.simulation.SmallDisk;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.traffic.Traffic;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates power failures under load: the nodes' file systems are shut down without a flush, the processes are killed,
 * the file systems are remounted, and the nodes restart with the same command line. Every node must start, and no
 * acknowledged message may be lost, duplicated or reordered. Runs two cuts by default, one of a single node and one of
 * all three; use {@code -Dqueue.powercuts=30} for a long run. Requires root, loop devices and python3.
 */
@Tag("strict")
class PowerCutIT extends DiskFixture {
    private static final int CUTS = Integer.getInteger("queue.powercuts", 2);
    private static final long SEED = Long.getLong("queue.seed", 1);
    private static final int MEGABYTES = 400;

    /** Minimum rate of acknowledged sends per second right before each cut. */
    private static final int RATE = Boolean.getBoolean("queue.strict") ? 100 : 20;

    private List<SmallDisk> disks;
    private final Random random = new Random(SEED);

    @Test
    void everyNodeStartsAndNothingAcknowledgedIsLost() throws Exception {
        disks = startOnSmallDisks(MEGABYTES);
        var clients = Traffic.withConsumer(cluster, 3, 5);
        try {
            for (int cut = 0; cut < CUTS; cut++) {
                List<Integer> victims = victims(cut);
                long afterSnapshot = cut % 3 == 1 ? snapshots() : 0;
                int rate = awaitRate(clients);
                long before = clients.acknowledged();
                cut(victims);
                restart(victims);
                eventually("sends resume after cut %d of %s (seed %d)".formatted(cut + 1, victims, SEED))
                        .until(() -> clients.acknowledged() > before + RATE);
                System.out.printf(
                        "cut %d of nodes %s at %d acks/s%s; %s%n",
                        cut + 1,
                        victims,
                        rate,
                        afterSnapshot == 0 ? "" : ", " + afterSnapshot + " ms after a snapshot",
                        clients);
            }
        } finally {
            clients.stop();
        }
        assertThat(clients.drainAndCheck(random.nextInt(3)))
                .as("%s, seed %d", clients, SEED)
                .isEmpty();
        System.out.println("after draining: " + clients + "; " + clients.describeMissing());
    }

    /** Cycles through one follower, all three nodes, and the leader. */
    private List<Integer> victims(int cut) {
        int leader = cluster.leader();
        return switch (cut % 3) {
            case 0 -> List.of((leader + 1 + random.nextInt(2)) % 3);
            case 1 -> List.of(0, 1, 2);
            default -> List.of(leader);
        };
    }

    /** Takes a snapshot on every node, then waits 5 to 8 seconds, during which segments are deleted. */
    private long snapshots() throws IOException, InterruptedException {
        for (int node = 0; node < 3; node++) {
            cluster.node(node).snapshot();
        }
        long millis = 5_000L + random.nextInt(3_000);
        Thread.sleep(millis);
        return millis;
    }

    private int awaitRate(Traffic clients) throws InterruptedException {
        Thread.sleep(random.nextInt(1_000));
        return eventually("%d acknowledged sends a second (seed %d)".formatted(RATE, SEED))
                .pollInterval(Duration.ofMillis(20))
                .until(() -> lastSecond(clients), rate -> rate >= RATE);
    }

    private static int lastSecond(Traffic clients) {
        long now = System.nanoTime();
        return (int) clients.perSecond(now - TimeUnit.SECONDS.toNanos(1), now);
    }

    /** Cuts the disks at the same instant. The processes may run a moment longer and see the errors. */
    private void cut(List<Integer> victims) throws IOException, InterruptedException {
        SmallDisk.cut(victims.stream().map(disks::get).toList());
        Thread.sleep(random.nextBoolean() ? 0 : random.nextInt(300));
        for (int victim : victims) {
            cluster.node(victim).kill();
        }
    }

    private void restart(List<Integer> victims) {
        for (int victim : victims) {
            try {
                disks.get(victim).unmount();
                disks.get(victim).mount();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            cluster.start(victim);
        }
        cluster.awaitFormed();
        for (int victim : victims) {
            assertThat(cluster.node(victim).isAlive())
                    .as("%s starts (seed %d): %s", ProcessCluster.id(victim), SEED, cluster.node(victim))
                    .isTrue();
        }
    }
}
