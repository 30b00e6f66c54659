package io.raftqueue.internal.engine.replica;

import static java.util.concurrent.TimeUnit.DAYS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("deterministic")
class VerificationScheduleTest {
    private static final long START = -12_345;

    private final VerificationSchedule schedule = new VerificationSchedule(START);

    private void assertDueAt(long nanos) {
        assertThat(schedule.isDue(START + nanos - 1)).isFalse();
        assertThat(schedule.isDue(START + nanos)).isTrue();
    }

    @Test
    void aHundredMegabytesTakeTwentyFiveSecondsFromTheStart() {
        assertDueAt(0);
        schedule.onStep(100_000_000, START);
        assertDueAt(SECONDS.toNanos(25));
    }

    @ParameterizedTest
    @CsvSource({"1,11", "40,80", "8640000,9244800"})
    void thePauseAfterAPassGrowsWithTheUptimeToAWeek(long endedSecond, long nextSecond) {
        schedule.onStep(0, START + SECONDS.toNanos(endedSecond));
        schedule.onPassComplete(START + SECONDS.toNanos(endedSecond));
        assertDueAt(SECONDS.toNanos(nextSecond));
        assertThat(nextSecond - endedSecond).isLessThanOrEqualTo(DAYS.toSeconds(7));
    }
}
