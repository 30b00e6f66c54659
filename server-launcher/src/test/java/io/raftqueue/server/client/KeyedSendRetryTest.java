package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** An idempotency key must not make a send less safe than it is without one. */
class KeyedSendRetryTest extends ProxiedNodeFixture {
    @Test
    void messageIsStoredOnceWithoutDeduplicationWindow() {
        queue.configure(settings -> settings.deduplicationWindow(Duration.ZERO));
        injectFaults(sending(), ProxiedNodeFixture::dropResponse);

        CommandRun sent = run("send", name, "7", "--key=k");

        assertThat(stored()).as(sent.toString()).isEqualTo(List.of("7"));
    }

    @Test
    void linesAreStoredOnceWithoutDeduplicationWindow() {
        queue.configure(settings -> settings.deduplicationWindow(Duration.ZERO));
        injectFaults(sending(), ProxiedNodeFixture::dropResponse);

        CommandRun sent = runWithStdin(numbers(3), "send", name, "--key=k");

        assertThat(stored()).as(sent.toString()).isEqualTo(numbers(3));
    }
}
