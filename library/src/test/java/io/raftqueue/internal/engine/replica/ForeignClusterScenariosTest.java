package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MembershipException.Reason;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.internal.node.ClusterTestBase;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When two clusters come into contact, neither may damage the other's data. */
class ForeignClusterScenariosTest extends ClusterTestBase<ClusterFixture> {
    private static void assertKeepsServing(RaftNode node, RaftQueue<String> queue) {
        await().during(Duration.ofMillis(2_500)) // members of the other cluster make contact every second
                .until(() -> !node.status().failed());
        assertThat(queue.poll()).isEqualTo("kept");
    }

    /** Both clusters have a node01, as in the manual's walkthrough. */
    @Test
    @Tag("slow")
    void mistypedJoinChangesNeitherCluster() throws Exception {
        try (var local = new ClusterFixture(directory.resolve("ours"), 1);
                var foreign = ClusterFixture.started(directory.resolve("theirs"), 3)) {
            RaftNode node = local.bootstrap();
            local.queue(1).send("kept");
            MembershipAssertions.assertRejected(
                    Reason.CONFLICT,
                    "belongs to cluster",
                    () -> node.join("node02", foreign.raftAddress(2), TIMEOUT).join());
            assertKeepsServing(node, local.queue(1));
        }
    }

    /** The old cluster's members do not know that node01's address has been reassigned. */
    @Test
    @Tag("slow")
    void revivedOldClusterDoesNotHarmCurrentOne() throws Exception {
        cluster = ClusterFixture.started(directory.resolve("past"), 3);
        cluster.stopAll();
        try (RaftNode node = outsider("node01", directory.resolve("now"), cluster.raftAddress(1))
                .bootstrap()
                .start()) {
            RaftQueue<String> queue = node.queue("orders", PayloadCodec.string());
            queue.send("kept");
            cluster.start(2);
            cluster.start(3);
            await().until(() -> cluster.awaitLeader() > 1);
            assertKeepsServing(node, queue);
        }
    }
}
