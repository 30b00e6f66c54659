package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Sends a batch within the size limit whose transfer takes longer than the election timeout. */
@Tag("strict") // needs an idle machine; LoadSimulationTest covers this in simulated time
class LargeBatchOnSlowNetworkTest extends ClusterTestBase<ClusterFixture> {
    private static final long BYTES_PER_SECOND = Long.getLong("mbit", 50) * 125_000;
    private static final int MESSAGES = 15;

    private static String term(RaftNode node) {
        return node.status().stats().get("term");
    }

    @Test
    void isStoredWithoutAnElection() throws Exception {
        cluster =
                new ClusterFixture(directory, 3).withBandwidth(BYTES_PER_SECOND).startAll();
        List<RaftNode> nodes = cluster.nodes();
        RaftNode leader = cluster.node(cluster.awaitLeader());
        List<RaftNode> followers =
                nodes.stream().filter(node -> !node.id().equals(leader.id())).toList();
        String term = term(leader); // a follower may not have heard of the first election yet
        // Through the leader, then through a follower, which must forward the batch first.
        for (RaftNode node : List.of(leader, followers.get(0))) {
            RaftQueue<byte[]> queue = node.queue("q", PayloadCodec.bytes()).withTimeout(TIMEOUT);
            CompletableFuture<List<Long>> batch = queue.sendAllAsync(Collections.nCopies(MESSAGES, new byte[1 << 20]));
            RaftQueue<byte[]> beside = followers.get(1).queue("small", PayloadCodec.bytes());
            while (!batch.isDone()) {
                beside.withTimeout(Duration.ofSeconds(20)).send(new byte[100]);
            }
            assertThat(batch.join()).hasSize(MESSAGES);
        }
        assertThat(nodes).allSatisfy(node -> assertThat(term(node)).isEqualTo(term));
    }
}
