package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The advice to raise maxMessages is given only where that is the limit. */
class AdviceForBytesTest extends BehindProxy {
    @Test
    void notForAQueueThatLimitsOnlyBytes() {
        queue.configure(settings -> settings.maxBytes(3));
        var sender = new BatchSender(new ClusterClient(List.of(address()), Login.NONE), name);
        byte[] message = "{\"payload\":12345}".getBytes(StandardCharsets.UTF_8);

        assertThatThrownBy(() -> sender.send(List.of(message)))
                .isInstanceOf(CommandFailure.class)
                .hasMessageNotContaining("maxMessages=N");
    }
}
