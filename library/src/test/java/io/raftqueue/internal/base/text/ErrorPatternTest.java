package io.raftqueue.internal.base.text;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Settlement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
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

    /** Exceptions whose messages HotSpot omits once the code that throws is compiled, as during a long incident. */
    static Stream<Throwable> thrownByTheJvm() {
        String[] names = new String[1];
        Object[] objects = names;
        int[][] rows = new int[1][];
        Map<String, ConcurrentSkipListMap<String, String>> nested = new ConcurrentSkipListMap<>();
        Object map = nested;
        return Stream.<ThrowingCallable>of(
                        () -> assertThat(names[0].length()).isZero(),
                        () -> assertThat(nested.get("a").descendingKeySet()).isEmpty(),
                        () -> assertThat(rows[0][0]).isZero(),
                        () -> assertThat(rows[0].length).isZero(),
                        () -> assertThat(1 / nested.size()).isZero(),
                        () -> assertThat(names[nested.size() - 1]).isNull(),
                        () -> objects[0] = 1,
                        () -> objects[0] = UnaryOperator.identity(),
                        () -> objects[0] = new OrderV2(),
                        () -> assertThat((ErrorPattern) map).isNull())
                .map(Assertions::catchThrowable);
    }

    /** Its name is masked like a number. */
    private static final class OrderV2 {}

    @ParameterizedTest
    @MethodSource("thrownByTheJvm")
    void anExceptionWhoseMessageTheJvmOmittedIsTheFamilyOfThoseWithIt(Throwable whole) throws Exception {
        Throwable omitted = whole.getClass().getConstructor().newInstance();
        List<UnaryOperator<Throwable>> wrappers = List.of(
                cause -> cause,
                RuntimeException::new,
                cause -> new IllegalStateException("java.lang.IntegerParser failed for order 7", cause),
                cause -> new IllegalStateException(cause.getMessage(), cause),
                cause -> new IllegalStateException("cannot bill the customer: " + cause.getMessage(), cause),
                cause -> new IllegalStateException("cannot bill (" + cause.getMessage() + "), order 7", cause),
                cause -> new IllegalStateException(cause.getMessage() + ", for order 7", cause),
                cause -> new IllegalStateException("cannot bill (" + cause + "), order 7", cause));

        for (UnaryOperator<Throwable> wrapper : wrappers) {
            ErrorPattern withMessage = ErrorPattern.of(ErrorText.of(wrapper.apply(whole)));
            ErrorPattern without = ErrorPattern.of(ErrorText.of(wrapper.apply(omitted)));

            assertThat(withMessage).isNotEqualTo(without);
            assertThat(withMessage.family()).isEqualTo(without);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 200})
    void aMessageOfTheJvmThatWasCutOnStoringIsStillRecognized(int packages) {
        String name = "a.".repeat(packages) + "Order";
        var whole = new ClassCastException(
                "class Order cannot be cast to class Bill (" + name + " and " + name + " are in unnamed module)");
        Function<Throwable, ErrorPattern> stored = cause -> ErrorPattern.of(
                ErrorText.shorten(ErrorText.of(new ExecutionException(new CompletionException(cause)))));

        assertThat(stored.apply(whole).family()).isEqualTo(stored.apply(new ClassCastException()));
    }

    /** The order of a host's addresses varies. */
    @Test
    void aRefusedConnectionOfNodeJsIsOneGroup() {
        String error = "AggregateError [ECONNREFUSED]: \n    at connect (node:net:1:1) {\n  [errors]: [\n"
                + "    Error: connect ECONNREFUSED %s\n        at a (b:1:1),\n".repeat(2) + "  ]\n}";

        assertThat(ErrorPattern.of(error.formatted("::1:80", "127.0.0.1:80")))
                .isEqualTo(ErrorPattern.of(error.formatted("127.0.0.1:80", "::1:80")));
    }

    @Test
    void textAfterAMessageOfTheJvmTellsFamiliesApart() {
        String failure = "lookup failed: java.lang.ArithmeticException";

        assertThat(Stream.of("", ": / by zero; fallback: HTTP 503", ": / by zero; fallback: no such customer")
                        .map(rest -> ErrorPattern.of(failure + rest).family()))
                .doesNotHaveDuplicates();
    }

    /** A page of groups names one family for each, and a redrive selects by it. */
    @Test
    void errorsOfDifferentFamiliesHaveDifferentIdsAlthoughTheirTextsAreCutAlike() {
        String start = "java.lang.NullPointerException: Cannot invoke \"" + "a.".repeat(200) + "b()\"";
        ErrorPattern retry = ErrorPattern.of(start + "; will retry");
        ErrorPattern giveUp = ErrorPattern.of(start + "; giving up");

        assertThat(retry.text()).isEqualTo(giveUp.text());
        assertThat(retry.family()).isNotEqualTo(giveUp.family());
        assertThat(retry.id()).isNotEqualTo(giveUp.id());
    }

    @ParameterizedTest
    @ValueSource(strings = {"customer is required", "Cannot bill without a customer"})
    void aMessageOfTheApplicationStaysInTheFamily(String message) {
        ErrorPattern pattern = ErrorPattern.of("java.lang.NullPointerException: " + message);

        assertThat(pattern.family()).isEqualTo(pattern);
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
        String any = "[AggregateError: All promises were rejected] {\n  [errors]: [\n";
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
                any + "    CAUSE\nFRAMES\n  ]\n}",
                any + "    CAUSE\nFRAMES {\n      RequestId: 'x'\n    },\n    Declined: no mirror\nFRAMES\n  ]\n}",
                "Error: cannot ship\nFRAMES {\n  [cause]: " + any + "      PaymentDeclined: CAUSE\nFRAMES\n  ]\n}",
                "AggregateError: no commit\nFRAMES {\n  [cause]: CAUSE\nFRAMES\n  [errors]: [\n    Error: no rollback\nFRAMES",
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
