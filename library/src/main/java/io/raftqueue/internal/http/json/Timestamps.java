package io.raftqueue.internal.http.json;

import io.raftqueue.internal.http.Uri;
import java.time.Instant;
import java.time.YearMonth;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * RFC 3339 timestamps, formatted like Go: with the original offset ({@code Z} for zero), and up to nine fractional
 * digits without trailing zeros. Nonexistent dates and times are rejected.
 */
public final class Timestamps {
    private static final Pattern RFC_3339 = Pattern.compile("([0-9]{4})-([0-9]{2})-([0-9]{2})"
            + "T([0-9]{2}):([0-9]{2}):([0-9]{2})(?:\\.([0-9]+))?(?:Z|([+-])([0-9]{2}):([0-9]{2}))");
    private static final int MAX_FRACTION_DIGITS = 9;

    private Timestamps() {}

    /**
     * Returns the timestamp in its stored form.
     *
     * @throws IllegalArgumentException if it is invalid; the message gives the reason
     */
    static String normalized(String text) {
        Matcher m = RFC_3339.matcher(text);
        if (!m.matches()) {
            throw new IllegalArgumentException("it is not RFC 3339, such as 2022-05-15T17:19:09Z");
        }
        int month = number(m, 2);
        check("month", month, 1, 12);
        check("day", number(m, 3), 1, YearMonth.of(number(m, 1), month).lengthOfMonth());
        check("hour", number(m, 4), 0, 23);
        check("minute", number(m, 5), 0, 59);
        check("second", number(m, 6), 0, 59);
        String zone = "Z";
        if (m.group(8) != null) {
            check("hour of its offset", number(m, 9), 0, 23);
            check("minute of its offset", number(m, 10), 0, 59);
            if (number(m, 9) != 0 || number(m, 10) != 0) {
                zone = text.substring(m.start(8));
            }
        }
        return text.substring(0, m.end(6)) + fraction(m.group(7)) + zone;
    }

    /**
     * Parses a timestamp that a person wrote. It may have lower case letters, a space before the time, and a space for
     * the plus sign of its offset, which is what an unescaped plus sign in a URL means.
     *
     * @throws IllegalArgumentException if it is invalid; the message names it and gives the reason
     */
    public static Instant parse(String name, String text) {
        String strict =
                text.toUpperCase(Locale.ROOT).replaceFirst("^(.{10}) ", "$1T").replaceFirst(" (?=.{5}$)", "+");
        Matcher m;
        try {
            m = RFC_3339.matcher(normalized(strict));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(name + " is " + Uri.abbreviate(text) + ": " + e.getMessage(), e);
        }
        if (!m.matches()) {
            throw new IllegalStateException("a normalized timestamp is not RFC 3339: " + text);
        }
        // ZoneOffset ends at 18 hours, and RFC 3339 does not.
        long offset =
                m.group(8) == null ? 0 : (m.group(8).equals("-") ? -60L : 60L) * (60L * number(m, 9) + number(m, 10));
        String local = m.group().substring(0, Math.max(m.end(6), m.end(7)));
        return Instant.parse(local + "Z").minusSeconds(offset);
    }

    private static String fraction(@org.jspecify.annotations.Nullable String digits) {
        if (digits == null) {
            return "";
        }
        int end = Math.min(digits.length(), MAX_FRACTION_DIGITS);
        while (end > 0 && digits.charAt(end - 1) == '0') {
            end--;
        }
        return end == 0 ? "" : "." + digits.substring(0, end);
    }

    private static int number(Matcher m, int group) {
        return Integer.parseInt(m.group(group));
    }

    private static void check(String field, int value, int min, int max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException("its " + field + " is " + value + ", not " + min + " to " + max);
        }
    }
}
