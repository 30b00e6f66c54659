package io.raftqueue.server.client.messages;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.server.client.ClientCredentials;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.ProxiedNodeFixture;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The remedy for a full queue covers both limits. */
class QueueFullRemedyTest extends ProxiedNodeFixture {
    @Test
    void remedyMentionsMaxBytes() {
        queue.configure(settings -> settings.maxBytes(3));
        var sender = new BatchSender(new ClusterClient(List.of(address()), ClientCredentials.NONE), name);
        byte[] message = "{\"payload\":12345}".getBytes(StandardCharsets.UTF_8);

        assertThatThrownBy(() -> sender.send(List.of(message)))
                .isInstanceOf(CommandFailure.class)
                .hasMessageEndingWith("maxMessages or maxBytes");
    }
}
