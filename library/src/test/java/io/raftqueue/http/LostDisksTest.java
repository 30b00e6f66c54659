package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two of three nodes restart with empty directories. Restarting them again cannot help, so no node may advise it. */
@Tag("slow")
@Timeout(180)
class LostDisksTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final List<Integer> ports = FreePorts.of(3);
    private final List<RaftNode> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        nodes.forEach(RaftNode::close);
    }

    private RaftNode start(int index, Path directory) {
        RaftNode node = RaftNode.builder()
                .id("n" + index)
                .directory(directory.resolve("n" + index))
                .members(IntStream.range(0, 3)
                        .mapToObj(i -> "n" + i + "=localhost:" + ports.get(i))
                        .toArray(String[]::new))
                .raftAddress("localhost:" + ports.get(index))
                .start();
        nodes.add(node);
        return node;
    }

    private static JsonNode firstProblem(RaftNode node) throws IOException {
        try (HttpAdapter http = HttpAdapter.builder(node).address("localhost:0").start()) {
            return new ObjectMapper()
                    .readTree(RawHttp.once(http.address(), "GET /overview HTTP/1.1", List.of(), null)
                            .body())
                    .at("/troubles/0");
        }
    }

    @Test
    void everyNodeNamesTheRecovery(@TempDir Path disks, @TempDir Path newDisks) throws Exception {
        for (int i = 0; i < 3; i++) {
            start(i, disks);
        }
        for (RaftNode node : nodes) {
            node.awaitReady(TIMEOUT);
        }
        RaftNode survivor = nodes.get(2);
        survivor.queue("orders", PayloadCodec.string()).send("a");
        nodes.get(0).close();
        nodes.get(1).close();
        await().atMost(TIMEOUT).until(() -> survivor.status().leaderId() == null);
        RaftNode empty = start(0, newDisks);
        start(1, newDisks);
        await().atMost(TIMEOUT)
                .until(() -> survivor.status().notReady().toString().matches("(.*has no data){2}.*")
                        && empty.status().notReady().toString().contains("has no leader"));

        JsonNode seenBySurvivor = firstProblem(survivor);
        assertThat(seenBySurvivor.path("cure").asText())
                .contains("queue recover")
                .doesNotContain("No data is lost");
        assertThat(seenBySurvivor.path("what").asText()).startsWith("n0, n1 have lost their data");
        JsonNode seenByEmpty = firstProblem(empty);
        assertThat(seenByEmpty.path("cure").asText()).contains("queue recover").doesNotContain("of the 0 nodes");
        assertThat(seenByEmpty.path("what").asText()).startsWith("n0 has no data");
        assertThat(empty.status().notReady().toString()).contains("queue recover");
        assertThat(survivor.status().notReady().toString()).contains("queue recover");
    }
}
