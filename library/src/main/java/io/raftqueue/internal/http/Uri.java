package io.raftqueue.internal.http;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.ReleasedPhrase;
import io.raftqueue.internal.base.text.TimeText;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * Path and query of a request, decoded strictly.
 *
 * @param path the segments; {@code /} has none
 */
public record Uri(List<String> path, List<Parameter> query) {
    private static final int MAX_QUOTE_LENGTH = 60;

    record Parameter(String name, String value) {}

    public static Uri parse(String rawPath, String rawQuery) {
        var path = new ArrayList<String>();
        if (rawPath.length() > 1) {
            for (String segment : rawPath.substring(1).split("/", -1)) {
                path.add(decode(segment, "the path"));
            }
        }
        var query = new ArrayList<Parameter>();
        for (String pair : rawQuery.isEmpty() ? new String[0] : rawQuery.split("&", -1)) {
            int equals = pair.indexOf('=');
            String name = equals < 0 ? pair : pair.substring(0, equals);
            if (!pair.isEmpty()) {
                query.add(new Parameter(
                        decode(name.replace('+', ' '), "the query"),
                        equals < 0 ? "" : decode(pair.substring(equals + 1).replace('+', ' '), "the query")));
            }
        }
        return new Uri(path, query);
    }

    /** @param text has one character for each byte of the request */
    private static String decode(String text, String where) {
        if (isPlain(text)) {
            return text;
        }
        ByteBuffer bytes = ByteBuffer.allocate(text.length());
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (needsEscape(c)) {
                throw Problem.MALFORMED.reject(
                        where + " has a character that must be written as %%%02X".formatted((int) c));
            } else if (c != '%') {
                bytes.put((byte) c);
                continue;
            }
            int high = i + 2 < text.length() ? hex(text.charAt(i + 1)) : -1;
            int low = i + 2 < text.length() ? hex(text.charAt(i + 2)) : -1;
            if (high < 0 || low < 0) {
                throw Problem.MALFORMED.reject(where + " has a % that is not followed by two hex digits");
            }
            bytes.put((byte) (high << 4 | low));
            i += 2;
        }
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(bytes.flip()).toString();
        } catch (CharacterCodingException e) {
            throw Problem.MALFORMED.reject(where + " is not UTF-8 after percent-decoding");
        }
    }

    private static boolean isPlain(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '%' || c > 127 || needsEscape(c)) {
                return false;
            }
        }
        return true;
    }

    /** A proxy may end the URL at these characters, and would then see a different request. */
    private static boolean needsEscape(char c) {
        return c < ' ' || c == 127 || c == '#';
    }

    private static int hex(char c) {
        return c < 128 ? Character.digit(c, 16) : -1;
    }

    /** Returns the value of a parameter, or null if it is absent. Throws if it appears twice. */
    @Nullable
    public String parameter(String name) {
        String found = null;
        for (Parameter parameter : query) {
            if (parameter.name().equals(name)) {
                if (found != null) {
                    throw Problem.MALFORMED.reject(name + " is given twice");
                }
                found = parameter.value();
            }
        }
        return found;
    }

    /** Rejects any other parameter, so that a misspelling does not go unnoticed. */
    public void allowOnly(SortedSet<String> names) {
        for (Parameter parameter : query) {
            if (!names.contains(parameter.name())) {
                throw Problem.MALFORMED.reject(ReleasedPhrase.unknownParameter(abbreviate(parameter.name()))
                        + " here; known: " + String.join(", ", names));
            }
        }
    }

    /** Parses a duration parameter such as {@code 500ms}, {@code 30s}, {@code 5m} or {@code 1h}. */
    public Duration duration(String name, Duration min, Duration max, Duration defaultValue) {
        String raw = parameter(name);
        if (raw == null) {
            return defaultValue;
        }
        Duration value = TimeText.parse(raw);
        if (value == null || value.compareTo(min) < 0 || value.compareTo(max) > 0) {
            throw Problem.MALFORMED.reject(
                    name + " is " + abbreviate(raw) + ": it must be a number and a unit (ms, s, m, h, d), "
                            + TimeText.of(min.toMillis()) + " to " + TimeText.of(max.toMillis()) + ", such as 2s");
        }
        return value;
    }

    public int number(String name, int min, int max, int defaultValue) {
        String raw = parameter(name);
        if (raw == null) {
            return defaultValue;
        }
        if (!raw.matches("[0-9]{1,9}") || Integer.parseInt(raw) < min || Integer.parseInt(raw) > max) {
            throw Problem.MALFORMED.reject(
                    name + " is " + abbreviate(raw) + ": it must be a whole number from " + min + " to " + max);
        }
        return Integer.parseInt(raw);
    }

    public long id(String name) {
        String raw = parameter(name);
        return raw == null ? 0 : id(name, raw);
    }

    public static long id(String name, String raw) {
        if (!raw.matches("[1-9][0-9]{0,17}")) {
            throw Problem.MALFORMED.reject(
                    name + " is " + abbreviate(raw) + ": a message id must be a positive whole number");
        }
        return Long.parseLong(raw);
    }

    /** Validates a queue name from a client, and rejects names that cannot appear in a path. */
    public static String queueName(String name) {
        if (name.equals(".") || name.equals("..")) {
            throw Problem.MALFORMED.reject("queue name " + abbreviate(name)
                    + " is not usable: clients and proxies treat it as a relative path");
        }
        try {
            return Name.checked("queue name", name);
        } catch (IllegalArgumentException e) {
            throw Problem.MALFORMED.reject(String.valueOf(e.getMessage()));
        }
    }

    public boolean flag(String name) {
        String raw = parameter(name);
        if (raw == null || raw.equals("false")) {
            return false;
        }
        if (!raw.equals("true")) {
            throw Problem.MALFORMED.reject(name + " is " + abbreviate(raw) + ": it must be true or false");
        }
        return true;
    }

    /** Quotes and truncates client input for an error message. */
    public static String abbreviate(String raw) {
        return "\"" + (raw.length() > MAX_QUOTE_LENGTH ? raw.substring(0, MAX_QUOTE_LENGTH) + "…" : raw) + "\"";
    }
}
