package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.server.client.terminal.CommandFailure;
import org.junit.jupiter.api.Test;

/** Tests how lines are grouped into batches. */
class SendLinesTest extends ProxiedNodeFixture {
    @Test
    void headersCountTowardsBatchSize() {
        injectFaults(sending(), ProxiedNodeFixture::forbid);
        CommandRun sent = runWithStdin(numbers(1_000), "send", name, "--header=h=" + "x".repeat(20_000));
        assertThat(sent.err()).startsWith("lines 1 to 419 were not sent");
    }

    @Test
    void negativeSkipIsUsageError() {
        assertThat(runWithStdin(numbers(1), "send", name, "--skip=-3").code()).isEqualTo(CommandFailure.USAGE);
        assertThat(stored()).isEmpty();
    }
}
