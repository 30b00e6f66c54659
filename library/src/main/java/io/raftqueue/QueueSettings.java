package io.raftqueue;

import io.raftqueue.internal.text.TimeLimits;
import io.raftqueue.internal.text.TimeText;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * The settings of a queue. They are replicated, so they hold on all members.
 *
 * @param maxMessages when this number of messages is ready, leased or delayed, sends fail with
 *     {@link QueueFullException}; 0 means no limit
 * @param maxBytes the same for the bytes of their payloads: exact while up to 65,536 messages wait, and 131,072 in other
 *     queues with this limit; nearly so when more do; 0 means no limit
 * @param maxDeliveries a message that failed so often becomes a dead letter; a lease that ended without an answer is a
 *     failure; 0 means never, and 1,000,000 is the most
 * @param lease how long a worker has a message for itself, unless the call gives another time; 1 s to 12 h
 * @param retryDelay how long a message waits after its first failure, doubled by each further one; 0 to 366 days. After
 *     a lease that ended without an answer it does not wait
 * @param maxRetryDelay the longest such wait; 0 to 366 days
 * @param delay how long a new message waits before it can be received, unless it is in a group; 0 to 366 days
 * @param timeToLive how long after its send a new message expires, unless it is leased then; longer than the delay, up
 *     to 366 days, zero for never. It may expire late, by up to a hundredth of this time
 * @param keepExpired whether an expired message becomes a dead letter; otherwise it is dropped
 * @param deduplicationWindow how long the key of a send is known, also one sent before the change; 0 to
 *     7 days
 * @param paused whether nothing can be received or leased; sends go on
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
        boolean paused) {
    /** That of settings which name the limits only: it is told by this very object. */
    private static final Duration UNNAMED_LEASE = Duration.ofSeconds(30);

    /** The settings of a new queue. */
    public static final QueueSettings DEFAULTS = new QueueSettings(0, 0, Duration.ofSeconds(30));

    /**
     * No limits.
     *
     * @deprecated {@link #DEFAULTS} has none
     */
    @Deprecated
    public static final QueueSettings UNLIMITED = new QueueSettings(0, 0);

    /** @throws IllegalArgumentException when a value is out of its range */
    public QueueSettings {
        if (maxMessages < 0 || maxBytes < 0) {
            throw new IllegalArgumentException("maxMessages is " + maxMessages + " and maxBytes is " + maxBytes
                    + ": each is 0, for no limit, or more");
        }
        SetterChecks.between("maxDeliveries", 0, maxDeliveries, 1_000_000);
        TimeText.checked("lease", lease, TimeLimits.SHORTEST_LEASE, TimeLimits.LONGEST_LEASE);
        TimeText.checked("retryDelay", retryDelay, Duration.ZERO, TimeLimits.LONGEST_DELAY);
        TimeText.checked("maxRetryDelay", maxRetryDelay, Duration.ZERO, TimeLimits.LONGEST_DELAY);
        TimeText.checked("delay", delay, Duration.ZERO, TimeLimits.LONGEST_DELAY);
        TimeText.checked("timeToLive", timeToLive, Duration.ZERO, TimeLimits.LONGEST_DELAY);
        TimeText.checked("deduplicationWindow", deduplicationWindow, Duration.ZERO, Duration.ofDays(7));
    }

    /**
     * These limits, and defaults for the rest; 0 means no limit. {@link RaftNode#configureQueue(String, QueueSettings)}
     * changes only the limits then.
     */
    public QueueSettings(long maxMessages, long maxBytes) {
        this(maxMessages, maxBytes, UNNAMED_LEASE);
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

    /** What a queue with the settings {@code now} has after it was given these. */
    @SuppressWarnings("ReferenceEquality") // only the constructor for limits uses this object
    QueueSettings replacing(QueueSettings now) {
        boolean namesLimitsOnly = lease == UNNAMED_LEASE && equals(new QueueSettings(maxMessages, maxBytes));
        return namesLimitsOnly ? now.maxMessages(maxMessages).maxBytes(maxBytes) : this;
    }

    /** These settings with another limit on messages. */
    public QueueSettings maxMessages(long limit) {
        return with(copy -> copy.maxMessages = limit);
    }

    /** These settings with another limit on payload bytes. */
    public QueueSettings maxBytes(long limit) {
        return with(copy -> copy.maxBytes = limit);
    }

    /** These settings with another limit on deliveries. */
    public QueueSettings maxDeliveries(int limit) {
        return with(copy -> copy.maxDeliveries = limit);
    }

    /** These settings with another lease. */
    public QueueSettings lease(Duration time) {
        return with(copy -> copy.lease = time);
    }

    /** These settings with another first delay after a failure. */
    public QueueSettings retryDelay(Duration time) {
        return with(copy -> copy.retryDelay = time);
    }

    /** These settings with another longest delay after a failure. */
    public QueueSettings maxRetryDelay(Duration time) {
        return with(copy -> copy.maxRetryDelay = time);
    }

    /** These settings with another delay of new messages. */
    public QueueSettings delay(Duration time) {
        return with(copy -> copy.delay = time);
    }

    /** These settings with another time to live. */
    public QueueSettings timeToLive(Duration time) {
        return with(copy -> copy.timeToLive = time);
    }

    /** These settings with expired messages kept or dropped. */
    public QueueSettings keepExpired(boolean keep) {
        return with(copy -> copy.keepExpired = keep);
    }

    /** These settings with another window for keys. */
    public QueueSettings deduplicationWindow(Duration time) {
        return with(copy -> copy.deduplicationWindow = time);
    }

    /** These settings with deliveries paused or not. */
    public QueueSettings paused(boolean pause) {
        return with(copy -> copy.paused = pause);
    }

    private QueueSettings with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return copy.settings();
    }

    /** A copy in which one setting can be changed. */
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
                    paused);
        }
    }
}
