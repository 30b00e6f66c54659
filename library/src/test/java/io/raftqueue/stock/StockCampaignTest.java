package io.raftqueue.stock;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.ConsensusCluster;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the same random schedules on jgroups-raft and RaftQueue. {@code -Dstock.schedules=10000} runs more, and
 * {@code -Dstock.seed=} sets the first seed. With writes only, jgroups-raft fails about one schedule in two
 * thousand, so the default seed is close to a failing one.
 */
@Tag("stock")
class StockCampaignTest {
    private static final int SCHEDULES = Integer.getInteger("stock.schedules", 300);
    private static final long FIRST_SEED = Long.getLong("stock.seed", 401);

    /** The aggregate results of many schedules. */
    private static final class Campaign {
        int broken;
        int stuck;
        long acked;
        long reads;
        long leaderChanges;
        FaultSchedule.Outcome first;
        final Map<String, Integer> kinds = new TreeMap<>();
    }

    private static Campaign run(String engine, boolean reads, LongFunction<EngineCluster> clusters) throws Exception {
        Campaign c = new Campaign();
        long startNanos = System.nanoTime();
        StderrCapture.run(() -> {
            for (long seed = FIRST_SEED; seed < FIRST_SEED + SCHEDULES; seed++) {
                FaultSchedule.Outcome o = new FaultSchedule(seed, clusters.apply(seed), reads).run();
                c.acked += o.acked();
                c.reads += o.completedReads();
                c.leaderChanges += o.leaderChanges();
                c.stuck += o.stuck() ? 1 : 0;
                if (o.broken()) {
                    c.broken++;
                    c.kinds.merge(o.violations().get(0).replaceAll(":.*", ""), 1, Integer::sum);
                    c.first = c.first == null ? o : c.first;
                }
            }
        });
        System.out.printf(
                Locale.ROOT,
                "%-18s %s: %d schedules from seed %d, %.0f/s, each %d writes acked, %d reads answered, %.1f leaders; "
                        + "broken: %d %s, stuck at the end: %d%s%n",
                engine,
                reads ? "with reads" : "writes only",
                SCHEDULES,
                FIRST_SEED,
                SCHEDULES / ((System.nanoTime() - startNanos) / 1e9),
                c.acked / SCHEDULES,
                c.reads / SCHEDULES,
                1.0 * c.leaderChanges / SCHEDULES,
                c.broken,
                c.kinds,
                c.stuck,
                c.first == null
                        ? ""
                        : "; first: seed " + c.first.seed() + " "
                                + c.first.violations().get(0));
        return c;
    }

    @Test
    void jgroupsRaftViolatesSafetyWithReads() throws Exception {
        assertThat(run("jgroups-raft 1.1.6", true, seed -> new StockCluster(3)).broken)
                .isPositive();
    }

    @Test
    void jgroupsRaftViolatesSafetyWithWritesOnly() throws Exception {
        assertThat(run("jgroups-raft 1.1.6", false, seed -> new StockCluster(3)).broken)
                .isPositive();
    }

    @Test
    void schedulesAreDeterministic() throws Exception {
        StderrCapture.run(() -> {
            for (long seed = FIRST_SEED; seed < FIRST_SEED + 20; seed++) {
                assertThat(new FaultSchedule(seed, new StockCluster(3), true).run())
                        .isEqualTo(new FaultSchedule(seed, new StockCluster(3), true).run());
            }
        });
    }

    @Test
    void raftQueueIsSafe() throws Exception {
        for (boolean reads : new boolean[] {true, false}) {
            Campaign c = run("RaftQueue", reads, seed -> new ConsensusCluster(seed, 3));
            assertThat(c.first).isNull();
            assertThat(c.stuck).isZero();
            assertThat(c.acked).isGreaterThan(5L * SCHEDULES);
        }
    }
}
