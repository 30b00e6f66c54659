package io.raftqueue.internal.model.command;

import org.jspecify.annotations.Nullable;

/**
 * A replicated queue setting: a bounded number. Durations are in milliseconds. A new setting takes the next number and
 * the newest level, or the next level if the newest has already been released. Its row in
 * {@code QueueSetting} offers it in every interface.
 */
public enum Setting {
    /** The maximum total of ready, leased and delayed messages; 0 for no limit. */
    MAX_MESSAGES(1, 1, 0, Long.MAX_VALUE, 0),

    /** The maximum payload bytes of those messages; 0 for no limit. */
    MAX_BYTES(2, 1, 0, Long.MAX_VALUE, 0),

    /** The number of deliveries after which a failing message is dead-lettered; 0 for never. */
    MAX_DELIVERIES(3, 5, 0, 1_000_000, 20),

    /** The default lease duration (visibility timeout). */
    LEASE(4, 5, 1_000, 43_200_000, 30_000),

    /** The backoff after a message's first failure; it doubles with each further failure. */
    RETRY_DELAY(5, 5, 0, 31_622_400_000L, 1_000),

    /** The maximum backoff. */
    MAX_RETRY_DELAY(6, 5, 0, 31_622_400_000L, 300_000),

    /** 1 if delivery is paused. */
    PAUSED(7, 5, 0, 1, 0),

    /** The default delay before a sent message becomes ready. */
    DELAY(8, 5, 0, 31_622_400_000L, 0),

    /** The default time from send to expiry; 0 for never. A message does not expire while it is leased. */
    TIME_TO_LIVE(9, 5, 0, 31_622_400_000L, 0),

    /** 1 to dead-letter expired messages, 0 to drop them. */
    KEEP_EXPIRED(10, 5, 0, 1, 0),

    /** How long an idempotency key is retained. */
    DEDUPLICATION_WINDOW(11, 5, 0, 604_800_000, 600_000),
    /** The maximum number of messages that are leased at once; 0 for {@link ReplicatedQueueStats#MAX_LEASED}. */
    MAX_LEASED(12, 7, 0, ReplicatedQueueStats.MAX_LEASED, 0),
    /** The number of messages that may be leased or taken per {@link #RATE_PERIOD}; 0 for no limit. */
    RATE_MESSAGES(13, 7, 0, 1_000_000, 0),
    /** The period of the rate limit. */
    RATE_PERIOD(14, 7, 1, 86_400_000, 1_000),
    /** The maximum payload bytes of a new message; 0 if only the limits of the nodes apply. */
    MAX_MESSAGE_BYTES(15, 7, 0, Integer.MAX_VALUE, 0),
    /** 1 for an SQS FIFO queue, whose {@link #DELAY} also applies to groups. Fixed when the queue is created. */
    FIFO(16, 7, 0, 1, 0),
    /** 1 if SQS receives lease runs of groups. */
    PIPELINED_RECEIVES(17, 8, 0, 1, 0),
    /** The number of leased messages at which a tenant is not served; 0 for no limit. */
    TENANT_MAX_LEASED(18, 9, 0, ReplicatedQueueStats.MAX_LEASED, 0),
    /** Like {@link #RATE_MESSAGES}, for each tenant. */
    TENANT_RATE_MESSAGES(19, 9, 0, 1_000_000, 0),
    /** The period of the tenants' rate limit. */
    TENANT_RATE_PERIOD(20, 9, 1, 86_400_000, 1_000),
    /** The number of ready, leased and delayed messages at which a tenant's sends are refused; 0 for no limit. */
    TENANT_MAX_MESSAGES(21, 9, 0, Long.MAX_VALUE, 0),
    /** 1 if SQS sends to a standard queue take their group id as the tenant. */
    FAIR_RECEIVES(22, 9, 0, 1, 0),
    /** How long the queue remembers what became of a message that has left it; 0 for not at all. */
    KEEP_OUTCOMES(23, 9, 0, 31_622_400_000L, 0);

    private static final int LOW_DELIVERY_LIMIT = 3;

    private final int number;
    private final int level;
    private final long min;
    private final long max;
    private final long initial;

    Setting(int number, int level, long min, long max, long initial) {
        this.number = number;
        this.level = level;
        this.min = min;
        this.max = max;
        this.initial = initial;
    }

    /** Returns the number used in the wire format. */
    public int number() {
        return number;
    }

    /** Returns the lowest format level that supports this setting: see {@link CommandTag#level}. */
    public int level() {
        return level;
    }

    public long min() {
        return min;
    }

    public long max() {
        return max;
    }

    /** Returns the default value. */
    public long initial() {
        return initial;
    }

    /**
     * Whether a {@link #MAX_DELIVERIES} is so low that a few leases which reach no handler, as in a crash, would
     * dead-letter a message. Messages are then not leased ahead of demand.
     */
    public static boolean isLowDeliveryLimit(long maxDeliveries) {
        return maxDeliveries != 0 && maxDeliveries <= LOW_DELIVERY_LIMIT;
    }

    static @Nullable Setting of(long number) {
        for (Setting setting : values()) {
            if (setting.number == number) {
                return setting;
            }
        }
        return null;
    }
}
