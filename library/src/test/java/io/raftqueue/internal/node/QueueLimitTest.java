package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.QueueFullException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import org.junit.jupiter.api.Test;

/** The limit on the number of queues. */
class QueueLimitTest {
    @Test
    void rejectionStatesTheLimitWhateverTheCallerKnowsOfTheQueues() {
        try (var fixture = new SingleNodeFixture(AccessMode.CLIENT)) {
            for (int i = 0; i < 1_000; i++) {
                fixture.node.queue("q" + i, PayloadCodec.string()).send("a");
            }

            assertThatThrownBy(() -> fixture.queue().send("a"))
                    .isInstanceOf(QueueFullException.class)
                    .hasMessageContaining("there are 1000 queues");
        }
    }
}
