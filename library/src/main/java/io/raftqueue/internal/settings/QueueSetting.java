package io.raftqueue.internal.settings;

import io.raftqueue.QueueSettings;
import io.raftqueue.RateLimit;
import io.raftqueue.internal.text.TimeText;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;

/**
 * Describes a queue setting: its user-facing name, and how its value is written as text. HTTP, JMX and the command line
 * parse and format each setting through its row in {@link #ALL}.
 *
 * @param optional whether it is shown only while it is set, because clients of earlier releases do not expect it
 * @param getter formats the value; the result is empty if a text setting is not set
 * @param setter takes a value that has the syntax of its kind, and throws IllegalArgumentException if it is out of range
 */
public record QueueSetting(
        String name,
        Kind kind,
        boolean optional,
        Function<QueueSettings, String> getter,
        BiFunction<QueueSettings, String, QueueSettings> setter) {
    /** All settings, in display order. */
    public static final List<QueueSetting> ALL = List.of(
            count("maxMessages", QueueSettings::maxMessages, QueueSettings::maxMessages),
            count("maxBytes", QueueSettings::maxBytes, QueueSettings::maxBytes),
            smallCount("maxDeliveries", QueueSettings::maxDeliveries, QueueSettings::maxDeliveries),
            time("lease", QueueSettings::lease, QueueSettings::lease),
            time("retryDelay", QueueSettings::retryDelay, QueueSettings::retryDelay),
            time("maxRetryDelay", QueueSettings::maxRetryDelay, QueueSettings::maxRetryDelay),
            time("delay", QueueSettings::delay, QueueSettings::delay),
            time("timeToLive", QueueSettings::timeToLive, QueueSettings::timeToLive),
            flag("keepExpired", QueueSettings::keepExpired, QueueSettings::keepExpired),
            time("deduplicationWindow", QueueSettings::deduplicationWindow, QueueSettings::deduplicationWindow),
            flag("paused", QueueSettings::paused, QueueSettings::paused),
            new QueueSetting(
                    "rateLimit",
                    Kind.TEXT,
                    true,
                    settings -> Objects.toString(settings.rateLimit(), ""),
                    (settings, text) ->
                            settings.rateLimit(text.isEmpty() || text.equals("0") ? null : RateLimit.parse(text))),
            smallCount("maxLeased", QueueSettings::maxLeased, QueueSettings::maxLeased)
                    .asOptional(),
            new QueueSetting(
                    "deadLetterQueue",
                    Kind.TEXT,
                    true,
                    settings -> Objects.toString(settings.deadLetterQueue(), ""),
                    (settings, text) -> settings.deadLetterQueue(text.isEmpty() ? null : text)),
            smallCount("maxMessageBytes", QueueSettings::maxMessageBytes, QueueSettings::maxMessageBytes)
                    .asOptional());

    private static final int MAX_QUOTE_LENGTH = 60;

    /** The syntax of a value. */
    public enum Kind {
        /** A limit; 0 means no limit. */
        COUNT("a whole number, 0 for no limit"),
        TIME("a number and a unit (ms, s, m, h, d), such as 30s"),
        FLAG("true or false"),
        /** Validated by the setting itself; empty means not set. */
        TEXT("a string");

        /** Describes the value's syntax for error messages. */
        public final String syntax;

        Kind(String syntax) {
            this.syntax = syntax;
        }

        private boolean accepts(String text) {
            return switch (this) {
                case COUNT -> text.matches("[0-9]{1,18}");
                case TIME -> TimeText.parse(text) != null;
                case FLAG -> text.matches("true|false");
                case TEXT -> true;
            };
        }
    }

    /** Formats the value of this setting. */
    public String text(QueueSettings settings) {
        return getter.apply(settings);
    }

    /** Formats the default, which for an optional setting means that it is not set. */
    public String defaultText() {
        return text(QueueSettings.DEFAULTS);
    }

    /** Returns the settings to show, in display order. */
    public static List<QueueSetting> shown(QueueSettings settings) {
        return ALL.stream()
                .filter(each -> !each.optional || !each.text(settings).equals(each.defaultText()))
                .toList();
    }

    /**
     * Returns a copy with this setting changed. Empty text unsets an optional setting. Throws IllegalArgumentException
     * if the value is malformed or out of range.
     */
    public QueueSettings apply(QueueSettings settings, String text) {
        String value = optional && text.isEmpty() ? defaultText() : text;
        if (!kind.accepts(value)) {
            throw new IllegalArgumentException(name + " cannot be " + quoted(text) + ": it must be " + kind.syntax);
        }
        return setter.apply(settings, value);
    }

    private QueueSetting asOptional() {
        return new QueueSetting(name, kind, true, getter, setter);
    }

    private static String quoted(String text) {
        return "\"" + (text.length() > MAX_QUOTE_LENGTH ? text.substring(0, MAX_QUOTE_LENGTH) + "…" : text) + "\"";
    }

    private static QueueSetting count(
            String name, ToLongFunction<QueueSettings> value, BiFunction<QueueSettings, Long, QueueSettings> change) {
        return new QueueSetting(
                name,
                Kind.COUNT,
                false,
                settings -> Long.toString(value.applyAsLong(settings)),
                (settings, text) -> change.apply(settings, Long.parseLong(text)));
    }

    private static QueueSetting smallCount(
            String name,
            ToLongFunction<QueueSettings> value,
            BiFunction<QueueSettings, Integer, QueueSettings> change) {
        return count(name, value, (settings, limit) -> {
            // First, so that a setting with a lower maximum reports its own range.
            QueueSettings changed = change.apply(settings, (int) Math.min(limit, Integer.MAX_VALUE));
            if (limit > Integer.MAX_VALUE) {
                throw new IllegalArgumentException(name + " is " + limit + ": it must be at most " + Integer.MAX_VALUE);
            }
            return changed;
        });
    }

    private static QueueSetting time(
            String name,
            Function<QueueSettings, Duration> value,
            BiFunction<QueueSettings, Duration, QueueSettings> change) {
        return new QueueSetting(
                name,
                Kind.TIME,
                false,
                settings -> TimeText.of(SettingValues.millis(value.apply(settings))),
                (settings, text) -> change.apply(settings, Objects.requireNonNull(TimeText.parse(text))));
    }

    private static QueueSetting flag(
            String name, Predicate<QueueSettings> value, BiFunction<QueueSettings, Boolean, QueueSettings> change) {
        return new QueueSetting(
                name,
                Kind.FLAG,
                false,
                settings -> Boolean.toString(value.test(settings)),
                (settings, text) -> change.apply(settings, text.equals("true")));
    }

    /** The setting with this name; if there is none, throws an IllegalArgumentException that lists all names. */
    public static QueueSetting named(String name) {
        List<String> names = ALL.stream().map(QueueSetting::name).toList();
        int at = names.indexOf(name);
        if (at < 0) {
            throw new IllegalArgumentException(
                    "there is no setting " + quoted(name) + ": it must be one of " + String.join(", ", names));
        }
        return ALL.get(at);
    }

    /** Returns an update of only these settings. Throws IllegalArgumentException immediately if a value is invalid. */
    public static UnaryOperator<QueueSettings> change(Map<QueueSetting, String> values) {
        UnaryOperator<QueueSettings> all = before -> {
            QueueSettings settings = before;
            for (Map.Entry<QueueSetting, String> each : values.entrySet()) {
                settings = each.getKey().apply(settings, each.getValue());
            }
            return settings;
        };
        var unused = all.apply(QueueSettings.DEFAULTS);
        return all;
    }
}
