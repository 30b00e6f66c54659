package io.raftqueue;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.base.text.TimeText;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a queue. They are replicated and apply on all members.
 *
 * <p>This record gains no further components. {@link RaftQueue#settings()} and {@link RaftQueue#set} reach every
 * setting, including later ones, which a change through this record leaves as they are. The settings added
 * in 0.3.0 require all members to run it.
 *
 * @param maxMessages the maximum number of ready, leased and delayed messages, beyond which sends fail with
 *     {@link QueueFullException}; 0 for no limit
 * @param maxBytes the same limit for their total payload size; 0 for no limit. It is exact for up to 65,536 waiting
 *     messages, with up to 131,072 in other queues that have this limit, and approximate beyond that
 * @param maxDeliveries the number of failed deliveries, including expired leases, after which a message is
 *     dead-lettered; at most 1,000,000, or 0 for no limit
 * @param lease the default lease duration (visibility timeout), during which only one consumer holds a message; 1 s to
 *     12 h
 * @param retryDelay the initial delay of the exponential backoff after a failure, doubled with each further failure; 0
 *     to 366 days. A message whose lease expired is redelivered without backoff
 * @param maxRetryDelay the upper bound of that backoff; 0 to 366 days
 * @param delay the delivery delay of new messages, except those in a group; 0 to 366 days
 * @param timeToLive the time to live (TTL) of new messages, measured from the send; a message does not expire while it
 *     is leased. Longer than the delay and at most 366 days, or zero for no expiry. Expiry may be late by up to 1% of
 *     this time
 * @param keepExpired whether expired messages are dead-lettered instead of dropped
 * @param deduplicationWindow how long idempotency keys are remembered; 0 to 7 days. A change also applies to keys sent
 *     before it
 * @param paused whether receives and leases are suspended; sends are still accepted
 * @param rateLimit how fast messages are leased or taken, over all consumers; null for no limit. Since 0.3.0
 * @param maxLeased the maximum number of messages that are leased at once, over all consumers; at most 100,000, or 0 for
 *     no lower limit than that. Since 0.3.0
 * @param deadLetterQueue the queue to which failed and rejected messages are moved, or null to keep them as dead letters
 *     here. It must exist, and must not lead back to this queue. Since 0.3.0
 * @param maxMessageBytes the maximum payload size of a new message, beyond which sends fail with
 *     {@link MessageTooLargeException}; 0 if only the limit of the node applies. Since 0.3.0
 */
public record QueueSettings(
        long maxMessages,
        long maxBytes,
        int maxDeliveries,
        Duration lease,
        Duration retryDelay,
        Duration maxRetryDelay,
        Duration delay,
        Duration timeToLive,
        boolean keepExpired,
        Duration deduplicationWindow,
        boolean paused,
        @Nullable RateLimit rateLimit,
        int maxLeased,
        @Nullable String deadLetterQueue,
        int maxMessageBytes) {
    /** Sentinel, compared by identity, that marks settings which specify only the limits. */
    private static final Duration UNSPECIFIED_LEASE = Duration.ofSeconds(30);

    /** The settings of a new queue. */
    public static final QueueSettings DEFAULTS = new QueueSettings(0, 0, Duration.ofSeconds(30));

    /**
     * Settings without limits.
     *
     * @deprecated use {@link #DEFAULTS}, which has no limits either
     */
    @Deprecated
    public static final QueueSettings UNLIMITED = new QueueSettings(0, 0);

    /**
     * @throws IllegalArgumentException if a value is out of range
     */
    public QueueSettings {
        if (maxMessages < 0 || maxBytes < 0) {
            throw new IllegalArgumentException("maxMessages is " + maxMessages + " and maxBytes is " + maxBytes
                    + ": neither may be negative; use 0 for no limit");
        }
        SetterChecks.between("maxDeliveries", 0, maxDeliveries, 1_000_000);
        TimeText.checked("lease", lease, TimeLimits.MIN_LEASE, TimeLimits.MAX_LEASE);
        TimeText.checked("retryDelay", retryDelay, Duration.ZERO, TimeLimits.MAX_DELAY);
        TimeText.checked("maxRetryDelay", maxRetryDelay, Duration.ZERO, TimeLimits.MAX_DELAY);
        TimeText.checked("delay", delay, Duration.ZERO, TimeLimits.MAX_DELAY);
        TimeText.checked("timeToLive", timeToLive, Duration.ZERO, TimeLimits.MAX_DELAY);
        TimeText.checked("deduplicationWindow", deduplicationWindow, Duration.ZERO, Duration.ofDays(7));
        SetterChecks.between("maxLeased", 0, maxLeased, 100_000);
        SetterChecks.between("maxMessageBytes", 0, maxMessageBytes, Integer.MAX_VALUE);
        if (deadLetterQueue != null) {
            Name.checked("deadLetterQueue", deadLetterQueue);
        }
    }

    /** Creates settings without a rate limit, a limit on leases, a dead-letter queue or a limit on message size. */
    public QueueSettings(
            long maxMessages,
            long maxBytes,
            int maxDeliveries,
            Duration lease,
            Duration retryDelay,
            Duration maxRetryDelay,
            Duration delay,
            Duration timeToLive,
            boolean keepExpired,
            Duration deduplicationWindow,
            boolean paused) {
        this(
                maxMessages,
                maxBytes,
                maxDeliveries,
                lease,
                retryDelay,
                maxRetryDelay,
                delay,
                timeToLive,
                keepExpired,
                deduplicationWindow,
                paused,
                null,
                0,
                null,
                0);
    }

    /**
     * Creates settings with the given limits (0 for no limit) and defaults for the rest. When they are passed to
     * {@link RaftNode#configureQueue(String, QueueSettings)}, only the limits change.
     */
    public QueueSettings(long maxMessages, long maxBytes) {
        this(maxMessages, maxBytes, UNSPECIFIED_LEASE);
    }

    private QueueSettings(long maxMessages, long maxBytes, Duration lease) {
        this(
                maxMessages,
                maxBytes,
                20,
                lease,
                Duration.ofSeconds(1),
                Duration.ofMinutes(5),
                Duration.ZERO,
                Duration.ZERO,
                false,
                Duration.ofMinutes(10),
                false);
    }

    /** Returns the result of applying these settings to a queue that has the {@code current} settings. */
    @SuppressWarnings("ReferenceEquality") // only the two-limit constructor uses the sentinel
    QueueSettings applyTo(QueueSettings current) {
        boolean limitsOnly = lease == UNSPECIFIED_LEASE && equals(new QueueSettings(maxMessages, maxBytes));
        return limitsOnly ? current.maxMessages(maxMessages).maxBytes(maxBytes) : this;
    }

    /** Returns a copy with the given message limit. */
    public QueueSettings maxMessages(long limit) {
        return with(copy -> copy.maxMessages = limit);
    }

    /** Returns a copy with the given limit on payload bytes. */
    public QueueSettings maxBytes(long limit) {
        return with(copy -> copy.maxBytes = limit);
    }

    /** Returns a copy with the given delivery limit. */
    public QueueSettings maxDeliveries(int limit) {
        return with(copy -> copy.maxDeliveries = limit);
    }

    /** Returns a copy with the given lease duration (visibility timeout). */
    public QueueSettings lease(Duration time) {
        return with(copy -> copy.lease = time);
    }

    /** Returns a copy with the given initial retry backoff. */
    public QueueSettings retryDelay(Duration time) {
        return with(copy -> copy.retryDelay = time);
    }

    /** Returns a copy with the given maximum retry backoff. */
    public QueueSettings maxRetryDelay(Duration time) {
        return with(copy -> copy.maxRetryDelay = time);
    }

    /** Returns a copy with the given delivery delay for new messages. */
    public QueueSettings delay(Duration time) {
        return with(copy -> copy.delay = time);
    }

    /** Returns a copy with the given time to live (TTL). */
    public QueueSettings timeToLive(Duration time) {
        return with(copy -> copy.timeToLive = time);
    }

    /** Returns a copy that dead-letters (true) or drops (false) expired messages. */
    public QueueSettings keepExpired(boolean keep) {
        return with(copy -> copy.keepExpired = keep);
    }

    /** Returns a copy with the given deduplication window for idempotency keys. */
    public QueueSettings deduplicationWindow(Duration time) {
        return with(copy -> copy.deduplicationWindow = time);
    }

    /** Returns a copy with deliveries paused or resumed. */
    public QueueSettings paused(boolean pause) {
        return with(copy -> copy.paused = pause);
    }

    /**
     * Returns a copy with the given rate limit, or with none for null.
     *
     * @since 0.3.0
     */
    public QueueSettings rateLimit(@Nullable RateLimit limit) {
        return with(copy -> copy.rateLimit = limit);
    }

    /**
     * Returns a copy with the given limit on messages that are leased at once.
     *
     * @since 0.3.0
     */
    public QueueSettings maxLeased(int limit) {
        return with(copy -> copy.maxLeased = limit);
    }

    /**
     * Returns a copy with the given dead-letter queue, or with none for null.
     *
     * @since 0.3.0
     */
    public QueueSettings deadLetterQueue(@Nullable String queue) {
        return with(copy -> copy.deadLetterQueue = queue);
    }

    /**
     * Returns a copy with the given limit on the payload size of a message.
     *
     * @since 0.3.0
     */
    public QueueSettings maxMessageBytes(int limit) {
        return with(copy -> copy.maxMessageBytes = limit);
    }

    private QueueSettings with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return copy.settings();
    }

    /** A mutable copy, used to change one setting. */
    private final class Copy {
        private long maxMessages = QueueSettings.this.maxMessages;
        private long maxBytes = QueueSettings.this.maxBytes;
        private int maxDeliveries = QueueSettings.this.maxDeliveries;
        private Duration lease = QueueSettings.this.lease;
        private Duration retryDelay = QueueSettings.this.retryDelay;
        private Duration maxRetryDelay = QueueSettings.this.maxRetryDelay;
        private Duration delay = QueueSettings.this.delay;
        private Duration timeToLive = QueueSettings.this.timeToLive;
        private boolean keepExpired = QueueSettings.this.keepExpired;
        private Duration deduplicationWindow = QueueSettings.this.deduplicationWindow;
        private boolean paused = QueueSettings.this.paused;
        private @Nullable RateLimit rateLimit = QueueSettings.this.rateLimit;
        private int maxLeased = QueueSettings.this.maxLeased;
        private @Nullable String deadLetterQueue = QueueSettings.this.deadLetterQueue;
        private int maxMessageBytes = QueueSettings.this.maxMessageBytes;

        QueueSettings settings() {
            return new QueueSettings(
                    maxMessages,
                    maxBytes,
                    maxDeliveries,
                    lease,
                    retryDelay,
                    maxRetryDelay,
                    delay,
                    timeToLive,
                    keepExpired,
                    deduplicationWindow,
                    paused,
                    rateLimit,
                    maxLeased,
                    deadLetterQueue,
                    maxMessageBytes);
        }
    }
}
