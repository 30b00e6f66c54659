package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.server.client.messages.QueueClient;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The remedy for a full queue covers both limits. */
class QueueFullRemedyTest extends ProxiedNodeFixture {
    @Test
    void remedyMentionsMaxBytes() throws InterruptedException {
        queue.configure(settings -> settings.maxBytes(3));
        try (QueueClient client = connect(Duration.ofSeconds(30))) {
            assertThatThrownBy(() -> client.send(name, List.of(outgoing("12345"))))
                    .isInstanceOf(CommandFailure.class)
                    .hasMessageEndingWith("maxMessages or maxBytes");
        }
    }
}
