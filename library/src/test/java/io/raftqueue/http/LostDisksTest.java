package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.RaftNode;
import io.raftqueue.internal.node.ClusterFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two of three nodes restart with empty directories. Restarting them again cannot help, so no node may advise it. */
@Tag("slow")
class LostDisksTest {
    private static JsonNode firstProblem(RaftNode node) throws IOException {
        try (HttpAdapter http = Loopback.serve(node)) {
            return RawHttp.once(http.address(), "GET /overview", null).json().at("/troubles/0");
        }
    }

    @Test
    void everyNodeNamesTheRecovery(@TempDir Path disks, @TempDir Path lost) throws Exception {
        try (var cluster = ClusterFixture.started(disks, 3)) {
            RaftNode survivor = cluster.node(3);
            cluster.queue(3).send("a");
            for (int node = 1; node <= 2; node++) {
                cluster.stop(node);
                Files.move(cluster.directory(node), lost.resolve(ClusterFixture.id(node)));
            }
            await().until(() -> survivor.status().leaderId() == null);
            RaftNode empty = cluster.start(1);
            cluster.start(2);
            await().until(() -> survivor.status().notReady().toString().matches("(.*has no data){2}.*")
                    && empty.status().notReady().toString().contains("has no leader"));

            JsonNode seenBySurvivor = firstProblem(survivor);
            assertThat(seenBySurvivor.path("cure").asText())
                    .contains("queue recover")
                    .doesNotContain("No data is lost");
            assertThat(seenBySurvivor.path("what").asText()).startsWith("node01, node02 have lost their data");
            JsonNode seenByEmpty = firstProblem(empty);
            assertThat(seenByEmpty.path("cure").asText())
                    .contains("queue recover")
                    .doesNotContain("of the 0 nodes");
            assertThat(seenByEmpty.path("what").asText()).startsWith("node01 has no data");
            assertThat(empty.status().notReady().toString())
                    .containsSubsequence(
                            "to which this node belongs",
                            "keep the remaining volumes",
                            "stop all nodes",
                            "queue recover");
            assertThat(survivor.status().notReady().toString()).contains("queue recover");
        }
    }
}
