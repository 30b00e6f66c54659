package io.raftqueue.internal.http.json;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.http.Uri;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * How the value of a {@link SendOption} is written in a query, in JSON and in a reserved header.
 *
 * @param <V> the type of the value
 */
public interface OptionSyntax<V> {
    /** Parses a parameter that the query has. */
    V fromQuery(Uri uri, String name, String text);

    /** Parses valid, compact JSON. */
    V fromJson(String name, byte[] json) throws IOException;

    /** Parses the form of a query, as a reserved header stores it. Returns null if it is malformed. */
    @Nullable
    V fromHeader(String text);

    /** Returns null for a value that is omitted because it is the default. */
    @Nullable
    String toJson(V value);

    OptionSyntax<String> TEXT = new OptionSyntax<>() {
        @Override
        public String fromQuery(Uri uri, String name, String text) {
            return text;
        }

        @Override
        public String fromJson(String name, byte[] json) throws IOException {
            return MessageJson.text(name, json);
        }

        @Override
        public String fromHeader(String text) {
            return text;
        }

        @Override
        public String toJson(String value) {
            return Json.quote(value);
        }
    };

    OptionSyntax<Duration> TIME = new OptionSyntax<>() {
        @Override
        public Duration fromQuery(Uri uri, String name, String text) {
            return uri.duration(name, Duration.ZERO, TimeLimits.MAX_DELAY, Duration.ZERO);
        }

        @Override
        public Duration fromJson(String name, byte[] json) throws IOException {
            boolean zero = json.length == 1 && json[0] == '0';
            Duration time = zero ? Duration.ZERO : TimeText.parse(MessageJson.text(name, json));
            if (time == null) {
                throw new IOException(name + " is not a number and a unit (ms, s, m, h, d), such as \"5s\"");
            }
            return time;
        }

        @Override
        public @Nullable Duration fromHeader(String text) {
            return TimeText.parse(text);
        }

        @Override
        public String toJson(Duration value) {
            return "\"" + value.toMillis() + "ms\"";
        }
    };

    /** 0, the default, to 9. */
    OptionSyntax<Integer> DIGIT = new OptionSyntax<>() {
        @Override
        public Integer fromQuery(Uri uri, String name, String text) {
            return uri.number(name, 0, 9, 0);
        }

        @Override
        public Integer fromJson(String name, byte[] json) throws IOException {
            return literal(name, json, "[0-9](\\.0+)?", "a whole number from 0 to 9")
                            .charAt(0)
                    - '0';
        }

        @Override
        public Integer fromHeader(String text) {
            return ReservedHeaders.priority(text);
        }

        @Override
        public @Nullable String toJson(Integer value) {
            return value == 0 ? null : value.toString();
        }
    };

    OptionSyntax<Boolean> FLAG = new OptionSyntax<>() {
        @Override
        public Boolean fromQuery(Uri uri, String name, String text) {
            return uri.flag(name);
        }

        @Override
        public Boolean fromJson(String name, byte[] json) throws IOException {
            return literal(name, json, "true|false", "true or false").equals("true");
        }

        @Override
        public Boolean fromHeader(String text) {
            return text.equals("true");
        }

        @Override
        public @Nullable String toJson(Boolean value) {
            return value ? "true" : null;
        }
    };

    OptionSyntax<Instant> TIMESTAMP = new OptionSyntax<>() {
        @Override
        public Instant fromQuery(Uri uri, String name, String text) {
            return Timestamps.parse(name, text);
        }

        @Override
        public Instant fromJson(String name, byte[] json) throws IOException {
            return Timestamps.parse(name, MessageJson.text(name, json));
        }

        @Override
        public @Nullable Instant fromHeader(String text) {
            try {
                return Timestamps.parse("a header", text);
            } catch (IllegalArgumentException malformed) {
                return null;
            }
        }

        @Override
        public String toJson(Instant value) {
            return "\"" + value + "\"";
        }
    };

    private static String literal(String name, byte[] json, String pattern, String syntax) throws IOException {
        String text = new String(json, StandardCharsets.UTF_8);
        if (!text.matches(pattern)) {
            throw new IOException(name + " is " + Uri.abbreviate(text) + ": it must be " + syntax + ", without quotes");
        }
        return text;
    }
}
