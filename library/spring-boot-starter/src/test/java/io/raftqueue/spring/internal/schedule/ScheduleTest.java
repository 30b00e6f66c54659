package io.raftqueue.spring.internal.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which ticks a job has, and which of them are sent, in controlled time. */
class ScheduleTest {
    private static final Instant NOON = Instant.parse("2030-01-10T12:00:00Z");
    private static final List<Schedule> EVERY_TWO_SECONDS = List.of(new Schedule("*/2 * * * * *", "UTC"));
    private static final List<Schedule> DAILY = List.of(new Schedule("@daily", "UTC"));

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            a skipped time runs after the gap | 0 30 2 * * *    | Europe/Berlin       | 2030-03-30T02:30+01:00 2030-03-31T03:00+02:00 2030-04-01T02:30+02:00
            skipped times run once together   | 0 0,30 2,3 * * * | Europe/Berlin      | 2030-03-30T03:30+01:00 2030-03-31T03:00+02:00 2030-03-31T03:30+02:00
            a repeated time runs once         | 0 30 2 * * *    | Europe/Berlin       | 2030-10-26T02:30+02:00 2030-10-27T02:30+02:00 2030-10-28T02:30+01:00
            an interval goes on in spring     | 0 */30 * * * *  | Europe/Berlin       | 2030-03-31T01:30+01:00 2030-03-31T03:00+02:00 2030-03-31T03:30+02:00
            an interval goes on in autumn     | 0 */30 * * * *  | Europe/Berlin       | 2030-10-27T02:30+02:00 2030-10-27T02:00+01:00 2030-10-27T02:30+01:00
            so does a macro                   | @hourly         | America/New_York    | 2030-11-03T01:00-04:00 2030-11-03T01:00-05:00 2030-11-03T02:00-05:00
            a day without midnight            | @daily          | America/Havana      | 2019-03-09T00:00-05:00 2019-03-10T01:00-04:00 2019-03-11T00:00-04:00
            a change by half an hour          | 0 15 2 * * *    | Australia/Lord_Howe | 2019-10-05T02:15+10:30 2019-10-06T02:30+11:00 2019-10-07T02:15+11:00
            a first weekday after a weekend   | 0 0 0 1W * *    | UTC                 | 2027-04-01T00:00Z 2027-05-03T00:00Z 2027-06-01T00:00Z
            more than a year apart            | 0 0 0 29 2 *    | UTC                 | 2028-02-29T00:00Z 2032-02-29T00:00Z 2036-02-29T00:00Z
            """)
    void ticksFollowEachOther(String name, String cron, String zone, String times) {
        Schedule schedule = Schedule.parse(new Schedule(cron, zone).toString());
        List<Instant> ticks = Stream.of(times.split(" ", -1))
                .map(time -> OffsetDateTime.parse(time).toInstant())
                .toList();
        for (int i = 1; i < ticks.size(); i++) {
            Instant tick = ticks.get(i);
            for (Instant time = ticks.get(i - 1); time.isBefore(tick); ) {
                assertThat(schedule.next(time)).as("after %s", time).isEqualTo(tick);
                time = time.plusSeconds(
                        Math.max(600, Duration.between(time, tick).toSeconds() / 20));
            }
            assertThat(schedule.next(tick.minusNanos(1))).isEqualTo(tick);
        }
    }

    /** The timer asks every few seconds, so it would miss a tick that only some starting points find. */
    @ParameterizedTest
    @ValueSource(strings = {"1W * *", "15W * *", "31W * *", "LW * *", "L-3 * *", "* * 5L", "* * MON#1", "* * FRI#5"})
    void theNextTickDoesNotDependOnTheStart(String days) {
        var schedule = new Schedule("0 0 6 " + days, "UTC");
        Instant expected = NOON;
        for (Instant time = NOON;
                time.isBefore(NOON.plus(Duration.ofDays(220)));
                time = time.plus(Duration.ofDays(1))) {
            expected = expected.isAfter(time) ? expected : schedule.next(expected);
            assertThat(schedule.next(time)).as("after %s", time).isEqualTo(expected);
        }
    }

    /** 1 May 2027 is a Saturday. */
    @Test
    void theFirstWeekdayIsFoundFromEveryHourBeforeIt() {
        var schedule = new Schedule("0 0 6 1W * *", "Europe/Berlin");
        Instant tick = Instant.parse("2027-05-03T04:00:00Z");
        for (int hours = 1; hours < 100; hours++) {
            assertThat(schedule.next(tick.minus(Duration.ofHours(hours)))).isEqualTo(tick);
        }
    }

    @Test
    void aStepSendsWhatIsDueAndWaitsForTheNextTick() {
        Instant now = NOON.plusMillis(2_300);
        assertThat(TimerStep.of(EVERY_TWO_SECONDS, NOON, now))
                .isEqualTo(new TimerStep(List.of(NOON.plusSeconds(2)), false, now, Duration.ofMillis(1_700)));
        assertThat(TimerStep.of(DAILY, NOON, now)).isEqualTo(new TimerStep(List.of(), false, now, TimerStep.MAX_DELAY));
    }

    @Test
    void theTicksOfTheLastMinuteAreMadeUp() {
        TimerStep brief = TimerStep.of(EVERY_TWO_SECONDS, NOON, NOON.plusSeconds(60));
        assertThat(brief.ticks()).hasSize(30).startsWith(NOON.plusSeconds(2));
        assertThat(brief.skipped()).isFalse();

        Instant later = NOON.plus(Duration.ofDays(400));
        TimerStep lasting = TimerStep.of(EVERY_TWO_SECONDS, NOON, later);
        assertThat(lasting.ticks()).hasSize(30).endsWith(later);
        assertThat(lasting.skipped()).isTrue();
    }

    @Test
    void ofOlderTicksTheLatestIsMadeUp() {
        TimerStep oneNight = TimerStep.of(DAILY, NOON, NOON.plus(Duration.ofDays(1)));
        assertThat(oneNight.ticks()).containsExactly(Instant.parse("2030-01-11T00:00:00Z"));
        assertThat(oneNight.skipped()).isFalse();

        TimerStep years =
                TimerStep.of(List.of(new Schedule("* * 9 * * *", "UTC")), NOON, Instant.parse("2035-06-01T12:00:00Z"));
        assertThat(years.ticks()).containsExactly(Instant.parse("2035-06-01T09:59:59Z"));
        assertThat(years.skipped()).isTrue();
    }

    @Test
    void clocksThatDifferNeitherRepeatNorSkipATick() {
        var random = new Random(1);
        List<Instant> sent = new ArrayList<>();
        Instant cursor = NOON;
        for (Instant real = NOON; sent.size() < 1_000; ) {
            TimerStep step = TimerStep.of(EVERY_TWO_SECONDS, cursor, real.plusMillis(random.nextInt(-20_000, 20_000)));
            sent.addAll(step.ticks());
            cursor = step.cursor();
            real = real.plus(step.delay());
        }
        assertThat(sent)
                .isEqualTo(Stream.iterate(NOON.plusSeconds(2), tick -> tick.plusSeconds(2))
                        .limit(sent.size())
                        .toList());
    }
}
