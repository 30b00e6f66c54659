package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A node responds with 400 to a body that was truncated in transit. That says nothing about its content or an earlier
 * attempt.
 */
class TruncatedRetryTest extends ProxiedNodeFixture {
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
}
