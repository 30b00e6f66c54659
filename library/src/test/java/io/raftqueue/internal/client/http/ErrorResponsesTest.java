package io.raftqueue.internal.client.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("deterministic")
class ErrorResponsesTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "3 | 3000",
                "99999999999999999999 | 2147483647000",
                "Wed, 21 Oct 2015 07:28:05 GMT | 5000",
                "Wed, 21 Oct 2015 07:27:00 GMT | 0",
                "-1 | 0",
                "soon | 0",
                "'' | 0"
            })
    void retryAfterIsSecondsOrDate(String header, long millis) {
        assertThat(ErrorResponses.retryAfterMillis(header, Instant.parse("2015-10-21T07:28:00Z")))
                .isEqualTo(millis);
    }

    @Test
    void redirectShowsLocationWithoutQuery() {
        assertThat(ErrorResponses.redirect(301, "https://queue.example/client?state=secret"))
                .startsWith("HTTP 301 redirects to https://queue.example/client, ")
                .doesNotContain("secret");
        assertThat(ErrorResponses.redirect(302, null)).contains("without a Location");
    }
}
