package io.raftqueue.system.failover;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.traffic.Traffic;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A follower is down while the others write many log entries. Restarted under load, it must catch up quickly, so that
 * the cluster survives the loss of the other follower. Uses 3,000 entries by default; use
 * {@code -Dqueue.drill.entries=100000} for a long run, and {@code -Dqueue.strict=true} for the bounds of an idle
 * machine.
 */
@Tag("strict")
class LaggingFollowerIT extends ThreeNodeFixture {
    private static final int ENTRIES = Integer.getInteger("queue.drill.entries", 3_000);
    private static final boolean STRICT = Boolean.getBoolean("queue.strict");

    @ParameterizedTest(name = "{0} sends a second, snapshot {1}")
    @CsvSource({"20, false", "20, true", "500, false", "500, true"})
    void aFollowerThatWasDownCatchesUpUnderLoad(int perSecond, boolean snapshot) throws Exception {
        cluster.startAll();
        int leader = cluster.leader();
        int down = (leader + 1) % 3;
        int other = (leader + 2) % 3;
        cluster.node(down).kill();
        long initialIndex = index(cluster.node(leader), "last_log_index");
        long fillStart = System.nanoTime();
        Traffic load = Traffic.on(cluster, List.of(leader, other), 16, 0);
        await("entries are written while the follower is down")
                .atMost(Duration.ofMinutes(10))
                .pollInterval(Duration.ofMillis(100))
                .until(() -> index(cluster.node(leader), "last_log_index") >= initialIndex + ENTRIES);
        load.stop();
        int filled = load.acknowledged();
        long fillMillis = (System.nanoTime() - fillStart) / 1_000_000;
        if (snapshot) {
            for (int node : List.of(leader, other)) {
                cluster.node(node).snapshot();
            }
        }

        load.continueWith(List.of(leader, other), perSecond <= 20 ? 2 : 8, perSecond);
        try (load) {
            TimeUnit.SECONDS.sleep(1);
            long restartedAt = System.nanoTime();
            cluster.start(down);
            await("the follower reaches the leader's commit index")
                    .atMost(Duration.ofMinutes(2))
                    .pollInterval(Duration.ofMillis(20))
                    .until(() -> {
                        long committed = index(cluster.node(leader), "commit_index");
                        return index(cluster.node(down), "applied_index") >= committed;
                    });
            long caughtUp = System.nanoTime();
            cluster.node(other).kill();
            long killed = System.nanoTime();
            TimeUnit.SECONDS.sleep(2);
            eventually("sends continue at the leader").until(() -> load.perSecond(killed, System.nanoTime()) > 0);
            long gap = load.longestGapMillis(caughtUp, System.nanoTime());
            double rate = load.perSecond(restartedAt, caughtUp);
            System.out.printf(
                    "a follower %d entries behind (%d messages, written in %d ms), snapshot %s: caught up under %d "
                            + "sends/s (%.0f/s meanwhile) in %d ms after its start; the other killed: longest gap %d ms%n",
                    ENTRIES, filled, fillMillis, snapshot, perSecond, rate, (caughtUp - restartedAt) / 1_000_000, gap);
            if (STRICT) {
                assertThat((caughtUp - restartedAt) / 1_000_000).as("caught up").isLessThanOrEqualTo(30_000);
                assertThat(gap).as("sends continue at the leader").isLessThanOrEqualTo(2_000);
            }
        }
        assertThat(load.drainAndCheck(List.of(leader, down), 8)).isEmpty();
    }

    private static long index(NodeProcess node, String key) throws InterruptedException {
        return Long.parseLong("0" + node.stat(key));
    }
}
