package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** An idempotency key must not make a send less safe than it is without one. */
class KeyedSendOnceTest extends BehindProxy {
    @Test
    void aMessageIsStoredOnceInAQueueThatKeepsNoKeys() {
        queue.configure(settings -> settings.deduplicationWindow(Duration.ZERO));
        proxy(with(":batch"), BehindProxy::loses);

        Typed sent = typed("send", name, "7", "--key=k");

        assertThat(stored()).as(sent.toString()).isEqualTo(List.of("7"));
    }

    @Test
    void linesAreStoredOnceInAQueueThatKeepsNoKeys() {
        queue.configure(settings -> settings.deduplicationWindow(Duration.ZERO));
        proxy(with(":batch"), BehindProxy::loses);

        Typed sent = piped(numbers(3), "send", name, "--key=k");

        assertThat(stored()).as(sent.toString()).isEqualTo(numbers(3));
    }
}
