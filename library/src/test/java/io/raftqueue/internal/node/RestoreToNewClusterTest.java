package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.Delivery;
import io.raftqueue.NodeDirectory;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.internal.engine.log.CorruptBackupException;
import io.raftqueue.internal.engine.replica.offline.BackupRestore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restores a backup into a new cluster while the original keeps running. */
@Timeout(180)
@Tag("slow")
class RestoreToNewClusterTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    @Test
    void restoresAllStateAndReusesNoId() throws Exception {
        var bytes = new ByteArrayOutputStream();
        long lost;
        try (var old = new ClusterFixture(directory.resolve("old"), 1);
                var next = new ClusterFixture(directory.resolve("next"), 2)) {
            old.bootstrap();
            RaftQueue<String> queue = old.queue(1);
            queue.send("dead");
            queue.lease().reject("for ever");
            queue.send("leased");
            Delivery<String> leased = queue.lease();
            long keyed = queue.send("keyed", SendOptions.none().key("order-17"));
            queue.send("later", SendOptions.none().delay(Duration.ofDays(3)));
            old.node(1).backup(bytes);
            lost = queue.send("sent since");
            leased.ack();

            NodeDirectory.at(next.directory(1)).restore(new ByteArrayInputStream(bytes.toByteArray()));
            next.start(1).awaitReady(TIMEOUT);

            RaftQueue<String> restored = next.queue(1);
            var stats = next.node(1).queueStats("orders");
            assertThat(stats.depth()).isEqualTo(1);
            assertThat(stats.leased()).isEqualTo(1);
            assertThat(stats.delayed()).isEqualTo(1);
            assertThat(stats.dead()).isEqualTo(1);
            assertThat(restored.send("keyed", SendOptions.none().key("order-17")))
                    .isEqualTo(keyed);
            assertThat(restored.send("new")).isGreaterThan(lost + 1_000_000);
            assertThat(restored.poll()).isEqualTo("keyed");

            next.start(2).awaitReady(TIMEOUT); // with an empty directory
            ClusterFixture.awaitVoters(next.node(2), 2);
            assertThat(next.queue(2).poll()).isEqualTo("new");
            assertThat(old.node(1).status().members()).hasSize(1);
            next.stop(1);
            next.start(1).awaitReady(TIMEOUT);
        }
    }

    @Test
    void restoringOneBackupTwiceReusesNoId() throws Exception {
        var bytes = new ByteArrayOutputStream();
        try (var old = new ClusterFixture(directory.resolve("old"), 1)) {
            old.bootstrap();
            old.queue(1).send("a");
            old.node(1).backup(bytes);
        }
        long last = 1;
        for (String attempt : List.of("first", "second")) {
            try (var next = new ClusterFixture(directory.resolve(attempt), 1)) {
                NodeDirectory.at(next.directory(1)).restore(new ByteArrayInputStream(bytes.toByteArray()));
                next.start(1).awaitReady(TIMEOUT);
                List<Long> ids = next.queue(1).sendAll(Collections.nCopies(1_000, attempt));
                assertThat(ids.get(0)).as(attempt).isGreaterThan(last).isLessThan(1L << 53);
                last = ids.get(999);
            }
        }
    }

    @Test
    void failedRestoreLeavesNoPartialState() throws Exception {
        var bytes = new ByteArrayOutputStream();
        try (var old = new ClusterFixture(directory.resolve("old"), 1)) {
            old.bootstrap();
            old.queue(1).send("a");
            old.node(1).backup(bytes);
        }
        byte[] truncated = Arrays.copyOf(bytes.toByteArray(), bytes.size() - 1);
        Path target = directory.resolve("node01");
        assertThatThrownBy(() -> BackupRestore.restore(new ByteArrayInputStream(truncated), target))
                .isInstanceOf(CorruptBackupException.class);
        assertThat(target).isDirectoryNotContaining(file -> !file.endsWith("LOCK"));
        Files.createFile(target.resolve("mine"));
        assertThatThrownBy(() -> BackupRestore.restore(new ByteArrayInputStream(bytes.toByteArray()), target))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("is not empty");
        assertThat(target.resolve("mine")).exists();
        Files.createFile(target.resolve("restoring")); // the marker that a killed restore leaves
        try (var killed = new ClusterFixture(directory, 1)) {
            assertThatThrownBy(() -> killed.bootstrap()).hasMessageContaining("run \"queue restore\" again");
        }
        assertThat(BackupRestore.restore(new ByteArrayInputStream(bytes.toByteArray()), target)
                        .messages())
                .isEqualTo(1);
        try (var restored = new ClusterFixture(directory, 1)) {
            restored.bootstrap();
            assertThat(restored.queue(1).poll()).isEqualTo("a");
        }
    }
}
