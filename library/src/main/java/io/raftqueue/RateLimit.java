package io.raftqueue;

import io.raftqueue.internal.base.text.TimeText;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How fast a queue delivers, over all consumers. Every lease and take of a message counts, including redeliveries.
 * Deliveries are spread evenly: in any time {@code t} there are at most {@code 1 + rate × (t + 0.2 s)}. So 10/s allows a
 * burst of 3, and 600/m is the same limit.
 *
 * @param messages the deliveries per period, 1 to 1,000,000
 * @param period whole milliseconds, from 1 ms to 1 day
 * @since 0.3.0
 */
public record RateLimit(int messages, Duration period) {
    private static final int MAX_MESSAGES = 1_000_000;
    private static final Pattern TEXT = Pattern.compile("\\s*([0-9]{1,9})\\s*/\\s*([0-9]*)([a-z]+)\\s*");

    /**
     * @throws IllegalArgumentException if a value is out of range
     */
    public RateLimit {
        SetterChecks.between("the number of messages of rateLimit", 1, messages, MAX_MESSAGES);
        TimeText.checked("the period of rateLimit", period, Duration.ofMillis(1), Duration.ofDays(1));
        if (period.toNanos() % 1_000_000 != 0) {
            throw new IllegalArgumentException("the period of rateLimit must be whole milliseconds, not " + period);
        }
    }

    /** Returns a limit of this many deliveries per second. */
    public static RateLimit perSecond(int messages) {
        return new RateLimit(messages, Duration.ofSeconds(1));
    }

    /**
     * Parses a limit such as {@code 10/s}, {@code 100/m} or {@code 5/10s}. The units are ms, s, m, h and d.
     *
     * @throws IllegalArgumentException if the text is malformed or out of range
     */
    public static RateLimit parse(String text) {
        Matcher parts = TEXT.matcher(text);
        Duration period = parts.matches()
                ? TimeText.parse((parts.group(2).isEmpty() ? "1" : parts.group(2)) + parts.group(3))
                : null;
        if (period == null) {
            throw new IllegalArgumentException("rateLimit cannot be \"" + text.substring(0, Math.min(60, text.length()))
                    + "\": it must be a number of messages per time, such as 10/s, 100/m or 5/10s");
        }
        return new RateLimit(Integer.parseInt(parts.group(1)), period);
    }

    /** Returns the form that {@link #parse} reads. */
    @Override
    public String toString() {
        return messages + "/" + TimeText.of(period).replaceFirst("^1(?=[a-z])", "");
    }
}
