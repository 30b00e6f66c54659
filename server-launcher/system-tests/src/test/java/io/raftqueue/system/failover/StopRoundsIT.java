package io.raftqueue.system.failover;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.traffic.LongPollClients;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Rounds of SIGTERM and restart while clients of every node send, take and long-poll. A graceful shutdown loses nothing
 * and gives only accurate responses: a take in flight gets its message, a true empty result, or a 503 that means
 * nothing was taken. A message sent during shutdown is either stored and acknowledged, or not in the queue. Runs four
 * rounds by default; use {@code -Dqueue.rounds=20} for a long run.
 */
@Tag("gate")
class StopRoundsIT extends ThreeNodeFixture {
    private static final int ROUNDS = Integer.getInteger("queue.rounds", 4);
    private static final long SEED = Long.getLong("queue.seed", 1);

    /** A request this old has been read even on a busy machine, so its connection must not be dropped. */
    private static final long READ_NANOS = TimeUnit.SECONDS.toNanos(1);

    @Test
    void gracefulShutdownLosesNothingAndRespondsToAll() throws Exception {
        cluster.startAll();
        cluster.send(0, "0"); // creates the queue
        assertThat(cluster.receive(0)).isEqualTo("0");
        var random = new Random(SEED);
        LongPollClients clients = processes.register(LongPollClients.start(cluster, SEED, true));

        for (int round = 0; round < ROUNDS; round++) {
            int victim = victim(round, random);
            String scenario = "round %d, %s, seed %d".formatted(round, ProcessCluster.id(victim), SEED);
            boolean quiet = round % 2 == 1;
            clients.awaitServed(victim, 20 + random.nextInt(200), scenario);
            clients.setQuiet(quiet);
            awaitWaiting(clients, victim, quiet ? READ_NANOS : 0, scenario);

            long stopped = System.nanoTime();
            assertThat(cluster.node(victim).terminate())
                    .as("exit code, %s", scenario)
                    .isZero();
            assertThat(cluster.node(victim).warnings()).as(scenario).isEmpty();
            clients.onNodeStopped(victim);
            long exited = System.nanoTime();
            clients.setQuiet(false);
            assertThat(clients.drainInterrupted().stream()
                            .filter(cut -> cut.call().node() != victim
                                    || cut.call().called() < stopped - READ_NANOS
                                    || cut.call().called() > exited)
                            .map(cut -> cut.relativeTo(stopped)))
                    .as("interrupted although read before the SIGTERM, %s", scenario)
                    .isEmpty();

            cluster.rejoin(victim);
        }
        for (int node = 0; node < 3; node++) {
            clients.awaitServed(node, 20, "after all rounds, seed " + SEED);
        }

        assertThat(clients.drainAndCheck(random.nextInt(3))).as("seed %d", SEED).isEmpty();
    }

    /** Cycles through the leader, a follower twice, and the leader. */
    private int victim(int round, Random random) {
        int leader = cluster.leader();
        return round % 4 == 0 || round % 4 == 3 ? leader : (leader + 1 + random.nextInt(2)) % 3;
    }

    /** Waits until the node has several takes of at least this age in flight. */
    private static void awaitWaiting(LongPollClients clients, int node, long ageNanos, String scenario) {
        eventually("takes in flight, " + scenario)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> clients.takesInFlight(node, ageNanos) >= 3);
    }
}
