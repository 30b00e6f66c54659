package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.node.ClusterFixture;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Short programs as users write them. JavaSnippetsTest runs the examples in the manual and the Javadoc. */
class SnippetsTest {
    @TempDir
    Path data;

    record Order(String id, int cents) {}

    @Test
    void messagesSurviveRestarts() throws Exception {
        for (int run = 0; run < 3; run++) {
            try (RaftQueue<String> queue = RaftQueue.builder(PayloadCodec.string())
                    .directory(data)
                    .standalone()
                    .start()) {
                queue.send("run " + run);
            }
        }
        try (RaftQueue<String> queue =
                RaftQueue.builder(PayloadCodec.string()).directory(data).start()) {
            assertThat(List.of(queue.take(), queue.take(), queue.take())).containsExactly("run 0", "run 1", "run 2");
            assertThat(queue.poll()).isNull();
        }
    }

    @Test
    void severalQueuesOnOneNode() throws Exception {
        var ports = new ClusterFixture(data, 2);
        try (RaftNode node = RaftNode.builder()
                        .id("node01")
                        .raftAddress(ports.raftAddress(1))
                        .bootstrap()
                        .directory(data.resolve("node01"))
                        .start();
                RaftNode second = RaftNode.builder()
                        .id("node02")
                        .raftAddress(ports.raftAddress(2))
                        .awaitJoin()
                        .directory(data.resolve("node02"))
                        .start()) {
            RaftQueue<Order> orders = node.queue("orders", Order.class);
            RaftQueue<String> mails = node.queue("mails", PayloadCodec.string());
            assertThat(node.join("node02", ports.raftAddress(2), Duration.ofSeconds(30))
                            .join())
                    .isEqualTo(JoinOutcome.VOTER);
            orders.send(new Order("A-1", 990));
            mails.send("shipped");
            orders.close(); // closes only the handle
            assertThat(second.queue("orders", Order.class).take()).isEqualTo(new Order("A-1", 990));
            assertThat(second.queue("mails", PayloadCodec.string()).take()).isEqualTo("shipped");
        }
    }

    @Test
    void queueBuilderExposesItsNode() {
        RaftNode node;
        try (RaftQueue<Order> orders =
                RaftQueue.builder(Order.class).directory(data).standalone().start()) {
            node = orders.node();
            orders.send(new Order("A-1", 990));
            RaftQueue<String> mails = node.queue("mails", PayloadCodec.string());
            mails.send("received A-1");
            assertThat(node.queues()).extracting(QueueStats::depth).containsExactly(1L, 1L);
            await().until(() -> node.status().ready());
            mails.close(); // closes only the handle
            assertThat(mails.node()).isSameAs(node);
            assertThat(orders.size()).isEqualTo(1);
        }
        assertThat(node.status().ready()).isFalse();
    }

    @Test
    void aTemporaryNodeLeavesNothingBehind() throws Exception {
        try (RaftNode node = RaftNodeBuilder.temporary(data, Transport.DIRECT)) {
            RaftQueue<String> queue = node.queue("test", PayloadCodec.string());
            queue.send("a");
            assertThat(queue.poll()).isEqualTo("a");
            assertThat(data).isNotEmptyDirectory();
        }
        assertThat(data).isEmptyDirectory();
    }
}
