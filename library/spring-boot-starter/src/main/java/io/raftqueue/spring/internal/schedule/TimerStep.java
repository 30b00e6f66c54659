package io.raftqueue.spring.internal.schedule;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * What the holder of a job's timer does, as a function of the time. The cursor only moves forward, and a step covers the
 * ticks between the old cursor and the new one, so no tick is sent twice, whatever the clocks and the schedules are.
 *
 * @param ticks the ticks to send, in order
 * @param skipped whether older ticks were left out
 * @param cursor the time up to which all ticks are dealt with
 * @param delay the time until the next step
 */
public record TimerStep(List<Instant> ticks, boolean skipped, Instant cursor, Duration delay) {
    /** Ticks that are at most this late are all sent. With one for each second, they fit into one acknowledgement. */
    public static final Duration CATCH_UP = Duration.ofMinutes(1);

    /** Short, so that a changed schedule or a corrected clock takes effect soon. */
    static final Duration MAX_DELAY = Duration.ofSeconds(10);

    /** @param schedules at least one; a tick that several have counts once */
    static TimerStep of(Collection<Schedule> schedules, Instant cursor, Instant now) {
        Instant recent = latest(cursor, now.minus(CATCH_UP));
        List<Instant> ticks = between(schedules, recent, now);
        Instant first = next(schedules, cursor);
        if (ticks.isEmpty() && !first.isAfter(now)) {
            ticks = List.of(lastTick(schedules, first, now));
        }
        Instant advanced = latest(cursor, now);
        Duration untilNext = Duration.between(now, next(schedules, advanced));
        return new TimerStep(
                ticks,
                !ticks.isEmpty() && ticks.get(0).isAfter(first),
                advanced,
                untilNext.compareTo(MAX_DELAY) < 0 ? untilNext : MAX_DELAY);
    }

    /** Leaves the other ticks to the next step, which is due at once. */
    TimerStep firstTickOnly() {
        return new TimerStep(ticks.subList(0, 1), skipped, ticks.get(0), Duration.ZERO);
    }

    private static List<Instant> between(Collection<Schedule> schedules, Instant after, Instant upTo) {
        List<Instant> ticks = new ArrayList<>();
        for (Instant tick = next(schedules, after); !tick.isAfter(upTo); tick = next(schedules, tick)) {
            ticks.add(tick);
        }
        return ticks;
    }

    /** Bisects, because an outage may span millions of ticks. */
    private static Instant lastTick(Collection<Schedule> schedules, Instant first, Instant upTo) {
        Instant tick = first;
        Instant limit = upTo;
        while (!next(schedules, tick).isAfter(limit)) {
            Instant middle = tick.plus(Duration.between(tick, limit).dividedBy(2));
            Instant later = next(schedules, middle);
            if (later.isAfter(limit)) {
                limit = middle;
            } else {
                tick = later;
            }
        }
        return tick;
    }

    private static Instant next(Collection<Schedule> schedules, Instant after) {
        return schedules.stream()
                .map(schedule -> schedule.next(after))
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    private static Instant latest(Instant one, Instant other) {
        return one.isAfter(other) ? one : other;
    }
}
