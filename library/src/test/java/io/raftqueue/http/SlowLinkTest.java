package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.http.server.Limits;
import io.raftqueue.simulation.FaultProxy;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node's timeouts spare a body that takes longer than they do, but keeps moving. */
@Tag("slow")
class SlowLinkTest {
    /** Outlasts a pause of the process. The message needs 12 s in each direction. */
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    private static final int BYTES = 12 << 20;

    @Test
    void largeMessageCrossesSlowLinkInBothDirections(@TempDir Path directory) throws InterruptedException {
        try (RaftNode node = RaftNode.builder()
                        .id("node01")
                        .directory(directory)
                        .maxMessageBytes(BYTES)
                        .standalone()
                        .start();
                HttpAdapter http = HttpAdapter.builder(node)
                        .address("localhost:0")
                        .tuned(l -> new Limits(
                                l.bodyBytes(), l.bodyMemory(), l.requests(), l.connections(), TIMEOUT, TIMEOUT))
                        .start();
                var link = new FaultProxy(http.address()).bandwidth(1 << 20);
                RaftQueueClient client = RaftQueueClient.builder()
                        .to(link.address())
                        .maxMessageBytes(BYTES)
                        .timeout(Duration.ofMinutes(2))
                        .open()) {
            RaftQueue<byte[]> queue = client.queue("large", PayloadCodec.bytes());
            queue.send(new byte[BYTES]);
            assertThat(queue.poll().length).isEqualTo(BYTES);
        }
    }
}
