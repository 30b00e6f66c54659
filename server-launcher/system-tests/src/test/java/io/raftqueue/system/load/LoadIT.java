package io.raftqueue.system.load;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ThreeNodeFixture;
import io.raftqueue.system.traffic.Traffic;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Measures the effect on clients while one member is frozen or a new one joins. The bounds allow for a busy machine;
 * {@code -Dqueue.strict=true} selects those for an idle one.
 */
@Tag("strict")
class LoadIT extends ThreeNodeFixture {
    private static final boolean STRICT = Boolean.getBoolean("queue.strict");
    private static final int BACKLOG = STRICT ? 10_000 : 2_000;

    private static long pause(Duration duration) throws InterruptedException {
        long from = System.nanoTime();
        Thread.sleep(duration.toMillis());
        return from;
    }

    @Test
    void frozenFollowerDoesNotSlowSends() throws Exception {
        cluster.startAll();
        int leader = cluster.leader();
        int frozen = (leader + 1) % 3;
        int other = (leader + 2) % 3;

        try (Traffic load = Traffic.on(cluster, List.of(leader, other), 8, 0)) {
            pause(Duration.ofSeconds(5)); // warm up
            long before = pause(Duration.ofSeconds(5));
            long freeze = System.nanoTime();
            cluster.node(frozen).freeze();
            pause(Duration.ofSeconds(6));
            long thaw = System.nanoTime();
            cluster.node(frozen).thaw();

            double baseline = load.perSecond(before, freeze);
            double whileFrozen = load.perSecond(freeze, thaw);
            long gap = load.longestGapMillis(freeze, thaw);
            System.out.printf(
                    "a follower frozen: %.0f/s, before %.0f/s, longest gap %d ms%n", whileFrozen, baseline, gap);
            assertThat(gap).as("longest time without an acknowledgement").isLessThan(STRICT ? 200 : 5_500);
            assertThat(whileFrozen)
                    .as("sends a second, before: %s", baseline)
                    .isGreaterThan(baseline * (STRICT ? 0.8 : 0.1));
            assertThat(load.failed()).isZero();
        }
        eventually("the frozen follower has caught up")
                .until(() -> cluster.node(frozen)
                        .stat("applied_index")
                        .equals(cluster.node(leader).stat("applied_index")));
    }

    @Test
    void newMemberCatchesUpUnderLoadWithoutFailedSends() throws Exception {
        cluster.startAll();
        try (Traffic filling = Traffic.on(cluster, List.of(0, 1, 2), 12, 0)) {
            eventually().until(() -> filling.acknowledged() >= BACKLOG);
        }
        NodeProcess joiner = processes.startNode("node04", "").awaitLine("node04 waits .*");

        try (Traffic load = Traffic.on(cluster, List.of(0, 1, 2), 6, 500)) {
            long start = pause(Duration.ofSeconds(1));
            cluster.node(1).post("/join", "{\"id\":\"node04\",\"address\":\"" + joiner.raftAddress() + "\"}");
            await("node04 is a voter with little lag")
                    .atMost(STRICT ? Duration.ofSeconds(15) : NodeProcess.TIMEOUT)
                    .pollInterval(Duration.ofMillis(50))
                    .until(() -> isVoterWithLittleLag(cluster.node(cluster.leader()), "node04"));
            System.out.printf("the new node became a voter after %d ms%n", (System.nanoTime() - start) / 1_000_000);

            pause(Duration.ofSeconds(2));
            assertThat(load.failed()).isZero();
        }
    }

    private static boolean isVoterWithLittleLag(NodeProcess leader, String id) throws Exception {
        for (JsonNode member : leader.get("/members").json().path("members")) {
            if (member.path("id").asText().equals(id)) {
                return member.path("voter").asBoolean() && member.path("lag").asLong(Long.MAX_VALUE) < 100;
            }
        }
        return false;
    }
}
