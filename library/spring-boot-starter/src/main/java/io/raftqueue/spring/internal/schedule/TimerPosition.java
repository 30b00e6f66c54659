package io.raftqueue.spring.internal.schedule;

import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Which ticks of a job are dealt with: those up to the cursor, except the ones that were skipped. A clock that jumps
 * ahead looks like an outage, and takes the cursor with it. An instance whose clock is far behind the cursor therefore
 * works through the skipped time that it is in, so the job goes on, and still no tick is sent twice.
 */
record TimerPosition(Instant cursor, List<Gap> gaps) {
    /** Limits the stored gaps, since each outage adds one. The longest are kept, because they would stop the job the longest. */
    private static final int MAX_GAPS = 8;

    /** A time without sent ticks, from {@code after} exclusive to {@code upTo} inclusive. */
    record Gap(Instant after, Instant upTo) {
        Duration length() {
            return Duration.between(after, upTo);
        }
    }

    static TimerPosition startingAt(Instant now) {
        return new TimerPosition(now, List.of());
    }

    /**
     * The inverse of {@link #toString()}.
     *
     * @throws DateTimeParseException if the text is something else
     */
    static TimerPosition parse(String text) {
        String[] words = text.split(" ", -1);
        List<Gap> gaps = new ArrayList<>();
        for (int i = 1; i < words.length; i++) {
            String[] ends = words[i].split("/", 2);
            gaps.add(new Gap(Instant.parse(ends[0]), Instant.parse(ends[ends.length - 1])));
        }
        return new TimerPosition(Instant.parse(words[0]), gaps);
    }

    boolean isFarAheadOf(Instant now) {
        return cursor.isAfter(now.plus(TimerStep.CATCH_UP));
    }

    /** Returns the gap that an instance works through at this time, or null if it works from the cursor. */
    @Nullable
    Gap gapAt(Instant now) {
        if (!isFarAheadOf(now)) {
            return null;
        }
        return gaps.stream()
                .filter(gap -> gap.after.isBefore(now) && gap.upTo.isAfter(now.minus(TimerStep.CATCH_UP)))
                .min(Comparator.comparing(Gap::after))
                .orElse(null);
    }

    /** Returns the time after which the step at {@code now} looks for ticks. */
    Instant startAt(Instant now) {
        Gap gap = gapAt(now);
        return gap == null ? cursor : gap.after;
    }

    TimerStep step(Collection<Schedule> schedules, Instant now) {
        Gap gap = gapAt(now);
        return TimerStep.of(schedules, startAt(now), gap == null || now.isBefore(gap.upTo) ? now : gap.upTo);
    }

    /** Returns the position after the {@link #step} at {@code now}, or after its first part. */
    TimerPosition after(TimerStep step, Instant now) {
        List<Gap> remaining = new ArrayList<>(gaps);
        if (step.skipped()) {
            remaining.add(new Gap(startAt(now), step.ticks().get(0).minusNanos(1)));
        }
        Gap gap = gapAt(now);
        if (gap != null) {
            remaining.remove(gap);
            if (step.cursor().isBefore(gap.upTo)) {
                remaining.add(new Gap(step.cursor(), gap.upTo));
            }
        }
        return new TimerPosition(
                gap == null ? step.cursor() : cursor,
                remaining.stream()
                        .sorted(Comparator.comparing(Gap::length).reversed())
                        .limit(MAX_GAPS)
                        .toList());
    }

    @Override
    public String toString() {
        return cursor
                + gaps.stream().map(gap -> " " + gap.after + "/" + gap.upTo).collect(Collectors.joining());
    }
}
