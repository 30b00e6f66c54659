package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.internal.base.platform.PortableFiles;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Copies each member's directory while it is stopped, as the manual describes, and later restores the copies. */
@Timeout(180)
class RestoredBackupTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private Path backup(int node) {
        return directory.resolve("backup").resolve(ClusterFixture.id(node));
    }

    /** Backs up one node at a time, with sends in between. */
    private void backUpInTurn(ClusterFixture cluster, int sendsBetween) throws Exception {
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
    private void restore(ClusterFixture cluster, int first) throws IOException {
        for (int node = 1; node <= 3; node++) {
            cluster.stop(node);
        }
        for (int node = 1; node <= 3; node++) {
            PortableFiles.deleteTree(cluster.directory(node));
            if (node >= first) {
                TestFiles.copy(backup(node), cluster.directory(node));
            }
        }
    }

    private static List<String> drained(RaftQueue<String> queue) {
        List<String> messages = new ArrayList<>();
        for (String m = queue.poll(); m != null; m = queue.poll()) {
            messages.add(m);
        }
        return messages;
    }

    @Test
    @Tag("slow")
    void restoredClusterStoresNewSends() throws Exception {
        try (var cluster = ClusterFixture.started(directory.resolve("live"), 3)) {
            backUpInTurn(cluster, 20);
            restore(cluster, 2);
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
            assertThat(drained(cluster.queue(3))).containsAll(sent);
        }
    }

    /**
     * The log still holds commands from the member's run after the backup. Their results must not complete new calls.
     */
    @Test
    @Tag("slow")
    void sendsAckedDuringCatchUpAreStored() throws Exception {
        try (var cluster = ClusterFixture.started(directory.resolve("live"), 3)) {
            backUpInTurn(cluster, 200);
            restore(cluster, 1);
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
            assertThat(drained(cluster.queue(3))).containsAll(acknowledged);
        }
    }
}
