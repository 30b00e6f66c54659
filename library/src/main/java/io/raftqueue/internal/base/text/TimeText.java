package io.raftqueue.internal.base.text;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses and formats durations as a number and a unit, such as {@code 500ms}, {@code 30s}, {@code 5m}, {@code 1h} or
 * {@code 2d}.
 */
public final class TimeText {
    private static final Pattern TIME = Pattern.compile("([0-9]{1,11})(ms|s|m|h|d)");

    private TimeText() {}

    /** Parses a duration, or returns null if it is malformed. Zero needs no unit. */
    public static @Nullable Duration parse(String text) {
        if (text.equals("0")) {
            return Duration.ZERO;
        }
        Matcher time = TIME.matcher(text);
        if (!time.matches()) {
            return null;
        }
        long number = Long.parseLong(time.group(1));
        return switch (time.group(2)) {
            case "ms" -> Duration.ofMillis(number);
            case "s" -> Duration.ofSeconds(number);
            case "m" -> Duration.ofMinutes(number);
            case "h" -> Duration.ofHours(number);
            default -> Duration.ofDays(number);
        };
    }

    /** Returns the time if it is in this range, and throws an IllegalArgumentException otherwise. */
    public static Duration checked(String label, Duration time, Duration min, Duration max) {
        if (time.compareTo(min) < 0 || time.compareTo(max) > 0) {
            throw new IllegalArgumentException(
                    label + " is " + of(time) + ": it must be " + of(min) + " to " + of(max));
        }
        return time;
    }

    /** Formats a measured time, rounded to whole seconds from one second up. */
    public static String rounded(long millis) {
        return of(millis < 1_000 ? millis : (millis + 500) / 1_000 * 1_000);
    }

    public static String of(long millis) {
        return of(Duration.ofMillis(millis));
    }

    /** Formats a duration in the largest unit that needs no fraction, down to milliseconds. */
    public static String of(Duration time) {
        long seconds = time.getSeconds();
        boolean fitsInt = seconds == (int) seconds; // milliseconds are irrelevant in larger values
        if (time.isZero() || (fitsInt && time.getNano() > 0)) {
            return time.toMillis() + "ms";
        }
        long[] units = {86_400, 3_600, 60, 1};
        String[] names = {"d", "h", "m", "s"};
        int unit = 0;
        while (seconds % units[unit] != 0) {
            unit++;
        }
        return seconds / units[unit] + names[unit];
    }
}
