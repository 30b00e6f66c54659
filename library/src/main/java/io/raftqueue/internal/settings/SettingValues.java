package io.raftqueue.internal.settings;

import io.raftqueue.QueueSettings;
import io.raftqueue.RateLimit;
import io.raftqueue.internal.queue.ReplicatedQueueStats;
import io.raftqueue.internal.queue.Setting;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;

/** Converts between the public {@link QueueSettings} and the settings of the state machine. */
public final class SettingValues {
    private SettingValues() {}

    public static QueueSettings toPublic(ReplicatedQueueStats.Settings settings) {
        int rate = (int) settings.get(Setting.RATE_MESSAGES);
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
                rate == 0 ? null : new RateLimit(rate, Duration.ofMillis(settings.get(Setting.RATE_PERIOD))),
                (int) settings.get(Setting.MAX_LEASED),
                settings.deadLetterQueue(),
                (int) settings.get(Setting.MAX_MESSAGE_BYTES));
    }

    /** Returns the numeric settings that differ, with their values in {@code after}. */
    public static Map<Setting, Long> changed(QueueSettings before, QueueSettings after) {
        Map<Setting, Long> changed = numbers(after);
        Map<Setting, Long> old = numbers(before);
        // The two halves of a rate change together, or concurrent changes could combine to a rate that nobody set.
        if (!Objects.equals(before.rateLimit(), after.rateLimit())) {
            old.remove(Setting.RATE_MESSAGES);
            old.remove(Setting.RATE_PERIOD);
        }
        changed.entrySet().removeAll(old.entrySet());
        return changed;
    }

    private static Map<Setting, Long> numbers(QueueSettings settings) {
        RateLimit rate = settings.rateLimit();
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
        values.put(Setting.RATE_MESSAGES, rate == null ? 0L : rate.messages());
        values.put(Setting.RATE_PERIOD, rate == null ? Setting.RATE_PERIOD.initial() : millis(rate.period()));
        values.put(Setting.MAX_LEASED, (long) settings.maxLeased());
        values.put(Setting.MAX_MESSAGE_BYTES, (long) settings.maxMessageBytes());
        return values;
    }

    /** Converts to milliseconds, rounding up because a time to live of 0 ms would mean no expiry. */
    public static long millis(Duration time) {
        return time.plusNanos(999_999).toMillis();
    }
}
