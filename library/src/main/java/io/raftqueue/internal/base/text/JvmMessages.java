package io.raftqueue.internal.base.text;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The exception messages that HotSpot generates, and omits once compiled code has thrown them often. */
final class JvmMessages {
    private static final String PACKAGE = "java.lang.";

    /** Each form is complete, because a wrapper may continue the line after it. */
    private static final Pattern EXCEPTION = Pattern.compile("java\\.lang\\.(?:"
            + "NullPointerException: Cannot (?:(?:invoke|read field|assign field) \"[^\"]++\""
            + "|(?:load from|store to) [a-z/]++ array|read the array length|throw exception"
            + "|(?:enter|exit) synchronized block)(?: because (?:the return value of )?\"[^\"]++\" is null)?"
            + "|ArithmeticException: / by zero"
            + "|ArrayIndexOutOfBoundsException: Index -?\\d++ out of bounds for length \\d++"
            + "|ClassCastException: class \\S++ cannot be cast to class \\S++ \\([^()]++(?:\\)|$)"
            + "|ArrayStoreException: (?:\\[++[\\w.$]++;?|[\\w.$/]*[\\w$]))");

    private JvmMessages() {}

    /** Returns the lines of an error as they would be if the JVM had omitted the message of its root cause. */
    static List<String> omit(List<String> lines) {
        for (int i = lines.size() - 1; i >= 0; i--) {
            if (lines.get(i).contains(PACKAGE)) {
                Matcher exception = EXCEPTION.matcher(lines.get(i));
                if (exception.find()) {
                    return omit(lines, exception.group());
                }
            }
        }
        return lines;
    }

    private static List<String> omit(List<String> lines, String exception) {
        int colon = exception.indexOf(": ");
        String type = exception.substring(0, colon);
        String message = exception.substring(colon + 2);
        Pattern embedded = Pattern.compile(Pattern.quote(message) + "(?!\\w)"); // it may start a longer class name
        return lines.stream()
                .map(line -> omit(line, exception, type, message, embedded))
                .toList();
    }

    private static String omit(String line, String exception, String type, String message, Pattern embedded) {
        String shorter = line.replace(exception, type);
        int copy = shorter.lastIndexOf(type + ": ");
        if (copy >= 0 && exception.startsWith(shorter.substring(copy))) {
            return shorter.substring(0, copy) + type; // the line was cut when the error was stored
        }
        // A wrapper that copies an omitted message has none itself, and one that embeds it has "null" there.
        return shorter.endsWith("Exception: " + message)
                ? shorter.substring(0, shorter.length() - message.length() - 2)
                : embedded.matcher(shorter).replaceAll("null");
    }
}
