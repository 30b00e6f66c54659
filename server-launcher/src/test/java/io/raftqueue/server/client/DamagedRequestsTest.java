package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests proxies that truncate or repeat requests and responses. */
class DamagedRequestsTest extends ProxiedNodeFixture {
    private static final Set<Integer> RETRY_WITH_SAME_NUMBER = Set.of(408, 429, 500, 502, 503, 504, 507);

    /**
     * A node responds with 400 to a body that was truncated in transit. That says nothing about its content or an earlier
     * attempt.
     */
    @Test
    void sendDoesNotReportStoredLinesAsUnsent() {
        injectFaults(containing("1000000"), ProxiedNodeFixture::dropResponse, ProxiedNodeFixture::truncateRequest);

        CommandRun sent = runWithStdin(numbers(3), "send", name);

        assertThat(stored()).isEqualTo(numbers(3));
        assertThat(sent.err()).doesNotContain("were not sent", "nothing was sent");
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 40})
    void importStoresNoDuplicates(int count) {
        injectFaults(containing("1000000"), ProxiedNodeFixture::dropResponse, ProxiedNodeFixture::truncateRequest);

        CommandRun imported = runWithStdin(numbers(count), "import", "--to=" + name);

        assertThat(stored().size()).as(imported.toString()).isEqualTo(count);
    }

    private String inNewSession() {
        return "POST /queues/" + name + "/messages HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
                + "Raftqueue-Session: " + UUID.randomUUID() + "\r\nRaftqueue-Request: 1\r\n"
                + "Content-Length: 5\r\n\r\nhello";
    }

    /** Tests a client that follows the documented rules for retrying numbered requests. */
    @Test
    void storesOnceWhenRetryIsTruncated() throws IOException {
        String request = inNewSession();
        dropResponse(request);

        String response = truncateRequest(request);
        forward(response.isEmpty() || RETRY_WITH_SAME_NUMBER.contains(status(response)) ? request : inNewSession());

        assertThat(stored()).as(response.lines().findFirst().orElse("")).containsExactly("hello");
    }

    private static String storageFull(String request) {
        return proxyResponse(
                507, "{\"type\":\"urn:raftqueue:not-applied:storage-full\",\"detail\":\"the disk is nearly full\"}");
    }

    private static String retryOnFullNode(String request) throws IOException {
        forward(request);
        return storageFull(request);
    }

    @Test
    void sendDoesNotReportLinesAsUnsentThatAFullNodeRejectsLater() {
        injectFaults(containing("1000001"), DamagedRequestsTest::retryOnFullNode);

        CommandRun sent = runWithStdin(numbers(3), "send", name);

        assertThat(stored()).isEqualTo(numbers(3));
        assertThat(sent.err()).doesNotContain("nothing was sent");
    }

    @Test
    void firstImportDoesNotCountItsMessagesAsKnown() {
        injectFaults(containing("1000001"), ProxiedNodeFixture::dropResponse, DamagedRequestsTest::storageFull);

        CommandRun imported = runWithStdin(numbers(40), "import", "--to=" + name);

        assertThat(imported.out()).contains("\"stored\":40,\"known\":0");
    }

    /** An idempotency key must not make a send less safe than it is without one. */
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
