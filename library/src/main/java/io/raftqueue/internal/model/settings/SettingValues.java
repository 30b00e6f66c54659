package io.raftqueue.internal.model.settings;

import io.raftqueue.QueueSettings;
import io.raftqueue.RateLimit;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.model.command.Setting;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts the settings of the state machine to and from their public forms. {@link QueueSettings} is released and gains
 * no components, so a new setting needs no change here.
 */
public final class SettingValues {

    private SettingValues() {}

    /** Whether {@link QueueSettings} has the setting of this name. */
    public static boolean isPublic(String setting) {
        return Stream.of(QueueSettings.class.getRecordComponents())
                .anyMatch(component -> component.getName().equals(setting));
    }

    public static QueueSettings toPublic(Settings settings) {
        return new QueueSettings(
                settings.get(Setting.MAX_MESSAGES),
                settings.get(Setting.MAX_BYTES),
                (int) settings.get(Setting.MAX_DELIVERIES),
                Duration.ofMillis(settings.get(Setting.LEASE)),
                Duration.ofMillis(settings.get(Setting.RETRY_DELAY)),
                Duration.ofMillis(settings.get(Setting.MAX_RETRY_DELAY)),
                Duration.ofMillis(settings.get(Setting.DELAY)),
                Duration.ofMillis(settings.get(Setting.TIME_TO_LIVE)),
                settings.get(Setting.KEEP_EXPIRED) == 1,
                Duration.ofMillis(settings.get(Setting.DEDUPLICATION_WINDOW)),
                settings.get(Setting.PAUSED) == 1,
                rate(settings, Setting.RATE_MESSAGES, Setting.RATE_PERIOD),
                (int) settings.get(Setting.MAX_LEASED),
                settings.deadLetterQueue(),
                (int) settings.get(Setting.MAX_MESSAGE_BYTES));
    }

    /** Returns a copy of {@code base} with these values. Settings that the record lacks are kept. */
    public static Settings withPublic(Settings base, QueueSettings settings) {
        Map<Setting, Long> values = new EnumMap<>(Setting.class);
        values.put(Setting.MAX_MESSAGES, settings.maxMessages());
        values.put(Setting.MAX_BYTES, settings.maxBytes());
        values.put(Setting.MAX_DELIVERIES, (long) settings.maxDeliveries());
        values.put(Setting.LEASE, millis(settings.lease()));
        values.put(Setting.RETRY_DELAY, millis(settings.retryDelay()));
        values.put(Setting.MAX_RETRY_DELAY, millis(settings.maxRetryDelay()));
        values.put(Setting.DELAY, millis(settings.delay()));
        values.put(Setting.TIME_TO_LIVE, millis(settings.timeToLive()));
        values.put(Setting.KEEP_EXPIRED, settings.keepExpired() ? 1L : 0);
        values.put(Setting.DEDUPLICATION_WINDOW, millis(settings.deduplicationWindow()));
        values.put(Setting.PAUSED, settings.paused() ? 1L : 0);
        values.put(Setting.MAX_LEASED, (long) settings.maxLeased());
        values.put(Setting.MAX_MESSAGE_BYTES, (long) settings.maxMessageBytes());
        return withRate(base.with(values), Setting.RATE_MESSAGES, Setting.RATE_PERIOD, settings.rateLimit())
                .withDeadLetterQueue(settings.deadLetterQueue());
    }

    static @Nullable RateLimit rate(Settings settings, Setting messages, Setting period) {
        int count = (int) settings.get(messages);
        return count == 0 ? null : new RateLimit(count, Duration.ofMillis(settings.get(period)));
    }

    static Settings withRate(Settings settings, Setting messages, Setting period, @Nullable RateLimit rate) {
        return settings.with(Map.of(
                messages,
                rate == null ? 0L : rate.messages(),
                period,
                rate == null ? period.initial() : millis(rate.period())));
    }

    /** Returns the value of every setting by name, in display order. */
    public static Map<String, String> byName(Settings settings) {
        var values = new LinkedHashMap<String, String>();
        QueueSetting.ALL.forEach(setting -> values.put(setting.name(), setting.text(settings)));
        return Collections.unmodifiableMap(values);
    }

    /**
     * Like {@link QueueSetting#change}, for an application's own implementation of the API, which can only be given the
     * record. Throws IllegalArgumentException if a value would be lost.
     */
    public static UnaryOperator<QueueSettings> changeOfPublic(Map<String, String> values) {
        UnaryOperator<Settings> change = QueueSetting.change(values);
        Settings wanted = change.apply(Settings.INITIAL);
        Settings kept = withPublic(Settings.INITIAL, toPublic(wanted));
        for (QueueSetting setting : QueueSetting.ALL) {
            if (!setting.text(wanted).equals(setting.text(kept))) {
                throw new IllegalArgumentException(
                        setting.name() + " cannot be changed through a wrapper of the node or the queue");
            }
        }
        return current -> toPublic(change.apply(withPublic(Settings.INITIAL, current)));
    }

    /**
     * Returns the numbers of the settings that differ, with their values in {@code after}. The two halves of a rate
     * change together, or concurrent changes could combine to a rate that nobody set.
     */
    public static Map<Setting, Long> changed(Settings before, Settings after) {
        Map<Setting, Long> changed = new EnumMap<>(Setting.class);
        for (QueueSetting setting : QueueSetting.ALL) {
            if (!setting.text(before).equals(setting.text(after))) {
                setting.stored().forEach(number -> changed.put(number, after.get(number)));
            }
        }
        return changed;
    }

    /** Returns the numbers of all settings that users can change. */
    public static Map<Setting, Long> numbers(Settings settings) {
        Map<Setting, Long> all = new EnumMap<>(Setting.class);
        QueueSetting.ALL.forEach(setting -> setting.stored().forEach(number -> all.put(number, settings.get(number))));
        return all;
    }

    /** Returns the new dead-letter queue: null if it is unchanged, and empty if it is removed. */
    public static @Nullable String changedDeadLetterQueue(Settings before, Settings after) {
        return Objects.equals(before.deadLetterQueue(), after.deadLetterQueue())
                ? null
                : Objects.requireNonNullElse(after.deadLetterQueue(), "");
    }

    /** Converts to milliseconds, rounding up because a time to live of 0 ms would mean no expiry. */
    public static long millis(Duration time) {
        return time.plusNanos(999_999).toMillis();
    }
}
