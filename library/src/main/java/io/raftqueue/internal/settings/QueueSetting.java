package io.raftqueue.internal.settings;

import io.raftqueue.QueueSettings;
import io.raftqueue.internal.queue.Setting;
import io.raftqueue.internal.text.TimeText;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;

/**
 * Describes a queue setting: its user-facing name, and how it maps to the state machine and the API. HTTP and JMX parse
 * and format each setting through its row in {@link #ALL}.
 *
 * @param kind how its numeric value is interpreted
 */
public record QueueSetting(
        String name, Setting setting, Kind kind, ToLongFunction<QueueSettings> value, Change change) {
    /** All settings, in display order. */
    public static final List<QueueSetting> ALL = List.of(
            count("maxMessages", Setting.MAX_MESSAGES, QueueSettings::maxMessages, QueueSettings::maxMessages),
            count("maxBytes", Setting.MAX_BYTES, QueueSettings::maxBytes, QueueSettings::maxBytes),
            count("maxDeliveries", Setting.MAX_DELIVERIES, QueueSettings::maxDeliveries, QueueSetting::maxDeliveries),
            time("lease", Setting.LEASE, QueueSettings::lease, QueueSettings::lease),
            time("retryDelay", Setting.RETRY_DELAY, QueueSettings::retryDelay, QueueSettings::retryDelay),
            time("maxRetryDelay", Setting.MAX_RETRY_DELAY, QueueSettings::maxRetryDelay, QueueSettings::maxRetryDelay),
            time("delay", Setting.DELAY, QueueSettings::delay, QueueSettings::delay),
            time("timeToLive", Setting.TIME_TO_LIVE, QueueSettings::timeToLive, QueueSettings::timeToLive),
            flag("keepExpired", Setting.KEEP_EXPIRED, QueueSettings::keepExpired, QueueSettings::keepExpired),
            time(
                    "deduplicationWindow",
                    Setting.DEDUPLICATION_WINDOW,
                    QueueSettings::deduplicationWindow,
                    QueueSettings::deduplicationWindow),
            flag("paused", Setting.PAUSED, QueueSettings::paused, QueueSettings::paused));

    public enum Kind {
        /** A limit; 0 means no limit. */
        COUNT("a whole number, 0 for no limit"),
        /** Milliseconds. */
        TIME("a number and a unit (ms, s, m, h, d), such as 30s"),
        /** 1 is true, 0 is false. */
        FLAG("true or false");

        /** Describes the value's syntax for error messages. */
        public final String syntax;

        Kind(String syntax) {
            this.syntax = syntax;
        }
    }

    /** Returns the settings with one value changed; throws IllegalArgumentException if it is out of range. */
    public interface Change {
        QueueSettings apply(QueueSettings settings, long value);
    }

    private static final int MAX_QUOTE_LENGTH = 60;

    public String text(QueueSettings settings) {
        long number = value.applyAsLong(settings);
        return switch (kind) {
            case COUNT -> Long.toString(number);
            case TIME -> TimeText.of(number);
            case FLAG -> Boolean.toString(number == 1);
        };
    }

    /** Parses a value. Throws IllegalArgumentException if it is malformed. */
    public long parse(String text) {
        Duration time = TimeText.parse(text);
        if (kind == Kind.COUNT && text.matches("[0-9]{1,18}")) {
            return Long.parseLong(text);
        } else if (kind == Kind.TIME && time != null) {
            return time.toMillis();
        } else if (kind == Kind.FLAG && text.matches("true|false")) {
            return text.equals("true") ? 1 : 0;
        }
        throw new IllegalArgumentException(name + " cannot be " + quoted(text) + ": it must be " + kind.syntax);
    }

    private static String quoted(String text) {
        return "\"" + (text.length() > MAX_QUOTE_LENGTH ? text.substring(0, MAX_QUOTE_LENGTH) + "…" : text) + "\"";
    }

    private static QueueSetting count(
            String name, Setting setting, ToLongFunction<QueueSettings> value, Change change) {
        return new QueueSetting(name, setting, Kind.COUNT, value, change);
    }

    private static QueueSetting time(
            String name,
            Setting setting,
            Function<QueueSettings, Duration> value,
            BiFunction<QueueSettings, Duration, QueueSettings> change) {
        return new QueueSetting(
                name,
                setting,
                Kind.TIME,
                settings -> SettingValues.millis(value.apply(settings)),
                (settings, millis) -> change.apply(settings, Duration.ofMillis(millis)));
    }

    private static QueueSetting flag(
            String name,
            Setting setting,
            Function<QueueSettings, Boolean> value,
            BiFunction<QueueSettings, Boolean, QueueSettings> change) {
        return new QueueSetting(
                name,
                setting,
                Kind.FLAG,
                settings -> value.apply(settings) ? 1 : 0,
                (settings, number) -> change.apply(settings, number == 1));
    }

    private static QueueSettings maxDeliveries(QueueSettings settings, long limit) {
        return settings.maxDeliveries((int) Math.min(limit, Integer.MAX_VALUE));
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

    /**
     * Returns an update of only these settings. Throws IllegalArgumentException immediately if a value is out of range.
     */
    public static UnaryOperator<QueueSettings> change(Map<QueueSetting, Long> values) {
        UnaryOperator<QueueSettings> all = before -> {
            QueueSettings settings = before;
            for (Map.Entry<QueueSetting, Long> each : values.entrySet()) {
                settings = each.getKey().change.apply(settings, each.getValue());
            }
            return settings;
        };
        var unused = all.apply(QueueSettings.DEFAULTS);
        return all;
    }
}
