package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Tests a queue that is limited to ten messages and is drained before each request. */
class NarrowQueueTest extends BehindProxy {
    private final List<String> received = new CopyOnWriteArrayList<>();

    private String receivesAndPasses(String request) throws IOException {
        for (String next = queue.poll(); next != null; next = queue.poll()) {
            received.add(next);
        }
        return pass(request);
    }

    /**
     * The fifth attempt with all twenty messages fails the command, which would otherwise retry for 30 s or 11 minutes.
     */
    private void narrow() {
        queue.configure(settings -> settings.maxMessages(10));
        Trouble passes = this::receivesAndPasses;
        proxy(with("1000000").and(with("1000019")), passes, passes, passes, passes, request -> page(404, "enough"));
        for (int i = 0; i < 40; i++) {
            proxy(with(":batch"), passes);
        }
    }

    @Test
    void sendWithAKeyHalvesAlsoAfterALostAnswer() {
        proxy(with(":batch"), BehindProxy::loses);
        narrow();

        Typed sent = piped(numbers(20), "send", name, "--key=k");

        received.addAll(stored());
        assertThat(received).as(sent.toString()).isEqualTo(numbers(20));
    }

    @Test
    void importGoesThroughIt() {
        narrow();

        Typed imported = piped(numbers(20), "import", "--to=" + name);

        received.addAll(stored());
        assertThat(received).as(imported.toString()).isEqualTo(numbers(20));
    }
}
