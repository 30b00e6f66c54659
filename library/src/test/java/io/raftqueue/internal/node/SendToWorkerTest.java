package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.StorageFullException;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests on real nodes that the entry of a send also leases its message to a waiting worker. */
class SendToWorkerTest {
    @TempDir
    Path directory;

    @Test
    void messageIsLeasedWhenItsSendReturns() throws InterruptedException {
        try (RaftNode node =
                        RaftNode.builder().directory(directory).standalone().start();
                HttpAdapter http = Loopback.serve(node);
                RaftQueueClient client = Loopback.connect(http.address())) {
            RaftQueue<String> topic = node.queue("events", PayloadCodec.string());
            topic.addSubscription(Subscription.of("orders"));
            RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());

            assertLeasedWithSend(node, orders, orders);
            assertLeasedWithSend(node, topic, orders);
            assertLeasedWithSend(node, client.queue("events", PayloadCodec.string()), orders);
        }
    }

    private static void assertLeasedWithSend(RaftNode node, RaftQueue<String> sender, RaftQueue<String> orders)
            throws InterruptedException {
        var checked = new Semaphore(0);
        var member = (ReplicatedNode) node;
        try (var worker = orders.subscribe(1, delivery -> checked.acquire())) {
            for (int i = 0; i < 5; i++) {
                await().pollInterval(Duration.ofMillis(1)).until(() -> member.consumers.hasWaiter("orders"));

                sender.send("m");

                int leased = member.backend.queueStats("orders").deliveries().leased();
                checked.release();
                assertThat(leased).isEqualTo(1);
                await().pollInterval(Duration.ofMillis(1))
                        .until(() -> node.queueStats("orders").leased() == 0);
            }
        }
    }

    @Test
    @Tag("gate")
    void workersOfOtherNodesGetTheMessagesForWhichTheSendersNodeHasNoHandler() throws InterruptedException {
        try (var cluster = ClusterFixture.started(directory, 3)) {
            var started = new Semaphore(0);
            var mayReturn = new CountDownLatch(1);
            for (int node = 1; node <= 3; node++) {
                cluster.queue(node).subscribe(4, delivery -> {
                    started.release();
                    mayReturn.await();
                });
            }
            RaftQueue<String> queue = cluster.queue(cluster.follower());

            try {
                for (int i = 0; i < 3 * 4; i++) {
                    queue.send("m");
                    assertThat(started.tryAcquire(60, TimeUnit.SECONDS)).isTrue();
                }
            } finally {
                mayReturn.countDown();
            }
        }
    }

    /** A producer that retries must not fill the rest of a nearly full disk with the leases of a waiting worker. */
    @Test
    @Tag("gate")
    void sendToANearlyFullDiskWritesNoLease() {
        assumeThat(directory.toFile().getUsableSpace())
                .as("an empty disk is never nearly full")
                .isLessThan(directory.toFile().getTotalSpace() / 100 * 98);
        try (RaftNode node = RaftNode.builder()
                .directory(directory)
                .standalone()
                .diskWatermarkBytes(Long.MAX_VALUE)
                .start()) {
            var member = (ReplicatedNode) node;
            RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());
            await().pollInterval(Duration.ofMillis(1))
                    .until(() -> !node.status().sendsRefused().isEmpty());
            try (var worker = orders.subscribe(1, delivery -> {})) {
                long before = node.status().appliedIndex();

                for (int i = 0; i < 20; i++) {
                    await().pollInterval(Duration.ofMillis(1)).until(() -> member.consumers.hasWaiter("orders"));
                    assertThatThrownBy(() -> orders.send("m")).isInstanceOf(StorageFullException.class);
                }

                assertThat(node.status().appliedIndex() - before)
                        .as("only the node's own entries")
                        .isLessThan(10);
            }
        }
    }
}
