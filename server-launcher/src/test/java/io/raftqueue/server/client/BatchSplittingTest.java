package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Tests a queue that is limited to ten messages and is drained before each request. */
class BatchSplittingTest extends ProxiedNodeFixture {
    private final List<String> received = new CopyOnWriteArrayList<>();

    private String drainAndForward(String request) throws IOException {
        for (String next = queue.poll(); next != null; next = queue.poll()) {
            received.add(next);
        }
        return forward(request);
    }

    /**
     * The fifth attempt with all twenty messages fails the command, which would otherwise retry for 30 s or 11 minutes.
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
}
