package io.raftqueue.system.failover;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.faults.NetworkLab;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ProcessFixture;
import io.raftqueue.system.harness.Timings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Partitions the leader, and measures the failover time and how long the old leader needs to catch up after the
 * partition heals. Runs one short partition by default; use {@code -Dqueue.drill.rounds=10} for a long run with longer
 * partitions, and {@code -Dqueue.strict=true} for the bounds of an idle machine. Requires root.
 */
@Tag("strict")
class PartitionIT extends ProcessFixture {
    private static final int ROUNDS = Integer.getInteger("queue.drill.rounds", 1);
    private static final boolean STRICT = Boolean.getBoolean("queue.strict");
    /** How many seconds each round's partition lasts after the failover. */
    private static final int[] PARTITION_SECONDS = {3, 15, 7, 1, 20, 2, 10, 5, 1, 60};

    @Test
    void majorityFailsOverAndOldLeaderCatchesUp() throws Exception {
        try (var lab = NetworkLab.openOrSkip()) {
            var cluster = new ProcessCluster(processes, lab).startAll();
            var failover = new Timings();
            var healing = new Timings();
            List<String> sent = new ArrayList<>();

            for (int round = 0; round < ROUNDS; round++) {
                int leader = cluster.leader();
                lab.isolate(leader);
                long cut = System.nanoTime();
                sent.add("cut " + round);
                cluster.store((leader + 1 + round % 2) % 3, "cut " + round);
                failover.addSince(cut);
                TimeUnit.SECONDS.sleep(PARTITION_SECONDS[round % PARTITION_SECONDS.length]);

                sent.add("still cut " + round);
                cluster.store((leader + 1) % 3, "still cut " + round);
                lab.heal();
                long healed = System.nanoTime();
                awaitCaughtUp(cluster, leader);
                healing.addSince(healed);
                System.out.printf("partition of the leader, round %d: %s; healed: %s%n", round, failover, healing);
            }

            assertThat(cluster.drain(cluster.leader())).isEqualTo(sent);
            assertThat(failover.max()).as("failover").isLessThanOrEqualTo(STRICT ? 3_000 : 60_000);
            assertThat(healing.max()).as("healed").isLessThanOrEqualTo(STRICT ? 5_000 : 60_000);
        }
    }

    /** Waits until the healed node follows the new leader and has applied what was committed in the meantime. */
    private static void awaitCaughtUp(ProcessCluster cluster, int healed) throws Exception {
        int other = (healed + 1) % 3;
        long committed = Long.parseLong(cluster.node(other).stat("commit_index"));
        eventually("the healed node follows and has caught up")
                .pollInterval(Duration.ofMillis(20))
                .until(() -> cluster.node(healed).stat("state").equals("Follower")
                        && cluster.node(healed)
                                .stat("leader")
                                .equals(cluster.node(other).stat("leader"))
                        && Long.parseLong("0" + cluster.node(healed).stat("applied_index")) >= committed);
    }
}
