package io.raftqueue.system.failover;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.harness.Timings;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Kills the leader right after a send is acknowledged and immediately reads from another node, which must return
 * exactly that message. Runs three rounds by default; use {@code -Dqueue.drill.rounds=200} for a long run.
 */
@Tag("campaign")
class AckedThenKilledIT extends ThreeNodeFixture {
    private static final int ROUNDS = Integer.getInteger("queue.drill.rounds", 3);
    private static final long SEED = Long.getLong("queue.seed", 1);

    @Test
    void acknowledgedMessageSurvivesLeaderKill() throws Exception {
        cluster.startAll();
        var random = new Random(SEED);
        var readLatencies = new Timings();

        for (int round = 0; round < ROUNDS; round++) {
            int leader = cluster.leader();
            int sender = random.nextInt(3);
            int reader = (leader + 1 + random.nextInt(2)) % 3;
            String content = "round " + round;
            String description = "round %d (leader %d, sender %d, reader %d, seed %d)"
                    .formatted(round, leader, sender, reader, SEED);

            assertThat(cluster.send(sender, content).status()).as(description).isEqualTo(201);
            cluster.node(leader).kill();
            long killed = System.nanoTime();
            if (random.nextBoolean()) {
                JsonNode seen = cluster.node(reader)
                        .get("/queues/default/messages?limit=2")
                        .json()
                        .path("messages");
                assertThat(seen.findValuesAsText("content"))
                        .as("browsed, not taken, %s", description)
                        .containsExactly(content);
                readLatencies.addSince(killed);
                assertThat(cluster.receive(reader)).as(description).isEqualTo(content);
            } else {
                assertThat(cluster.receive(reader)).as(description).isEqualTo(content);
                readLatencies.addSince(killed);
            }
            assertThat(cluster.receive(3 - leader - reader))
                    .as("once only, %s", description)
                    .isNull();

            if ((round + 1) % 20 == 0 || round + 1 == ROUNDS) {
                System.out.println(
                        "kill -9 of the leader after an ack, to the message read elsewhere: " + readLatencies);
            }
            cluster.rejoin(leader);
        }
    }
}
