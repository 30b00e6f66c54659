package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/**
 * An import outpaces the workers of a bounded queue. It must not fill the idempotency key table, which the whole
 * cluster shares.
 */
class ImportKeysTest extends ProxiedNodeFixture {
    @Test
    void brieflyFullQueueDoesNotCauseKeyPerMessage() {
        queue.configure(settings -> settings.maxMessages(1_500));
        injectFaults(containing("1001999"), request -> {
            String full = forward(request);
            queue.purge();
            return full;
        });

        CommandRun imported = runWithStdin(numbers(2_000), "import", "--to=" + name);

        assertThat(stored().size()).as(imported.toString()).isEqualTo(1_000);
        assertThat(queue.browse(1_000).stream().filter(m -> m.key() != null).count())
                .as("messages with a key")
                .isEqualTo(1);
    }
}
