package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.NodeDirectory;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.internal.base.platform.PortableFiles;
import io.raftqueue.internal.engine.log.CorruptBackupException;
import io.raftqueue.internal.engine.replica.offline.BackupRestore;
import io.raftqueue.internal.engine.replica.offline.BackupSummary;
import io.raftqueue.simulation.TestFiles;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Restores copies of the members' directories, as the manual describes, and backups into new clusters. */
@Tag("slow")
class RestoredBackupTest extends ClusterTestBase<ClusterFixture> {
    private Path backup(int node) {
        return directory.resolve("backup").resolve(ClusterFixture.id(node));
    }

    /** Copies the directory of one stopped node at a time, with sends in between. */
    private void backUpInTurn(int sendsBetween) throws Exception {
        for (int node = 1; node <= 3; node++) {
            cluster.stop(node);
            TestFiles.copy(cluster.directory(node), backup(node));
            cluster.start(node).awaitReady(TIMEOUT);
            for (int i = 0; i < sendsBetween; i++) {
                cluster.queue(node).send("before " + node + " " + i);
            }
        }
    }

    /**
     * @param first the first node to restore; earlier nodes get empty directories
     */
    private void restore(int first) throws IOException {
        cluster.stopAll();
        for (int node = 1; node <= 3; node++) {
            PortableFiles.deleteTree(cluster.directory(node));
            if (node >= first) {
                TestFiles.copy(backup(node), cluster.directory(node));
            }
        }
    }

    @Test
    void restoredClusterStoresNewSends() throws Exception {
        cluster = ClusterFixture.started(directory.resolve("live"), 3);
        backUpInTurn(20);
        restore(2);
        cluster.start(2);
        cluster.start(3);
        cluster.awaitLeader();
        cluster.start(1);
        List<String> sent = new ArrayList<>();
        for (int node = 1; node <= 3; node++) {
            cluster.node(node).awaitReady(TIMEOUT);
            for (int i = 0; i < 5; i++) {
                sent.add("after " + node + " " + i);
                cluster.queue(node).withTimeout(TIMEOUT).send("after " + node + " " + i);
            }
        }
        assertThat(drained(3)).containsAll(sent);
    }

    /**
     * The log still holds commands from the member's run after the backup. Their results must not complete new calls.
     */
    @Test
    void sendsAckedDuringCatchUpAreStored() throws Exception {
        cluster = ClusterFixture.started(directory.resolve("live"), 3);
        backUpInTurn(200);
        restore(1);
        cluster.start(3);
        cluster.start(2);
        cluster.awaitLeader();
        cluster.start(1);
        RaftQueue<String> queue = cluster.queue(1).withTimeout(Duration.ofSeconds(5));
        Map<String, CompletableFuture<Long>> sends = new LinkedHashMap<>();
        await().pollInterval(Duration.ofMillis(2)).until(() -> {
            String next = "after " + sends.size(); // some are sent before the member has caught up, some after
            sends.put(next, queue.sendAsync(next));
            return sends.size() >= 100 && cluster.node(1).status().ready();
        });
        List<String> acknowledged = new ArrayList<>();
        sends.forEach((message, send) -> {
            if (send.handle((id, failure) -> failure == null).join()) {
                acknowledged.add(message);
            }
        });
        assertThat(acknowledged).isNotEmpty();
        assertThat(drained(3)).containsAll(acknowledged);
    }

    /** The restored snapshot lists the node that wrote the backup, which is no member of the new cluster. */
    @Test
    void aRestoredSingleNodeRefusesToStartWithoutItsBodies() throws Exception {
        var bytes = new ByteArrayOutputStream();
        try (var old = ClusterFixture.started(directory.resolve("old"), 1);
                var next = new ClusterFixture(directory.resolve("next"), 1)) {
            old.queue(1).send("only copy");
            old.node(1).backup(bytes);
            NodeDirectory.at(next.directory(1)).restore(new ByteArrayInputStream(bytes.toByteArray()));
            next.start(1).awaitReady(TIMEOUT);
            next.stop(1);
            List<Path> holders = new ArrayList<>();
            try (var files = Files.newDirectoryStream(next.directory(1), "*.seg")) {
                for (Path file : files) {
                    if (new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1).contains("only copy")) {
                        holders.add(file);
                    }
                }
            }
            assertThat(holders).hasSize(1);
            byte[] content = Files.readAllBytes(holders.get(0));
            content[20] ^= 1; // in the header
            Files.write(holders.get(0), content);

            assertThatThrownBy(() -> next.start(1).awaitReady(TIMEOUT))
                    .hasStackTraceContaining(holders.get(0).getFileName().toString());
        }
    }

    /** The original cluster keeps running. */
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

    private ByteArrayOutputStream backupOfOneMessage() throws Exception {
        var bytes = new ByteArrayOutputStream();
        try (var old = new ClusterFixture(directory.resolve("old"), 1)) {
            old.bootstrap();
            old.queue(1).send("a");
            old.node(1).backup(bytes);
        }
        return bytes;
    }

    @Test
    void restoringOneBackupTwiceReusesNoId() throws Exception {
        ByteArrayOutputStream bytes = backupOfOneMessage();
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
        ByteArrayOutputStream bytes = backupOfOneMessage();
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
        assertThat(BackupSummary.restore(new ByteArrayInputStream(bytes.toByteArray()), target)
                        .messages())
                .isEqualTo(1);
        try (var restored = new ClusterFixture(directory, 1)) {
            restored.bootstrap();
            assertThat(restored.queue(1).poll()).isEqualTo("a");
        }
    }
}
