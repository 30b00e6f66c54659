package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Deliveries;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A client that has had no response yet does not know the format level, and must not take it for an old one. */
class FirstPipelinedLeaseTest {
    @Test
    void aLeaseBehindTheFirstSendIsARun() throws Exception {
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http = Loopback.serve(node);
                RaftQueueClient client = RaftQueueClient.builder()
                        .to(http.address())
                        .timeout(Duration.ofMinutes(1))
                        .open()) {
            RaftQueue<String> queue = client.queue("q", PayloadCodec.string());
            RaftQueue<String> pipelined = queue.pipelined();

            var sent = queue.sendAllAsync(
                    List.of("a", "b", "c"), each -> SendOptions.none().group("g"));
            Deliveries<String> run = pipelined.leaseAsync(3, Duration.ZERO).get();

            assertThat(run.all()).hasSameSizeAs(sent.get());
        }
    }
}
