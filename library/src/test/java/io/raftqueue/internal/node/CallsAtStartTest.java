package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Deliveries;
import io.raftqueue.MessageState;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.testing.TestCluster;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests calls that are submitted before the cluster has formed, or has recovered from a restart. */
class CallsAtStartTest extends ClusterTestBase<ClusterFixture> {
    @Test
    @Tag("gate")
    void aPlainSendStaysBehindAKeyedOneWhenTheClusterFormsLate() throws InterruptedException {
        cluster = new ClusterFixture(directory, 3);
        cluster.start(1);
        RaftQueue<String> queue = cluster.queue(1).withTimeout(TIMEOUT);
        var keyed = queue.sendAsync("first", SendOptions.none().key("A-1"));
        var plain = queue.sendAsync("second");
        // Longer than a command may block others for a member of unknown version.
        await().during(Duration.ofMillis(3_500)).until(() -> !keyed.isDone() && !plain.isDone());

        cluster.start(2);
        cluster.start(3);

        assertThat(List.of(keyed.join(), plain.join())).containsExactly(1L, 2L);
        assertThat(List.of(queue.take(), queue.take())).containsExactly("first", "second");
    }

    /** A node that has just started does not know the format level of its cluster, and must not take it for an old one. */
    @Test
    @Tag("slow")
    void aPipelinedLeaseThatWaitsForTheReplayIsARun() throws Exception {
        try (TestCluster restarted = TestCluster.start(3)) {
            restarted.node(1).queue("q", PayloadCodec.string()).sendAll(Collections.nCopies(10, "m"));
            restarted.kill(3);
            restarted.kill(2);
            restarted.kill(1);
            RaftQueue<String> queue =
                    restarted.restart(1).queue("q", PayloadCodec.string()).withTimeout(TIMEOUT);

            CompletableFuture<Deliveries<String>> run = queue.pipelined().leaseAsync(10, TIMEOUT, TIMEOUT);
            restarted.restart(2);

            assertThat(run.get().all()).hasSize(10);
            run.get().all().get(0).release();
            assertThat(queue.inspect(Set.of(MessageState.LEASED), 0, 10)).isEmpty();
        }
    }
}
