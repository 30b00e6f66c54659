package io.raftqueue.spring.internal.schedule;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.util.stream.IntStream;
import org.springframework.scheduling.support.CronExpression;

/**
 * The ticks of a cron expression in a time zone. An expression that covers all hours follows real time when the clocks
 * change. Any other names times of day, and each of these occurs once, even if the clocks skip or repeat it.
 */
public final class Schedule {
    private final CronExpression cron;
    private final ZoneId zone;
    private final boolean hasRelativeDays;
    private final boolean coversAllHours;

    /**
     * Parses a cron expression and a time zone.
     *
     * @throws IllegalArgumentException if the expression or the zone is invalid
     */
    public Schedule(String expression, String zone) {
        try {
            this.cron = CronExpression.parse(expression);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("cron cannot be \"" + expression + "\": " + e.getMessage(), e);
        }
        try {
            this.zone = ZoneId.of(zone, ZoneId.SHORT_IDS);
        } catch (DateTimeException e) {
            throw new IllegalArgumentException("zone cannot be \"" + zone + "\": use an ID such as Europe/Berlin", e);
        }
        this.hasRelativeDays = expression.chars().anyMatch(symbol -> "LW#".indexOf(symbol) >= 0);
        LocalDateTime sample = nextLocal(LocalDateTime.of(2000, 1, 1, 0, 0));
        this.coversAllHours = IntStream.range(0, 24)
                .mapToObj(sample::withHour)
                .allMatch(time -> time.equals(nextLocal(time.minusSeconds(1))));
    }

    /** The inverse of {@link #toString()}. */
    public static Schedule parse(String text) {
        int space = text.lastIndexOf(' ');
        return new Schedule(text.substring(0, Math.max(0, space)), text.substring(space + 1));
    }

    /** Returns the first tick after this time. */
    public Instant next(Instant after) {
        return coversAllHours ? nextInRealTime(after) : nextTimeOfDay(after);
    }

    private Instant nextInRealTime(Instant after) {
        Instant from = after.plusNanos(1);
        while (true) {
            ZoneOffset offset = zone.getRules().getOffset(from);
            Instant tick = nextLocal(LocalDateTime.ofInstant(from.minusNanos(1), offset))
                    .toInstant(offset);
            ZoneOffsetTransition change = zone.getRules().nextTransition(from);
            if (change == null || tick.isBefore(change.getInstant())) {
                return tick;
            }
            from = change.getInstant();
        }
    }

    private Instant nextTimeOfDay(Instant after) {
        LocalDateTime time = LocalDateTime.ofInstant(after, zone);
        while (true) {
            time = nextLocal(time);
            ZoneOffsetTransition change = zone.getRules().getTransition(time);
            Instant tick = change != null && change.isGap()
                    ? change.getInstant()
                    : time.atZone(zone).toInstant(); // the first occurrence of a repeated time
            if (tick.isAfter(after)) {
                return tick;
            }
        }
    }

    private LocalDateTime nextLocal(LocalDateTime after) {
        LocalDateTime next = cron.next(after.withNano(0));
        if (next == null) {
            throw new IllegalArgumentException("cron cannot be \"" + cron + "\": it matches no date");
        }
        if (hasRelativeDays) {
            // Spring finds "1W" from a Saturday or on the Monday, but skips it from the Sunday between. So try each
            // day.
            for (LocalDate day = after.toLocalDate().plusDays(1);
                    day.isBefore(next.toLocalDate());
                    day = day.plusDays(1)) {
                LocalDateTime found = cron.next(day.atStartOfDay().minusNanos(1));
                next = found != null && found.isBefore(next) ? found : next;
            }
        }
        return next;
    }

    @Override
    public String toString() {
        return cron + " " + zone;
    }
}
