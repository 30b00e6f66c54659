package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.RaftQueue;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Base class that gives each test a directory, and closes the cluster that the test assigns. */
@Timeout(180)
public abstract class ClusterTestBase<C extends ClusterFixture> {
    protected static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    protected Path directory;

    protected C cluster;

    @AfterEach
    final void closeCluster() {
        if (cluster != null) {
            cluster.close();
        }
    }

    /** Begins to build a node that no fixture knows. */
    protected static RaftNodeBuilder outsider(String id, Path data, String raftAddress) {
        return RaftNode.builder()
                .transport(TestTransport.SELECTED)
                .id(id)
                .directory(data)
                .raftAddress(raftAddress);
    }

    /** Sends m0, m1 and so on through the node, one at a time. */
    protected final void sendNumbered(int node, int count) {
        for (int i = 0; i < count; i++) {
            cluster.queue(node).send("m" + i);
        }
    }

    protected final void assertPollsNumbered(int node, int count) {
        for (int i = 0; i < count; i++) {
            assertThat(cluster.queue(node).poll()).isEqualTo("m" + i);
        }
    }

    /** Takes all messages through the node. */
    protected final List<String> drained(int node) {
        List<String> messages = new ArrayList<>();
        RaftQueue<String> queue = cluster.queue(node);
        for (String message = queue.poll(); message != null; message = queue.poll()) {
            messages.add(message);
        }
        return messages;
    }
}
