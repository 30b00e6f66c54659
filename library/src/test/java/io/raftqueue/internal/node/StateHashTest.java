package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each replica reports a hash of its state and the corresponding index, so that operators can compare replicas. */
class StateHashTest extends ClusterTestBase<ClusterFixture> {
    private record Hash(String index, String value) {
        static Hash of(RaftNode node) {
            Map<String, String> stats = node.status().stats();
            return new Hash(stats.getOrDefault("state_hash_index", "none"), stats.getOrDefault("state_hash", "none"));
        }
    }

    @Test
    @Tag("gate")
    void hashIsEqualOnAllMembersSurvivesASnapshotAndChangesWithTheNextMessage() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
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
        String before = hashOfAllAtOneIndex();

        int follower = cluster.follower();
        cluster.stop(follower);
        cluster.start(follower);

        assertThat(hashOfAllAtOneIndex()).isEqualTo(before);

        assertThat(cluster.queue(2).send("b")).isGreaterThan(first);
        String after = await().until(() -> hashOfAllAtOneIndex(), hash -> !hash.equals(before));
        assertThat(after).matches("[0-9a-f]{16}");
    }

    /** Waits until all members report the same hash at the last log index, and returns it. */
    private String hashOfAllAtOneIndex() {
        return await().until(
                        () -> {
                            Set<Hash> hashes =
                                    cluster.nodes().stream().map(Hash::of).collect(Collectors.toSet());
                            Hash any = hashes.iterator().next();
                            String lastIndex = cluster.node(1).status().stats().get("last_log_index");
                            return hashes.size() == 1 && any.index().equals(lastIndex) ? any.value() : null;
                        },
                        Objects::nonNull);
    }
}
