package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("deterministic")
class JobOptionsTest {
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
