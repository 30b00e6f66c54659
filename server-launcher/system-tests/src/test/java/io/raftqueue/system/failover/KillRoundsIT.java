package io.raftqueue.system.failover;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.traffic.Traffic;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Rounds of kill -9 while three clients send to three nodes: no acknowledged message is lost, duplicated or reordered.
 * Runs three rounds by default; use {@code -Dqueue.rounds=20} for a long run.
 */
@Tag("gate")
class KillRoundsIT extends ThreeNodeFixture {
    private static final int ROUNDS = Integer.getInteger("queue.rounds", 3);
    private static final long SEED = Long.getLong("queue.seed", 1);

    private static final int PER_SECOND = 200;

    @Test
    void nothingAcknowledgedIsLostDuplicatedOrReordered() throws Exception {
        cluster.startAll();
        var random = new Random(SEED);
        Traffic load = Traffic.on(cluster, List.of(0, 1, 2), 3, PER_SECOND);
        try (load) {
            for (int round = 0; round < ROUNDS; round++) {
                long before = load.acknowledged();
                List<Integer> victims = victims(round, random);
                for (int victim : victims) {
                    cluster.node(victim).kill();
                }
                Thread.sleep(random.nextInt(1_000));
                for (int victim : victims) {
                    cluster.start(victim);
                }
                cluster.awaitFormed();
                Thread.sleep(500);
                eventually("sends resume after round %d (killed %s, seed %d)".formatted(round, victims, SEED))
                        .until(() -> load.acknowledged() > before);
            }
        }

        cluster.awaitFormed();
        load.drain(random.nextInt(3), 1); // one at a time, so that the history has their order
        assertThat(load.violations()).as("seed %d", SEED).isEmpty();
    }

    /** Cycles through one follower, the leader, and all three nodes. */
    private List<Integer> victims(int round, Random random) {
        int leader = cluster.leader();
        return switch (round % 3) {
            case 0 -> List.of((leader + 1 + random.nextInt(2)) % 3);
            case 1 -> List.of(leader);
            default -> List.of(0, 1, 2);
        };
    }
}
