package io.raftqueue.system.releases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ReleasedJars;
import io.raftqueue.system.harness.ThreeNodeCluster;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Release 0.6.0 refuses a directory with missing bodies, and opens it after the repair. */
@Tag("compatibility")
@Tag("slow")
class RepairBesideReleaseIT {
    @RegisterExtension
    final Processes processes = new Processes();

    @Test
    void aRollbackWaitsForTheRepair() throws Exception {
        Path release = ReleasedJars.of("2b81866c");
        var cluster = new ThreeNodeCluster(processes);
        for (int node = 0; node < 3; node++) {
            cluster.start(node, release);
        }
        cluster.awaitFormed();
        assertThat(cluster.send(1, "the damaged message").status()).isEqualTo(201);
        for (int i = 0; i < 20; i++) {
            assertThat(cluster.node(1)
                            .post("/queues/other/messages", "x".repeat(1_000_000))
                            .status())
                    .isEqualTo(201);
        }
        assertThat(cluster.node(1).post("/snapshot", "").status()).isEqualTo(204);
        assertThat(cluster.node(1).terminate()).isZero();
        Path segment = cluster.directory(1).resolve("log-000000000001.seg");
        try (var bytes = new RandomAccessFile(segment.toFile(), "rw")) {
            bytes.seek(new String(Files.readAllBytes(segment), StandardCharsets.ISO_8859_1).indexOf("the damaged"));
            bytes.write('u');
        }

        NodeProcess damaged = cluster.start(1);
        await().atMost(NodeProcess.TIMEOUT)
                .ignoreExceptions()
                .until(() -> damaged.get("/metrics").body().contains("\nraftqueue_missing_bodies 1\n"));
        assertThat(damaged.warnings()).anyMatch(line -> line.contains("log-000000000001.seg at offset"));
        assertThat(damaged.terminate()).isZero();
        NodeProcess refusing = cluster.start(1, release);
        assertThat(refusing.awaitExit()).isNotZero();
        assertThat(refusing.err()).anyMatch(line -> line.contains("has format 5"));

        assertThat(cluster.node(2).terminate()).isZero();
        cluster.start(2);
        NodeProcess repairing = cluster.start(1);
        await().atMost(NodeProcess.TIMEOUT.multipliedBy(2))
                .until(() -> Files.readAllLines(cluster.directory(1).resolve("FORMAT"))
                        .equals(List.of("raftqueue-data 1")));
        assertThat(repairing.terminate()).isZero();
        cluster.start(1, release);
        cluster.awaitFormed();
        assertThat(cluster.drain(1)).containsExactly("the damaged message");
    }
}
