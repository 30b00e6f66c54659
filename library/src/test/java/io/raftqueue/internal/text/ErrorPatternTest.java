package io.raftqueue.internal.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftqueue.Settlement;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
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

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cannot bill\nCaused by: java.lang.NumberFormatException: For input string: \"INPUT\"",
                "java.time.format.DateTimeParseException: Text 'INPUT' could not be parsed at index 0",
                "JsonParseException: Unrecognized token 'INPUT': was expecting (JSON String, Number)",
                "Cannot deserialize value of type `int` from String \"INPUT\": not a valid `int` value",
                "ValueError: invalid literal for int() with base 10: 'INPUT'",
                "ValueError: could not convert string to float: 'INPUT'",
                "ValueError: time data 'INPUT' does not match format '%Y'",
                "SyntaxError: Unexpected token 'x', \"INPUT\"... is not valid JSON"
            })
    void theInputThatAParserQuotesDoesNotSplitItsError(String format) {
        assertThat(Stream.of("ten", "n/a", "", "it's \"free\"", "long ".repeat(60))
                        .map(input -> ErrorPattern.of(format.replace("INPUT", input)))
                        .distinct())
                .hasSize(1);
    }

    /** HotSpot omits these messages once the code that throws is compiled, which happens during a long incident. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            NullPointerException           | Cannot invoke "String.length()" because "name" is null
            ArithmeticException            | / by zero
            ArrayIndexOutOfBoundsException | Index 7 out of bounds for length 2
            ArrayStoreException            | java.lang.Integer
            ClassCastException             | class Order cannot be cast to class Bill (in module of loader 'app')
            """)
    void anExceptionWhoseMessageTheJvmOmittedIsTheFamilyOfThoseWithIt(String type, String message) {
        for (String format : List.of("CAUSE", "cannot bill 7\nCaused by: CAUSE", "Wrapper: CAUSE\nCaused by: CAUSE")) {
            ErrorPattern omitted = ErrorPattern.of(format.replace("CAUSE", "java.lang." + type));
            ErrorPattern whole = ErrorPattern.of(format.replace("CAUSE", "java.lang." + type + ": " + message));

            assertThat(whole).isNotEqualTo(omitted);
            assertThat(whole.family()).isEqualTo(omitted);
        }
    }

    @Test
    void aWrapperThatCopiesTheMessageOfTheJvmHasTheSameFamily() {
        Throwable whole = nullDereference();
        Throwable omitted = new NullPointerException();

        for (String format : List.of("cannot bill: %s", "cannot bill (%s), order 7", "%s, for order 7")) {
            assertThat(wrapped(format.formatted(whole.getMessage()), whole).family())
                    .isEqualTo(wrapped(format.formatted(omitted.getMessage()), omitted));
        }
        assertThat(wrapped(whole.getMessage(), whole).family()).isEqualTo(wrapped(omitted.getMessage(), omitted));
    }

    @ParameterizedTest
    @ValueSource(strings = {"customer is required", "Cannot bill without a customer"})
    void aMessageOfTheApplicationStaysInTheFamily(String message) {
        ErrorPattern pattern = ErrorPattern.of("java.lang.NullPointerException: " + message);

        assertThat(pattern.family()).isEqualTo(pattern);
    }

    private static Throwable nullDereference() {
        String[] names = new String[1];
        return catchThrowable(() -> assertThat(names[0].length()).isZero());
    }

    private static ErrorPattern wrapped(String message, Throwable cause) {
        return ErrorPattern.of(ErrorText.of(new IllegalStateException(message, cause)));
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

    /** Errors as their runtimes print them, with places for the frames and the root cause. */
    static Stream<String> stackTraces() {
        String python = """
                Traceback (most recent call last):
                FRAMES
                CAUSE

                The above exception was the direct cause of the following exception:

                Traceback (most recent call last):
                FRAMES
                RuntimeError: cannot ship
                """;
        String node = """
                Error: cannot ship
                FRAMES {
                  [cause]: CAUSE
                FRAMES {
                    errno: -111
                  }
                }
                """;
        return Stream.of(
                "java.lang.IllegalStateException: cannot ship\nFRAMES\nCaused by: a.Wrapper\nFRAMES\nCaused by: CAUSE\nFRAMES",
                "cannot ship\nFRAMES\nCaused by: CAUSE\nsee the manual\nFRAMES\n\t... 3 more",
                "INFO starting\n".repeat(200) + "CAUSE\nFRAMES\n" + "INFO stopping\n".repeat(200),
                "cannot ship " + "this order ".repeat(200) + "\nCaused by: CAUSE",
                "System.Exception: cannot ship\n ---> CAUSE\nFRAMES",
                python,
                "exit status 1: " + python,
                "INFO starting\n" + python,
                "  + Exception Group Traceback (most recent call last):\n  | ExceptionGroup: unhandled errors\n"
                        + "  +-+---- 1 ----\n    | Traceback (most recent call last):\nFRAMES\n    | CAUSE\n    +----",
                node,
                "exit status 1: /app/ship.js:5\nthrow failure;\n^\n\n" + node + "\nNode.js v20.19.0");
    }

    @ParameterizedTest
    @MethodSource("stackTraces")
    void eachRootCauseIsOneGroupHoweverLongItsStackTrace(String trace) {
        for (String cause : new String[] {"ConnectError: refused", "FormatError: not a number"}) {
            assertThat(IntStream.of(1, 5, 17, 40, 300)
                            .mapToObj(frames -> trace.replace("CAUSE", cause)
                                    .replace(
                                            "FRAMES",
                                            "    at a.B.c(B:1)\n".repeat(frames).stripTrailing()))
                            .map(error -> Settlement.nack(error).error())
                            .peek(stored -> assertThat(stored).hasSizeLessThanOrEqualTo(1_024))
                            .map(stored -> ErrorPattern.of(stored).text())
                            .distinct())
                    .singleElement()
                    .asString()
                    .contains(cause)
                    .doesNotContain("Traceback", "ship.js", "}");
        }
    }
}
