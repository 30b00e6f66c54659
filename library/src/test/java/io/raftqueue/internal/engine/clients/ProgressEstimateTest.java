package io.raftqueue.internal.engine.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.spi.InternalNode;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ProgressEstimateTest {
    @Test
    void theMemoryThatIsReservedForALeaseIncludesTheProgressOfItsMessages() throws InterruptedException {
        try (RaftNode node = RaftNode.temporary()) {
            RaftQueue<String> jobs = node.queue("jobs", PayloadCodec.string());
            jobs.sendAll(Collections.nCopies(10, "x"));
            assertThat(estimate(node, 10)).isLessThan(1_000);

            for (Delivery<String> job : jobs.lease(10, Duration.ofSeconds(30))) {
                job.progress("p".repeat(3_000));
                job.release();
            }
            // The estimate uses the published stats, which may lag behind the result of the last release.
            await().until(() -> node.queueStats("jobs").depth() == 10);

            assertThat(estimate(node, 10)).isBetween(30_000L, 42_000L);
            assertThat(estimate(node, 1)).isBetween(3_000L, 4_200L);
        }
    }

    private static long estimate(RaftNode node, int messages) {
        var lease = new DeliveryCommand.Lease("jobs", messages, 1 << 20, 0, 7);
        return InternalNode.of(node)
                .clientService()
                .estimateBytes(new ClientRequest.Apply(new CommandBatch(new UUID(0, 2), 0, 1, List.of(lease)), 0, 0));
    }
}
