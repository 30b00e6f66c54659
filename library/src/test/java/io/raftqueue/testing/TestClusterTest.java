package io.raftqueue.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jgroups.raft.RaftHandle;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the test kit, and behaviour that needs a whole cluster. */
class TestClusterTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static RaftQueue<String> orders(RaftNode node) {
        return node.queue("orders", PayloadCodec.string());
    }

    @Test
    @Tag("gate")
    void messagesAreHandledAfterTheLeaderIsKilled() throws Exception {
        try (TestCluster cluster = TestCluster.start(3)) {
            int leader = cluster.leader();
            int other = leader % 3 + 1;
            Set<String> handled = ConcurrentHashMap.newKeySet();
            RaftQueue<String> orders = orders(cluster.node(other));
            orders.send("a");
            cluster.node(1).awaitReady(TIMEOUT); // awaitHandled reads from this node, which may have joined last
            assertThatThrownBy(() -> cluster.awaitHandled(Duration.ofMillis(20)))
                    .isInstanceOf(AssertionError.class)
                    .hasMessage("not handled after 20ms: queue orders has 1 ready, 0 leased, 0 delayed, 0 dead");
            orders.subscribe(2, delivery -> handled.add(delivery.payload()));
            cluster.kill(leader);
            assertThatThrownBy(() -> cluster.node(leader))
                    .hasMessage("node " + leader + " of 3 is not running: restart(" + leader + ") starts it");
            orders.sendAll(List.of("b", "c"));
            RaftNode restarted = cluster.restart(leader);
            orders(restarted).send("d");
            cluster.awaitHandled(TIMEOUT);
            assertThat(handled).containsExactlyInAnyOrder("a", "b", "c", "d");

            RaftHandle handle = restarted.unwrap(RaftHandle.class);
            await().untilAsserted(() -> assertThat(handle.currentTerm())
                    .isEqualTo(restarted.status().term()));
            assertThatThrownBy(() -> restarted.unwrap(String.class))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("org.jgroups.raft.RaftHandle");
        }
    }
}
