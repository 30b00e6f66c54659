package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each replica reports a hash of its state and the corresponding index, so that operators can compare replicas. */
@Timeout(180)
class StateHashTest {
    @TempDir
    Path directory;

    @Test
    @Tag("gate")
    void hashIsEqualOnAllMembersSurvivesASnapshotAndChangesWithTheNextMessage() throws Exception {
        try (var cluster = ClusterFixture.started(directory, 3)) {
            long first = cluster.queue(1).send("a");
            for (int node = 1; node <= 3; node++) {
                cluster.node(node).snapshot().get();
            }
            // The published status may still be from before the send.
            await().untilAsserted(() -> {
                Map<String, String> stats = cluster.node(1).status().stats();
                assertThat(Long.parseLong(stats.get("last_snapshot_index")))
                        .isPositive()
                        .isLessThanOrEqualTo(Long.parseLong(stats.get("state_hash_index")));
            });
            String before = hashOfAllAtOneIndex(cluster);

            int follower = cluster.follower();
            cluster.stop(follower);
            cluster.start(follower);

            assertThat(hashOfAllAtOneIndex(cluster)).isEqualTo(before);

            assertThat(cluster.queue(2).send("b")).isGreaterThan(first);
            String after = await().until(() -> hashOfAllAtOneIndex(cluster), hash -> !hash.equals(before));
            assertThat(after).matches("[0-9a-f]{16}");
        }
    }

    /** Waits until all members report the same hash at the last log index, and returns it. */
    private static String hashOfAllAtOneIndex(ClusterFixture cluster) {
        Set<Map.Entry<String, String>> seen = await().until(
                        () -> {
                            Set<Map.Entry<String, String>> hashes = new HashSet<>();
                            IntStream.rangeClosed(1, 3)
                                    .mapToObj(
                                            node -> cluster.node(node).status().stats())
                                    .forEach(stats -> hashes.add(Map.entry(
                                            stats.getOrDefault("state_hash_index", "none"),
                                            stats.getOrDefault("state_hash", "none"))));
                            return hashes;
                        },
                        hashes -> hashes.size() == 1
                                && hashes.iterator()
                                        .next()
                                        .getKey()
                                        .equals(cluster.node(1).status().stats().get("last_log_index")));
        return seen.iterator().next().getValue();
    }
}
