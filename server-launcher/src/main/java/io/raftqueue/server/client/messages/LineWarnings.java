package io.raftqueue.server.client.messages;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.MessageJson;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Warns, once for each cause, when the input of {@code queue send} does not look like one message per line. */
final class LineWarnings {
    /** Patterns are matched against this many bytes at the start of a line. */
    private static final int PREFIX_BYTES = 256;

    private static final Pattern JSON_START = Pattern.compile("\\s*(?:[\\[{\\s]*[\\[{]\\s*$|(?:\\[\\s*)?\\{\\s*\")");
    private static final Pattern ARRAY_START = Pattern.compile("\\s*\\[");
    private static final Pattern ENVELOPE =
            Pattern.compile("\\{(?:\"queue\":\"[^\"]*\",\"state\":\"\\w+\",)?\"id\":\"\\d+\",\"sentAt\":\"");

    private final Consumer<String> out;
    private final Set<String> reported = new HashSet<>();

    /** Whether the content type of each line is detected. */
    private final boolean detected;

    /** False if the declared content type announces bytes, or text in an encoding of its own. */
    private final boolean expectsUtf8;

    private long count;
    private boolean firstIsJson;
    private boolean firstIsArray;

    LineWarnings(@Nullable String contentType, Consumer<String> out) {
        this.out = out;
        this.detected = contentType == null;
        String type = contentType == null ? "text/plain" : contentType.toLowerCase(Locale.ROOT);
        this.expectsUtf8 = (type.startsWith("text/") || MessageJson.isJson(type))
                && (!type.contains("charset=") || type.contains("utf-8"));
    }

    /** Whether the line is not a message, because it is empty or is text that has only white space. */
    boolean skips(long number, byte[] line) {
        for (byte next : line) {
            if (!expectsUtf8 || (next != ' ' && next != '\t' && next != '\r')) {
                return false;
            }
        }
        if (line.length > 0) {
            warn(number, "has only white space, and is skipped like an empty line");
        }
        return true;
    }

    void check(long number, byte[] line, String contentType) {
        boolean json = MessageJson.isJson(contentType);
        String prefix = new String(line, 0, Math.min(line.length, PREFIX_BYTES), ISO_8859_1);
        if (count++ == 0) {
            firstIsJson = json;
            firstIsArray = json && ARRAY_START.matcher(prefix).lookingAt();
        }
        if (!expectsUtf8) {
            return;
        } else if (contains(line, '\0')) {
            warn(
                    number,
                    "has NUL bytes, and is sent unchanged: if the input is UTF-16, add --encoding=UTF-16LE or "
                            + "--encoding=UTF-16BE");
            return;
        } else if (!Json.isUtf8(line)) {
            warn(number, "is not UTF-8, and is sent as bytes: to send text, " + EncodingOption.REMEDY);
            return;
        }
        if (contains(line, '\r')) {
            warn(
                    number,
                    "contains a CR, which stays in the message because lines end with LF: to split there, convert the line ends");
        }
        if (json && ENVELOPE.matcher(prefix).lookingAt()) {
            warn(
                    number,
                    "is the output of a queue command, and is sent with its envelope: \"queue import "
                            + "--to=QUEUE\" sends the message in it");
        } else if (JSON_START.matcher(prefix).lookingAt() && (detected ? !json : json && !Json.isJson(line))) {
            warn(
                    number,
                    "is not a complete JSON value, and is sent as it is: for indented JSON or an array, use "
                            + "--whole or \"queue import --to=QUEUE\"; remove a trailing comma");
        } else if (json != firstIsJson) {
            warn(
                    number,
                    "is sent as " + (json ? "JSON" : "text") + ", but the first line as " + (json ? "text" : "JSON")
                            + ": --content-type sets one type for all lines");
        } else if (!json && endsInQuotedField(line)) {
            warn(
                    number,
                    "ends inside a quoted field, so a CSV record is split into several messages: --whole sends "
                            + "the input as one message");
        }
    }

    /** Reports what is known only at the end of the input. */
    void finish(boolean mixedLineEnds) {
        if (mixedLineEnds) {
            out.accept("warning: some lines end with CR and others with LF, and the input was split at both");
        }
        if (count == 1 && firstIsArray) {
            out.accept("warning: the JSON array is sent as one message: \"queue import --to=QUEUE --split\" sends its "
                    + "elements");
        }
    }

    private static boolean contains(byte[] line, char wanted) {
        for (byte next : line) {
            if (next == wanted) {
                return true;
            }
        }
        return false;
    }

    private static boolean endsInQuotedField(byte[] line) {
        boolean quoted = false;
        for (int i = 0; i < line.length; i++) {
            if (line[i] == '"' && !quoted) {
                quoted = i == 0 || ",;\t|".indexOf(line[i - 1]) >= 0;
            } else if (line[i] == '"' && i + 1 < line.length && line[i + 1] == '"') {
                i++;
            } else if (line[i] == '"') {
                quoted = false;
            }
        }
        return quoted;
    }

    private void warn(long number, String problem) {
        if (reported.add(problem)) {
            out.accept("warning: line " + number + " " + problem);
        }
    }
}
