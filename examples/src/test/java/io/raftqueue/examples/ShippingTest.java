package io.raftqueue.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.testing.TestCluster;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Shows how to test a program that uses a queue. */
@ExtendWith(ClusterExtension.class)
class ShippingTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Set<String> shipped = ConcurrentHashMap.newKeySet();

    private static RaftQueue<String> orders(RaftNode node) {
        return node.queue("orders", PayloadCodec.string());
    }

    @Test
    void everyOrderIsShipped(TestCluster cluster) throws Exception {
        try (RaftQueue<String> orders = orders(cluster.node(1))) {
            orders.subscribe(4, order -> shipped.add(order.payload()));
            orders(cluster.node(2)).send("A-1");
            cluster.awaitHandled(TIMEOUT);
        }
        assertThat(shipped).containsExactly("A-1");
    }

    @Test
    void orderIsShippedAfterLeaderFailover(TestCluster cluster) throws Exception {
        int leader = cluster.leader();
        try (RaftQueue<String> orders = orders(cluster.node(leader % 3 + 1))) {
            orders(cluster.node(leader)).send("A-2");
            cluster.kill(leader);
            orders.subscribe(4, order -> shipped.add(order.payload()));
            cluster.awaitHandled(TIMEOUT);
        } finally {
            cluster.restart(leader);
        }
        assertThat(shipped).containsExactly("A-2");
    }
}
