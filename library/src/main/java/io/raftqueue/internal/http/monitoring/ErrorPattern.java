package io.raftqueue.internal.http.monitoring;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What the errors of one kind have in common: their text without stack frames, numbers and ids.
 *
 * @param id a hash of the text, so every node computes the same one
 */
public record ErrorPattern(String id, String text) {
    public static final Pattern ID = Pattern.compile("[0-9a-f]{12}");

    private static final int MAX_LINE_LENGTH = 200;

    /** The length to which the queue truncates errors. */
    private static final int TRUNCATED_LENGTH = 1_024;

    /** The start of a line of a stack trace in Java, .NET, JavaScript, Python, Ruby or PHP. */
    private static final Pattern FRAME = Pattern.compile("\\s|at |#\\d|Traceback \\(|Stack trace:|Node\\.js v");

    /** A word, or a compound such as a UUID, an address or a class name. */
    private static final Pattern TOKEN = Pattern.compile("[\\p{L}\\p{N}_]++(?:[-.@+][\\p{L}\\p{N}_]++)*+");

    private static final Pattern VARIABLE = Pattern.compile("[\\p{N}@]|^[a-f]{6,}$");
    private static final Pattern EXCEPTION = Pattern.compile("(?:Exception|Error)$");

    /** A status tells errors apart: HTTP 404 and HTTP 503 need different fixes. */
    private static final Pattern STATUS = Pattern.compile("\\d{1,3}");

    private static final Pattern BEFORE_STATUS = Pattern.compile("(?i)http|status|code|errno|signal|exit");

    public static ErrorPattern of(String error) {
        String text = mask(summary(error));
        String hash =
                UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).toString();
        return new ErrorPattern(hash.substring(hash.length() - 12), text);
    }

    /** Returns an error as one line: its first line and its last, which is the root cause in most stack traces. */
    public static String summary(String error) {
        List<String> all = error.strip().lines().toList();
        // Where a long Java stack trace is cut depends on the length of the ids in it.
        boolean cut = error.length() >= TRUNCATED_LENGTH && error.contains("\n\tat ");
        List<String> lines = (cut && all.size() > 1 ? all.subList(0, all.size() - 1) : all)
                .stream()
                        .filter(line -> !line.isEmpty() && !FRAME.matcher(line).lookingAt())
                        .toList();
        if (lines.isEmpty()) {
            return all.isEmpty() ? "" : shorten(all.get(0));
        }
        return shorten(lines.get(0)) + (lines.size() == 1 ? "" : " … " + shorten(lines.get(lines.size() - 1)));
    }

    /** Cuts after a token, so that no fragment of an id remains. */
    private static String shorten(String line) {
        if (line.codePointCount(0, line.length()) <= MAX_LINE_LENGTH) {
            return line.strip();
        }
        int end = 0;
        Matcher token = TOKEN.matcher(line);
        // Variable parts count as one character; otherwise their length would decide where the line ends.
        for (int kept = 0; kept < MAX_LINE_LENGTH && token.find(); end = token.end()) {
            kept += token.start()
                    - end
                    + (VARIABLE.matcher(token.group()).find()
                            ? 1
                            : token.group().length());
        }
        return token.hitEnd() ? line.strip() : line.substring(0, end) + "…";
    }

    private static String mask(String line) {
        var masked = new StringBuilder();
        String previous = "";
        int end = 0;
        for (Matcher token = TOKEN.matcher(line); token.find(); end = token.end()) {
            String word = token.group();
            boolean constant = !VARIABLE.matcher(word).find()
                    || EXCEPTION.matcher(word).find()
                    || (STATUS.matcher(word).matches()
                            && BEFORE_STATUS.matcher(previous).matches());
            masked.append(line, end, token.start()).append(constant ? word : "#");
            previous = word;
        }
        return masked.append(line, end, line.length()).toString();
    }
}
