package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;

/**
 * Enforces a rate limit by the replicated clock. Each delivery takes a token. The bucket holds one token, plus
 * those that accrue in {@link #BURST_MILLIS}.
 *
 * <p>Credit is counted in fractions of a token, so that no rate is rounded: a millisecond adds
 * {@link Setting#RATE_MESSAGES}, and a token costs {@link Setting#RATE_PERIOD}.
 */
final class TokenBucket {
    /** Covers the time from a token's arrival until a woken consumer uses it, which would otherwise lower the rate. */
    static final long BURST_MILLIS = 200;

    private final long messages;
    private final long period;
    private long credit;
    private long refilledAt;

    /**
     * @param tokens 0 or 1
     */
    TokenBucket(ReplicatedQueueStats.Settings settings, int tokens, long time) {
        this(settings.get(Setting.RATE_MESSAGES), settings.get(Setting.RATE_PERIOD), 0, time);
        this.credit = tokens * period;
    }

    /** @param credit more than the capacity gives a full bucket */
    TokenBucket(long messages, long period, long credit, long refilledAt) {
        this.messages = messages;
        this.period = period;
        this.credit = Math.min(credit, capacity());
        this.refilledAt = refilledAt;
    }

    /** Returns a bucket with another rate that holds what this one has accrued, up to one token. */
    TokenBucket withRateOf(ReplicatedQueueStats.Settings settings, long time) {
        refill(time);
        var changed = new TokenBucket(settings, 0, time);
        changed.credit = Math.min(credit, period) * changed.period / period;
        return changed;
    }

    boolean hasRateOf(ReplicatedQueueStats.Settings settings) {
        return messages == settings.get(Setting.RATE_MESSAGES) && period == settings.get(Setting.RATE_PERIOD);
    }

    private long capacity() {
        return period + messages * BURST_MILLIS;
    }

    /** Returns the number of tokens as of the last {@link #refill}. */
    int tokens() {
        return (int) (credit / period);
    }

    void refill(long time) {
        long elapsed = Math.max(0, Math.min(time - refilledAt, period + BURST_MILLIS));
        credit = Math.min(capacity(), credit + elapsed * messages);
        refilledAt = time;
    }

    void consume(int tokens) {
        credit -= tokens * period;
    }

    /** Returns when an empty bucket has a token again, or {@link Long#MAX_VALUE} if it has one. */
    long nextDue() {
        return credit >= period ? Long.MAX_VALUE : refilledAt + (period - credit + messages - 1) / messages;
    }

    long credit() {
        return credit;
    }

    /** Returns when the bucket is full, unless a token is taken before. */
    long fullAt() {
        return refilledAt + (capacity() - credit + messages - 1) / messages;
    }

    void write(WireWriter out) {
        out.putVarint(credit).putVarint(refilledAt);
    }

    static TokenBucket read(WireReader in, ReplicatedQueueStats.Settings settings) {
        var bucket = new TokenBucket(settings, 0, 0);
        bucket.credit = in.getVarint(0, bucket.capacity(), "credit of a rate limit");
        bucket.refilledAt = in.getVarint(0, Long.MAX_VALUE / 2, "time of a rate limit");
        return bucket;
    }
}
