package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Deliveries;
import io.raftqueue.MessageState;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.testing.TestCluster;
import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A node that has just started does not know the format level of its cluster, and must not take it for an old one. */
@Tag("slow")
@Timeout(180)
class RunsAfterRestartTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @Test
    void aPipelinedLeaseThatWaitsForTheReplayIsARun() throws Exception {
        try (TestCluster cluster = TestCluster.start(3)) {
            cluster.node(1).queue("q", PayloadCodec.string()).sendAll(Collections.nCopies(10, "m"));
            cluster.kill(3);
            cluster.kill(2);
            cluster.kill(1);
            RaftQueue<String> queue =
                    cluster.restart(1).queue("q", PayloadCodec.string()).withTimeout(PATIENCE);

            CompletableFuture<Deliveries<String>> run = queue.pipelined().leaseAsync(10, PATIENCE, PATIENCE);
            cluster.restart(2);

            assertThat(run.get().all()).hasSize(10);
            run.get().all().get(0).release();
            assertThat(queue.inspect(Set.of(MessageState.LEASED), 0, 10)).isEmpty();
        }
    }
}
