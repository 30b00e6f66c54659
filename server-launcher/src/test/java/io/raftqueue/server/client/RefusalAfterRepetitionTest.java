package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * A proxy retries a request on a node that is low on disk space. The documented rule is to retry with the same sequence
 * number.
 */
class RefusalAfterRepetitionTest extends BehindProxy {
    private static String storageFull(String request) {
        return page(
                507, "{\"type\":\"urn:raftqueue:not-applied:storage-full\",\"detail\":\"the disk is nearly full\"}");
    }

    private static String repeats(String request) throws IOException {
        pass(request);
        return storageFull(request);
    }

    @Test
    void importKeepsItsNumber() {
        queue.configure(settings -> settings.deduplicationWindow(Duration.ZERO));
        proxy(with("1000001"), RefusalAfterRepetitionTest::repeats);

        Typed imported = piped(numbers(3), "import", "--to=" + name);

        assertThat(stored()).as(imported.toString()).isEqualTo(numbers(3));
    }

    @Test
    void sendDoesNotDenyWhatIsStored() {
        proxy(with("1000001"), RefusalAfterRepetitionTest::repeats);

        Typed sent = piped(numbers(3), "send", name);

        assertThat(stored()).isEqualTo(numbers(3));
        assertThat(sent.err()).doesNotContain("nothing was sent");
    }

    @Test
    void aFirstImportDoesNotCountItsOwnMessagesAsKnown() {
        proxy(with("1000001"), BehindProxy::loses, RefusalAfterRepetitionTest::storageFull);

        Typed imported = piped(numbers(40), "import", "--to=" + name);

        assertThat(imported.out()).contains("\"stored\":40,\"known\":0");
    }
}
