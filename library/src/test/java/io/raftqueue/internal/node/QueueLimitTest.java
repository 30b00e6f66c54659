package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.QueueFullException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The limit on the number of queues. */
@Tag("slow")
class QueueLimitTest {
    @Test
    void rejectionStatesTheLimitWhateverTheCallerKnowsOfTheQueues() {
        try (var fixture = new SingleNodeFixture(AccessMode.CLIENT)) {
            IntStream.range(0, 10_000)
                    .mapToObj(i ->
                            fixture.node.queue("q" + i, PayloadCodec.string()).sendAsync("a"))
                    .toList()
                    .forEach(CompletableFuture::join);

            assertThatThrownBy(() -> fixture.queue().send("a"))
                    .isInstanceOf(QueueFullException.class)
                    .hasMessageContaining("the maximum is 10000 queues");
        }
    }
}
