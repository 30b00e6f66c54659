package io.raftqueue.internal.base.text;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What the errors of one kind have in common: their text without stack frames, numbers and ids.
 *
 * @param id a hash of the texts, so every node computes the same one
 * @param withoutJvmMessage the text that the error has once the JVM {@linkplain JvmMessages omits its message}
 */
public record ErrorPattern(String id, String text, String withoutJvmMessage) {
    public static final Pattern ID = Pattern.compile("[0-9a-f]{12}");

    private static final int MAX_LINE_LENGTH = 200;
    private static final int MIN_HEX_ID_LENGTH = 6;
    private static final int MAX_CONTEXT_LENGTH = 20;

    /** An apostrophe within a word is no quote. */
    private static final Pattern QUOTED = Pattern.compile("(['\"])(?<!\\w.).*?\\1(?!\\w)");

    /** A status tells errors apart: HTTP 404 and HTTP 503 need different fixes. */
    private static final Pattern STATUS = Pattern.compile("\\d{1,3}");

    private static final Pattern BEFORE_STATUS = Pattern.compile("(?i)http|status|code|errno|signal|exit");

    /** These contexts also precede ids and counts, so only a number that can be an HTTP error is kept there. */
    private static final Pattern HTTP_ERROR = Pattern.compile("[45]\\d\\d");

    private static final Pattern BEFORE_HTTP_ERROR = Pattern.compile(
            "(?i)(?:http/[\\d.]+|status|code|error|response|responded(?: with)?|returned|failed with)\\W*$");

    /**
     * The input that the parsers of Java, Jackson, Python and Node.js quote when they reject it. Other quoted text stays: it
     * may name a field or a file, and so tell causes apart.
     */
    private static final List<QuotedInput> QUOTED_INPUTS = List.of(
            new QuotedInput("For input string: ", ""),
            new QuotedInput("Text '", "' could not be parsed"),
            new QuotedInput("Unrecognized token '", "': was expecting"),
            new QuotedInput(" from String \"", "\": "),
            new QuotedInput("invalid literal for int() with base 10: ", ""),
            new QuotedInput("could not convert string to float: ", ""),
            new QuotedInput("time data ", " does not match format"),
            new QuotedInput("Unexpected token ", " is not valid JSON"));

    /** @param after empty if the input ends the line */
    private record QuotedInput(String before, String after) {
        String mask(String line) {
            int found = line.indexOf(before);
            int start = found + before.length();
            int end = found < 0 ? -1 : line.lastIndexOf(after);
            return end < start ? line : line.substring(0, start) + '#' + line.substring(end);
        }
    }

    public static ErrorPattern of(String error) {
        List<String> lines = keyLines(error);
        List<String> omitted = JvmMessages.omit(lines); // before the lines are shortened, which would cut it
        String text = mask(join(lines, ErrorPattern::maskInputs));
        return withTexts(text, omitted.equals(lines) ? text : mask(join(omitted, ErrorPattern::maskInputs)));
    }

    /**
     * Returns the pattern that this one shares with all that differ only in quoted text or in a message that the JVM may omit;
     * itself if it has neither. One error does not tell whether quoted text is a field or a customer, but the number of
     * patterns in the family does.
     */
    public ErrorPattern family() {
        String shared = withoutJvmMessage;
        if (shared.indexOf('\'') >= 0 || shared.indexOf('"') >= 0) {
            shared = QUOTED.matcher(shared).replaceAll("$1***$1");
        }
        return shared.equals(text) ? this : withTexts(shared, shared);
    }

    /** Whether this is the id of this pattern or of its family. */
    public boolean isSelectedBy(String selectedId) {
        return id.equals(selectedId) || family().id.equals(selectedId);
    }

    private static ErrorPattern withTexts(String text, String withoutJvmMessage) {
        String hashed = withoutJvmMessage.equals(text) ? text : text + '\n' + withoutJvmMessage;
        String hash =
                UUID.nameUUIDFromBytes(hashed.getBytes(StandardCharsets.UTF_8)).toString();
        return new ErrorPattern(hash.substring(hash.length() - 12), text, withoutJvmMessage);
    }

    /** Returns an error as one line, which includes its root cause. */
    public static String summary(String error) {
        return join(keyLines(error), UnaryOperator.identity());
    }

    private static List<String> keyLines(String error) {
        // Earlier releases cut a long Java stack trace at a place that depends on the length of the ids in it.
        boolean cut = error.length() >= ErrorText.MAX_LENGTH && error.contains("\n\tat ");
        return ErrorText.keyLines(cut ? error.substring(0, error.lastIndexOf('\n')) : error);
    }

    private static String join(List<String> lines, UnaryOperator<String> eachLine) {
        return lines.stream().map(eachLine).map(ErrorPattern::shorten).collect(Collectors.joining(" … "));
    }

    private static String maskInputs(String line) {
        String masked = line;
        for (QuotedInput input : QUOTED_INPUTS) {
            masked = input.mask(masked);
        }
        return masked;
    }

    /** Cuts after a token, so that no fragment of an id remains. */
    private static String shorten(String line) {
        int end = 0;
        // An id counts as one character; otherwise its length would decide where the line ends.
        for (int kept = 0; kept < MAX_LINE_LENGTH && end < line.length(); ) {
            int start = end;
            end = tokenEnd(line, start);
            kept += isVariable(line, start, end) ? 1 : end - start;
        }
        return end == line.length() ? line.strip() : line.substring(0, end) + "…";
    }

    /** Runs for every dead letter of a scan, which is why it avoids regular expressions for ordinary words. */
    private static String mask(String line) {
        var masked = new StringBuilder(line.length());
        int previousStart = 0;
        int previousEnd = 0;
        for (int start = 0, end; start < line.length(); start = end) {
            end = tokenEnd(line, start);
            if (isVariable(line, start, end)
                    && !isSignificant(line.substring(start, end), line.substring(previousStart, previousEnd))
                    && !isHttpError(line, start, end)) {
                masked.append('#');
            } else {
                masked.append(line, start, end);
            }
            if (isWordPart(line.charAt(start))) {
                previousStart = start;
                previousEnd = end;
            }
        }
        return masked.toString();
    }

    private static boolean isSignificant(String word, String previous) {
        return word.endsWith("Exception")
                || word.endsWith("Error")
                || (STATUS.matcher(word).matches()
                        && BEFORE_STATUS.matcher(previous).matches());
    }

    private static boolean isHttpError(String line, int start, int end) {
        return end - start == 3
                && HTTP_ERROR.matcher(line).region(start, end).matches()
                && BEFORE_HTTP_ERROR
                        .matcher(line)
                        .region(Math.max(0, start - MAX_CONTEXT_LENGTH), start)
                        .find();
    }

    /** A token is a word, a compound such as a UUID, an address or a class name, or one other character. */
    private static int tokenEnd(String line, int start) {
        if (!isWordPart(line.charAt(start))) {
            return line.offsetByCodePoints(start, 1);
        }
        int end = start + 1;
        while (end < line.length() && (isWordPart(line.charAt(end)) || joinsWords(line, end))) {
            end++;
        }
        return end;
    }

    private static boolean joinsWords(String line, int at) {
        return "-.@+".indexOf(line.charAt(at)) >= 0 && at + 1 < line.length() && isWordPart(line.charAt(at + 1));
    }

    private static boolean isWordPart(char c) {
        return Character.isLetterOrDigit(c) || c == '_';
    }

    /** Whether the token has a digit, or is an email address or a hexadecimal id that happens to have no digit. */
    private static boolean isVariable(String line, int start, int end) {
        boolean hex = end - start >= MIN_HEX_ID_LENGTH;
        for (int at = start; at < end; at++) {
            char c = line.charAt(at);
            if (Character.isDigit(c) || (c == '@' && at > start)) {
                return true;
            }
            hex &= c >= 'a' && c <= 'f';
        }
        return hex;
    }
}
