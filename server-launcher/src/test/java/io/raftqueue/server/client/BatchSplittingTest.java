package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.server.client.messages.QueueClient;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Tests how lines are grouped into batches, and how a batch that does not fit is split. */
class BatchSplittingTest extends ProxiedNodeFixture {
    private final List<String> received = new CopyOnWriteArrayList<>();

    private String drainAndForward(String request) throws IOException {
        for (String next = queue.poll(); next != null; next = queue.poll()) {
            received.add(next);
        }
        return forward(request);
    }

    /**
     * Limits the queue to ten messages, and drains it before each request. The fifth attempt with all twenty messages
     * fails the command, which would otherwise retry for 30 s or 11 minutes.
     */
    private void limitQueue() {
        queue.configure(settings -> settings.maxMessages(10));
        Fault drain = this::drainAndForward;
        injectFaults(
                containing("1000000").and(containing("1000019")),
                drain,
                drain,
                drain,
                drain,
                ProxiedNodeFixture::forbid);
        for (int i = 0; i < 40; i++) {
            injectFaults(sending(), drain);
        }
    }

    @Test
    void keyedSendSplitsBatchAfterLostResponse() {
        injectFaults(sending(), ProxiedNodeFixture::dropResponse);
        limitQueue();

        CommandRun sent = runWithStdin(numbers(20), "send", name, "--key=k");

        received.addAll(stored());
        assertThat(received).as(sent.toString()).isEqualTo(numbers(20));
    }

    @Test
    void importSplitsBatch() {
        limitQueue();

        CommandRun imported = runWithStdin(numbers(20), "import", "--to=" + name);

        received.addAll(stored());
        assertThat(received).as(imported.toString()).isEqualTo(numbers(20));
    }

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

    /** The remedy for a full queue covers both limits. */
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
