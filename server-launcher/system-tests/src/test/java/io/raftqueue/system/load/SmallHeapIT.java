package io.raftqueue.system.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ProcessFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Nodes with a small heap. There, a batch of the default maximum size is larger than every network buffer and log cache. */
class SmallHeapIT extends ProcessFixture {
    private static final List<byte[]> BATCH = Collections.nCopies(16, new byte[1_000_000]);
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    private final ProcessCluster cluster =
            new ProcessCluster(processes, 3, Launch.plain().withJvmFlags("-Xmx128m"));

    /** Sends one batch through each of these nodes at the same time. */
    private void sendThrough(int... nodes) {
        List<RaftQueueClient> clients = new ArrayList<>();
        try {
            List<CompletableFuture<List<Long>>> sends = new ArrayList<>();
            for (int node : nodes) {
                RaftQueueClient client = ProcessCluster.connect(TIMEOUT, "http://" + cluster.httpAddress(node));
                clients.add(client);
                RaftQueue<byte[]> queue = client.queue("large", PayloadCodec.bytes());
                sends.add(queue.sendAllAsync(BATCH));
            }
            sends.forEach(send -> assertThat(send.join()).hasSameSizeAs(BATCH));
        } finally {
            clients.forEach(RaftQueueClient::close);
        }
    }

    @Test
    @Tag("slow")
    void largeBatchesReplicateAndARestartedNodeCatchesUp() throws Exception {
        NodeProcess leader = cluster.start(0).awaitLeadership();
        NodeProcess follower = cluster.start(1);
        NodeProcess lagging = cluster.start(2);
        await().atMost(TIMEOUT).until(() -> leader.voters() == 3);

        sendThrough(1, 2);
        lagging.terminate();
        sendThrough(0);
        sendThrough(1);
        NodeProcess restarted = cluster.start(2);

        for (NodeProcess node : List.of(leader, follower, restarted)) {
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(() -> node.get("/queues/large").json().path("depth").asInt() == 4 * BATCH.size());
            assertThat(node.err()).noneMatch(line -> line.contains("OutOfMemoryError"));
        }
    }
}
