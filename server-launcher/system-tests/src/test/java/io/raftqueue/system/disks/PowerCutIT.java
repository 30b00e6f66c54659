package io.raftqueue.system.disks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.simulation.SmallDisk;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ThreeNodeCluster;
import io.raftqueue.system.traffic.CheckedClients;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Simulates power failures under load: the nodes' file systems are shut down without a flush, the processes are killed,
 * the file systems are remounted, and the nodes restart with the same command line. Every node must start, and no
 * acknowledged message may be lost, duplicated or reordered. Runs two cuts by default, one of a single node and one of
 * all three; use {@code -Dqueue.powercuts=30} for a long run. Requires root, loop devices and python3.
 */
@Tag("strict")
class PowerCutIT {
    private static final int CUTS = Integer.getInteger("queue.powercuts", 2);
    private static final long SEED = Long.getLong("queue.seed", 1);
    private static final int MEGABYTES = 400;

    /** Minimum rate of acknowledged sends per second right before each cut. */
    private static final int RATE = Boolean.getBoolean("queue.strict") ? 100 : 20;

    @RegisterExtension
    final Processes processes = new Processes();

    private final List<SmallDisk> disks = new ArrayList<>();
    private final Random random = new Random(SEED);

    @Test
    void everyNodeStartsAndNothingAcknowledgedIsLost() throws Exception {
        Prerequisites.require(SmallDisk.canLosePower(), "root, loop devices and python3");
        var cluster = new ThreeNodeCluster(processes);
        for (int node = 0; node < 3; node++) {
            Path image = processes.directory().resolve(ThreeNodeCluster.id(node) + ".img");
            disks.add(processes.register(
                    SmallDisk.mount(SmallDisk.Kind.EXT4, image, cluster.directory(node), MEGABYTES)));
        }
        cluster.startAll();
        var clients = CheckedClients.start(cluster, 3, 5);
        try {
            for (int cut = 0; cut < CUTS; cut++) {
                List<Integer> victims = victims(cut, cluster);
                long afterSnapshot = cut % 3 == 1 ? snapshots(cluster) : 0;
                int rate = awaitRate(clients);
                long before = clients.acknowledged();
                cut(cluster, victims);
                restart(cluster, victims);
                await("sends resume after cut %d of %s (seed %d)".formatted(cut + 1, victims, SEED))
                        .atMost(NodeProcess.TIMEOUT)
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
    private List<Integer> victims(int cut, ThreeNodeCluster cluster) {
        int leader = cluster.leader();
        return switch (cut % 3) {
            case 0 -> List.of((leader + 1 + random.nextInt(2)) % 3);
            case 1 -> List.of(0, 1, 2);
            default -> List.of(leader);
        };
    }

    /** Takes a snapshot on every node, then waits 5 to 8 seconds, during which segments are deleted. */
    private long snapshots(ThreeNodeCluster cluster) throws IOException, InterruptedException {
        for (int node = 0; node < 3; node++) {
            assertThat(cluster.node(node).post("/snapshot", "").status()).isEqualTo(204);
        }
        long millis = 5_000L + random.nextInt(3_000);
        pause(millis);
        return millis;
    }

    private static void pause(long millis) throws InterruptedException {
        new CountDownLatch(1).await(millis, TimeUnit.MILLISECONDS);
    }

    private int awaitRate(CheckedClients clients) throws InterruptedException {
        pause(random.nextInt(1_000));
        return await("%d acknowledged sends a second (seed %d)".formatted(RATE, SEED))
                .atMost(NodeProcess.TIMEOUT)
                .pollInterval(Duration.ofMillis(20))
                .until(clients::acknowledgedPerSecond, rate -> rate >= RATE);
    }

    /** Cuts the disks at the same instant. The processes may run a moment longer and see the errors. */
    private void cut(ThreeNodeCluster cluster, List<Integer> victims) throws IOException, InterruptedException {
        SmallDisk.cut(victims.stream().map(disks::get).toList());
        pause(random.nextBoolean() ? 0 : random.nextInt(300));
        for (int victim : victims) {
            cluster.node(victim).kill();
        }
    }

    private void restart(ThreeNodeCluster cluster, List<Integer> victims) {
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
                    .as("%s starts (seed %d): %s", ThreeNodeCluster.id(victim), SEED, cluster.node(victim))
                    .isTrue();
        }
    }
}
