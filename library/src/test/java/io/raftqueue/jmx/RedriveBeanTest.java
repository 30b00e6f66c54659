package io.raftqueue.jmx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.TestNodes;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class RedriveBeanTest {
    private static final Duration WAIT = Duration.ofSeconds(30);

    @Test
    void movedDeadLettersAreCountedListedAndRedriven() {
        try (RaftNode node = TestNodes.temporary()) {
            RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());
            node.queue("parked", PayloadCodec.string()).send("foreign");
            orders.configure(settings -> settings.deadLetterQueue("parked").maxMessages(1));
            for (String payload : List.of("a", "b")) {
                orders.send(payload);
                orders.leaseAsync(WAIT).join().reject("no customer");
            }
            var bean = QueueBeans.of(node, "orders");
            await().atMost(WAIT).until(() -> bean.getDeadMoved() == 2);
            assertThat(bean.browseDeadMoved(1))
                    .map(row -> row.payload() + ": " + row.error())
                    .containsExactly("a: no customer");

            assertThat(bean.redrive(0)).startsWith("redrive 1");

            await().atMost(WAIT).until(() -> bean.redrives().get(0).contains("the target queue is full"));
            assertThat(bean.cancelRedrive(1)).contains("CANCELLED, 1 redriven");
            assertThatThrownBy(() -> bean.cancelRedrive(2)).hasMessageContaining("no running or recent redrive 2");
            assertThat(orders.poll()).isEqualTo("a");

            // A console cannot deserialize an exception of this library.
            assertThatThrownBy(() -> QueueBeans.of(node, "deleted").redrive(0))
                    .isExactlyInstanceOf(IllegalArgumentException.class)
                    .hasNoCause();
        }
    }
}
