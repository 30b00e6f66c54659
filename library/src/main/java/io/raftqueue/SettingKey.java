package io.raftqueue;

import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.base.text.TimeText;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A queue setting with the type of its value, for {@link RaftQueue#set}. Every setting has a key, also those that
 * {@link QueueSettings} lacks. Immutable.
 *
 * @param <V> the type of the value
 * @since 0.6.0
 */
public final class SettingKey<V> {

    /** See {@link QueueSettings#maxMessages()}. */
    public static final SettingKey<Long> MAX_MESSAGES = new SettingKey<>("maxMessages");

    /** See {@link QueueSettings#maxBytes()}. */
    public static final SettingKey<Long> MAX_BYTES = new SettingKey<>("maxBytes");

    /** See {@link QueueSettings#maxDeliveries()}. */
    public static final SettingKey<Integer> MAX_DELIVERIES = new SettingKey<>("maxDeliveries");

    /** See {@link QueueSettings#lease()}. */
    public static final SettingKey<Duration> LEASE = new SettingKey<>("lease");

    /** See {@link QueueSettings#retryDelay()}. */
    public static final SettingKey<Duration> RETRY_DELAY = new SettingKey<>("retryDelay");

    /** See {@link QueueSettings#maxRetryDelay()}. */
    public static final SettingKey<Duration> MAX_RETRY_DELAY = new SettingKey<>("maxRetryDelay");

    /** See {@link QueueSettings#delay()}. */
    public static final SettingKey<Duration> DELAY = new SettingKey<>("delay");

    /** See {@link QueueSettings#timeToLive()}. */
    public static final SettingKey<Duration> TIME_TO_LIVE = new SettingKey<>("timeToLive");

    /** See {@link QueueSettings#keepExpired()}. */
    public static final SettingKey<Boolean> KEEP_EXPIRED = new SettingKey<>("keepExpired");

    /** See {@link QueueSettings#deduplicationWindow()}. */
    public static final SettingKey<Duration> DEDUPLICATION_WINDOW = new SettingKey<>("deduplicationWindow");

    /** See {@link QueueSettings#paused()}. */
    public static final SettingKey<Boolean> PAUSED = new SettingKey<>("paused");

    /** See {@link QueueSettings#rateLimit()}. */
    public static final SettingKey<RateLimit> RATE_LIMIT = new SettingKey<>("rateLimit");

    /** See {@link QueueSettings#maxLeased()}. */
    public static final SettingKey<Integer> MAX_LEASED = new SettingKey<>("maxLeased");

    /** See {@link QueueSettings#deadLetterQueue()}. */
    public static final SettingKey<String> DEAD_LETTER_QUEUE = new SettingKey<>("deadLetterQueue");

    /** See {@link QueueSettings#maxMessageBytes()}. */
    public static final SettingKey<Integer> MAX_MESSAGE_BYTES = new SettingKey<>("maxMessageBytes");

    /** Whether an SQS receive may return several messages of a group. */
    public static final SettingKey<Boolean> PIPELINED_RECEIVES = new SettingKey<>("pipelinedReceives");

    /** How many messages of each tenant may be leased at once, over all consumers; 0 for no limit. */
    public static final SettingKey<Integer> TENANT_MAX_LEASED = new SettingKey<>("tenantMaxLeased");

    /** How fast the messages of each tenant are delivered, over all consumers. */
    public static final SettingKey<RateLimit> TENANT_RATE_LIMIT = new SettingKey<>("tenantRateLimit");

    /** The number of ready, leased and delayed messages at which the sends of a tenant fail; 0 for no limit. */
    public static final SettingKey<Long> TENANT_MAX_MESSAGES = new SettingKey<>("tenantMaxMessages");

    /** Whether an SQS send to a standard queue takes its {@code MessageGroupId} as the tenant. */
    public static final SettingKey<Boolean> FAIR_RECEIVES = new SettingKey<>("fairReceives");

    /** How long the {@linkplain RaftQueue#outcome outcome} of a finished message is kept; zero for not at all. */
    public static final SettingKey<Duration> KEEP_OUTCOMES = new SettingKey<>("keepOutcomes");

    /** A setting with its new value, both as {@link RaftQueue#changeSettings} takes them. */
    public record Change(String name, String value) {}

    private final String name;

    private SettingKey(String name) {
        this.name = name;
    }

    /**
     * Returns the change of this setting to a value, whose range {@link RaftQueue#set} checks.
     *
     * @param value null removes a rate limit or a dead-letter queue. A duration is rounded up to milliseconds
     */
    public Change to(@Nullable V value) {
        return new Change(name, value instanceof Duration time ? text(time) : Objects.toString(value, ""));
    }

    /** Rounding down could turn a time to live into 0, which means no expiry. */
    private String text(Duration time) {
        return TimeText.of(TimeText.checked(name, time, Duration.ZERO, TimeLimits.MAX_DELAY)
                .plusNanos(999_999)
                .toMillis());
    }

    /** Returns the name of the setting, as {@link RaftQueue#settings()} has it. */
    @Override
    public String toString() {
        return name;
    }
}
