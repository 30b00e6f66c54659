package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Validation of send, worker and settlement options, rate limits and backoffs. */
@Tag("deterministic")
class DeliveryOptionsTest {
    @Test
    void groupedMessageCannotBeDelayed() {
        SendOptions grouped = SendOptions.none().group("customer-42");

        assertThatThrownBy(() -> grouped.delay(Duration.ofSeconds(1)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("cannot be delayed");
        assertThat(grouped.delay(Duration.ZERO).group()).isEqualTo("customer-42");
    }

    @Test
    void optionsAccumulate() {
        SendOptions all = SendOptions.none()
                .key("order-17")
                .group("customer-42")
                .header("source", "shop")
                .timeToLive(Duration.ofHours(1));

        assertThat(all.key()).isEqualTo("order-17");
        assertThat(all.group()).isEqualTo("customer-42");
        assertThat(all.headers()).containsEntry("source", "shop");
        assertThat(all.timeToLive()).isEqualTo(Duration.ofHours(1));
    }

    @Test
    void errorIsTruncatedWithoutSplittingSurrogatePairs() {
        assertThat(Settlement.nack("x".repeat(2_000)).error()).isEqualTo("x".repeat(1_024));
        assertThat(Settlement.reject("x".repeat(1_023) + "😀").error()).isEqualTo("x".repeat(1_023));
    }

    @Test
    void delayAndTtlAreLimitedTo366Days() {
        Duration max = Duration.ofDays(366);

        assertThat(SendOptions.none().delay(max).delay()).isEqualTo(max);
        assertThatThrownBy(() -> SendOptions.none().delay(max.plusMillis(1)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> SendOptions.none().timeToLive(Duration.ofMillis(-1)))
                .isInstanceOf(IllegalArgumentException.class);
    }

    static Stream<Arguments> invalidDurations() {
        Duration long400 = Duration.ofDays(400);
        Duration forever = ChronoUnit.FOREVER.getDuration();
        QueueSettings settings = QueueSettings.DEFAULTS;
        return Stream.of(
                invalid("lease is 400d: it must be 1s to 12h", () -> settings.lease(long400)),
                invalid("retryDelay is -1ms: it must be 0ms to 366d", () -> settings.retryDelay(Duration.ofMillis(-1))),
                invalid("maxRetryDelay is 400d: it must be 0ms to 366d", () -> settings.maxRetryDelay(long400)),
                invalid("delay is 400d: it must be 0ms to 366d", () -> settings.delay(long400)),
                invalid(
                        "timeToLive is 106751991167300d",
                        () -> settings.timeToLive(forever.truncatedTo(ChronoUnit.DAYS))),
                invalid(
                        "deduplicationWindow is 169h: it must be 0ms to 7d",
                        () -> settings.deduplicationWindow(Duration.ofHours(169))),
                invalid(
                        "timeToLive is 9223372036854775807s: it must be",
                        () -> SendOptions.none().timeToLive(forever)),
                invalid("delay is 400d", () -> Settlement.nack(long400, null)),
                invalid("lease is 400d", () -> Settlement.extend(long400)),
                invalid(
                        "maxRun is 0ms and drain is 20s",
                        () -> WorkerOptions.of(1).maxRun(Duration.ZERO)),
                invalid(
                        "timeout is 400d: it must be positive and at most 365d",
                        () -> SetterChecks.duration("timeout", long400)));
    }

    private static Arguments invalid(String message, ThrowingCallable call) {
        return Arguments.of(message, call);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("invalidDurations")
    void invalidDurationIsReportedInReadableUnits(String message, ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOf(IllegalArgumentException.class).hasMessageStartingWith(message);
    }

    @Test
    void workerOptionsKeepEachOther() {
        WorkerOptions options = WorkerOptions.of(2)
                .prefetch(5)
                .virtualThreads(true)
                .interruptAtMaxRun(true)
                .maxRun(Duration.ofMinutes(1))
                .drain(Duration.ZERO)
                .executor(Runnable::run)
                .onFailure(failure -> {});
        assertThat(options.prefetch()).isEqualTo(5);
        assertThat(options.virtualThreads()).isTrue();
        assertThat(options.interruptAtMaxRun()).isTrue();
        assertThatThrownBy(() -> options.prefetch(-2)).hasMessageStartingWith("prefetch is -2: it must be 0 to 10000");
    }

    /** Happens when a worker forwards a message with all its headers. */
    @Test
    void reservedGroupHeaderErrorNamesTheRemedy() {
        assertThatThrownBy(() -> SendOptions.none().header(":group", "customer-42"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("omit it, and set a group with group(message.group())");
    }

    @ParameterizedTest
    @CsvSource({
        "10/s,10/s",
        "' 100 / m ',100/m",
        "5/10s,5/10s",
        "3/60s,3/m",
        "1/1ms,1/ms",
        "1000000/d,1000000/d",
        "2/15m,2/15m"
    })
    void rateLimitIsReadAndWritten(String text, String written) {
        assertThat(RateLimit.parse(text)).hasToString(written).isEqualTo(RateLimit.parse(written));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "10", "0/s", "-1/s", "1.5/s", "1000001/s", "99999999999/s", "1/0s", "1/2d", "1/week"})
    void invalidRateLimitIsRefusedByName(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RateLimit.parse(text))
                .withMessageContaining("rateLimit");
    }

    @Test
    void exponentialBackoffDoublesUpToItsLimit() {
        Backoff backoff = Backoff.exponential(Duration.ofSeconds(1), Duration.ofSeconds(5));

        assertThat(IntStream.of(1, 2, 3, 4, 1_000_000)
                        .mapToObj(count -> backoff.delay(count, new IllegalStateException())
                                .toSeconds()))
                .containsExactly(1L, 2L, 4L, 5L, 5L);
    }

    @Test
    void stepsRepeatTheLast() {
        Backoff backoff = Backoff.steps(Duration.ZERO, Duration.ofSeconds(9));

        assertThat(IntStream.of(1, 2, 3)
                        .mapToObj(count -> backoff.delay(count, new IllegalStateException())
                                .toSeconds()))
                .containsExactly(0L, 9L, 9L);
        assertThatIllegalArgumentException().isThrownBy(Backoff::steps);
        assertThatIllegalArgumentException().isThrownBy(() -> Backoff.fixed(Duration.ofSeconds(-1)));
    }
}
