package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * A proxy retries a request on a node that is low on disk space. The documented rule is to retry with the same sequence
 * number.
 */
class RejectionAfterProxyRetryTest extends ProxiedNodeFixture {
    private static String storageFull(String request) {
        return proxyResponse(
                507, "{\"type\":\"urn:raftqueue:not-applied:storage-full\",\"detail\":\"the disk is nearly full\"}");
    }

    private static String retryOnFullNode(String request) throws IOException {
        forward(request);
        return storageFull(request);
    }

    @Test
    void importKeepsSequenceNumber() {
        queue.configure(settings -> settings.deduplicationWindow(Duration.ZERO));
        injectFaults(containing("1000001"), RejectionAfterProxyRetryTest::retryOnFullNode);

        CommandRun imported = runWithStdin(numbers(3), "import", "--to=" + name);

        assertThat(stored()).as(imported.toString()).isEqualTo(numbers(3));
    }

    @Test
    void sendDoesNotReportStoredLinesAsUnsent() {
        injectFaults(containing("1000001"), RejectionAfterProxyRetryTest::retryOnFullNode);

        CommandRun sent = runWithStdin(numbers(3), "send", name);

        assertThat(stored()).isEqualTo(numbers(3));
        assertThat(sent.err()).doesNotContain("nothing was sent");
    }

    @Test
    void firstImportDoesNotCountItsMessagesAsKnown() {
        injectFaults(
                containing("1000001"), ProxiedNodeFixture::dropResponse, RejectionAfterProxyRetryTest::storageFull);

        CommandRun imported = runWithStdin(numbers(40), "import", "--to=" + name);

        assertThat(imported.out()).contains("\"stored\":40,\"known\":0");
    }
}
