package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Nodes with a small heap. There, a batch of the default maximum size is larger than every network buffer and log cache. */
class SmallHeapIT {
    private static final List<byte[]> BATCH = Collections.nCopies(16, new byte[1_000_000]);
    private static final Duration TIMEOUT = Duration.ofSeconds(40);
    private static final String SHARE_USED = "has used up its share of this node's heap";

    @RegisterExtension
    final Processes processes = new Processes();

    private final ThreeNodeCluster cluster = new ThreeNodeCluster(processes);

    private NodeProcess start(int node) {
        return processes.start(cluster.commandLine(node), Map.of(), List.of("-Xmx128m"));
    }

    /** Sends one batch through each of these nodes at the same time. */
    private void sendThrough(int... nodes) {
        List<RaftQueueClient> clients = new ArrayList<>();
        try {
            List<CompletableFuture<List<Long>>> sends = new ArrayList<>();
            for (int node : nodes) {
                RaftQueueClient client = RaftQueueClient.builder()
                        .to("http://" + cluster.httpAddress(node))
                        .timeout(TIMEOUT)
                        .open();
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
        NodeProcess leader = start(0).awaitLine("node01 is leader of .*");
        NodeProcess follower = start(1);
        NodeProcess lagging = start(2);
        await().atMost(TIMEOUT).until(() -> ThreeNodeCluster.voters(leader) == 3);

        sendThrough(1, 2);
        lagging.terminate();
        sendThrough(0);
        sendThrough(1);
        NodeProcess restarted = start(2);

        for (NodeProcess node : List.of(leader, follower, restarted)) {
            await().atMost(TIMEOUT)
                    .ignoreExceptions()
                    .until(() -> node.get("/queues/large").json().path("depth").asInt() == 4 * BATCH.size());
            assertThat(node.err()).noneMatch(line -> line.contains("OutOfMemoryError"));
        }
    }

    /**
     * Urgent messages that are consumed leave gaps between the waiting bulk, which take heap too. They are so small
     * that they reach a limit in time only beside a queue that is already full.
     */
    @Test
    @Tag("slow")
    void prioritiesAndNamesAreRefusedBeforeTheHeapIsFull() throws Exception {
        NodeProcess node = processes
                .start(cluster.commandLine(0), Map.of(), List.of("-Xmx64m"))
                .awaitLine("node01 is leader of .*");
        try (RaftQueueClient client = RaftQueueClient.builder()
                .to("http://" + cluster.httpAddress(0))
                .timeout(TIMEOUT)
                .open()) {
            RaftQueue<String> named = client.queue("named", PayloadCodec.string());
            var next = new AtomicInteger();
            List<String> batch = Collections.nCopies(2_000, "x");
            fillUntilRefused(
                    named,
                    250_000,
                    () -> named.sendAll(batch, payload -> SendOptions.none().name("n" + next.incrementAndGet())));

            RaftQueue<String> mixed = client.queue("mixed", PayloadCodec.string());
            fillUntilRefused(mixed, 250_000, () -> {
                mixed.sendAll(batch, payload -> SendOptions.none().priority(next.incrementAndGet() % 2));
                for (int taken = 0; taken < batch.size() / 2; ) {
                    taken += mixed.poll(batch.size() / 2 - taken, TIMEOUT).size();
                }
            });
            mixed.send("plain messages are still accepted");
        }
        assertThat(node.err()).noneMatch(line -> line.contains("OutOfMemoryError"));
    }

    /**
     * Sends until the queue has used up its share. Two refusals before that are temporary: a node measures its state only
     * periodically, and near the limit, garbage can fill the heap while the node may not request another collection.
     */
    private static void fillUntilRefused(RaftQueue<String> queue, int minSize, ThrowingCallable step) {
        await().atMost(Duration.ofMinutes(3))
                .until(() -> nextRefusal(step), refusal -> refusal.contains(SHARE_USED) && queue.size() > minSize);
    }

    private static String nextRefusal(ThrowingCallable step) {
        return assertThatThrownBy(() -> {
                    for (int i = 0; i < 10_000; i++) {
                        step.call();
                    }
                })
                .isInstanceOf(OverloadedException.class)
                .message()
                .containsAnyOf(SHARE_USED, "nearly full after garbage collection")
                .actual();
    }
}
