package io.raftqueue.system.releases;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ReleasedJars;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Release 0.6.0 refuses a directory with missing bodies, and opens it after the repair. */
@Tag("compatibility")
@Tag("slow")
class RepairBesideReleaseIT extends ThreeNodeFixture {

    @Test
    void aRollbackWaitsForTheRepair() throws Exception {
        Path release = ReleasedJars.of("2b81866c");
        cluster.startAllWith(release, 0, 1, 2);
        cluster.store(1, "the damaged message");
        for (int i = 0; i < 20; i++) {
            assertStatus(201, cluster.node(1).post("/queues/other/messages", "x".repeat(1_000_000)));
        }
        cluster.node(1).snapshot();
        cluster.stop(1);
        Path segment = cluster.directory(1).resolve("log-000000000001.seg");
        try (var bytes = new RandomAccessFile(segment.toFile(), "rw")) {
            bytes.seek(new String(Files.readAllBytes(segment), StandardCharsets.ISO_8859_1).indexOf("the damaged"));
            bytes.write('u');
        }

        NodeProcess damaged = cluster.start(1);
        eventually()
                .ignoreExceptions()
                .until(() -> damaged.get("/metrics").body().contains("\nraftqueue_missing_bodies 1\n"));
        assertThat(damaged.warnings()).anyMatch(line -> line.contains("log-000000000001.seg at offset"));
        assertThat(damaged.terminate()).isZero();
        NodeProcess refusing = cluster.start(1, release);
        assertThat(refusing.awaitExit()).isNotZero();
        assertThat(refusing.err()).anyMatch(line -> line.contains("has format 5"));

        cluster.stop(2);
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
