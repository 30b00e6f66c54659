package io.raftqueue.internal.http.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which errors count as the same. */
@Tag("deterministic")
class ErrorPatternTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            no customer 4711 for order A-17                     | no customer # for order #
            job 3f2b8c1e-9d4a-4b6f-8e2a-abcdefabcdef timed out  | job # timed out
            cannot reach 10.0.0.7:5432 after 1.5s               | cannot reach #:# after #
            mailbox ann.lee@example.com is full                 | mailbox # is full
            HTTP 503 for /orders/17                             | HTTP 503 for /orders/#
            exit status 2: line 9                               | exit status 2: line #
            com.aws.S3Exception: denied                         | com.aws.S3Exception: denied
            no order 404, query returned 17 rows                | no order #, query returned # rows
            KeyError: 'email'                                   | KeyError: 'email'
            """)
    void numbersAndIdsAreMasked(String error, String pattern) {
        assertThat(ErrorPattern.of(error).text()).isEqualTo(pattern);
    }

    /** Otherwise, deleting the messages that can never succeed also deletes those that only need a retry. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "curl: (22) The requested URL returned error: %d",
                "unexpected HTTP/1.1 %d",
                "unexpected HTTP/2 %d",
                "ApiError(status_code=%d)",
                "{\"statusCode\":%d}",
                "billing responded with %d",
                "billing returned %d"
            })
    void httpStatusesTellErrorsApart(String format) {
        assertThat(ErrorPattern.of(format.replace("%d", "404")))
                .isNotEqualTo(ErrorPattern.of(format.replace("%d", "503")));
    }

    @Test
    void stackTracesAreReducedToTheErrorAndItsRootCause() {
        assertThat(ErrorPattern.of("java.lang.RuntimeException: order 7\n\tat a.B.c(B.java:1)\n"
                                + "Caused by: java.io.IOException: reset\n\tat d.E.f(E.java:2)\n\t... 3 more\n")
                        .text())
                .isEqualTo("java.lang.RuntimeException: order # … Caused by: java.io.IOException: reset");
        assertThat(ErrorPattern.of("Traceback (most recent call last):\r\n  File \"a.py\", line 3\r\nValueError: 12")
                        .text())
                .isEqualTo("ValueError: #");
    }

    @Test
    void theLengthOfAnIdDoesNotSplitLongErrors() {
        assertThat(IntStream.range(1, 60)
                        .mapToObj(digits -> "order " + "7".repeat(digits) + " is wrong".repeat(40)
                                + "\n\tat a.B.c(B.java:1)".repeat(29) + "\nCaused by: something" + " long".repeat(30))
                        .map(error -> ErrorPattern.of(error.substring(0, 1_024)))
                        .distinct())
                .hasSize(1);
    }

    @Test
    void blankErrorsHaveAPattern() {
        assertThat(ErrorPattern.of(" \n").id()).matches(ErrorPattern.ID);
    }
}
