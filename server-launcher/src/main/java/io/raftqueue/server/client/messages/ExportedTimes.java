package io.raftqueue.server.client.messages;

import io.raftqueue.SendOptions;
import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.http.json.Timestamps;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The times of an exported message, as they are written in its line.
 *
 * @param ttlFrom {@code queue} if the TTL was that of its queue, so that a longer one extends it
 */
record ExportedTimes(
        @Nullable String delay,
        @Nullable String delayedUntil,
        @Nullable String ttl,
        @Nullable String ttlFrom) {
    static final ExportedTimes NONE = new ExportedTimes(null, null, null, null);

    boolean isExpired() {
        return ttl != null && Duration.ZERO.equals(TimeText.parse(ttl));
    }

    /**
     * Sets the TTL and due time. Nodes reject a delay on a grouped message, where it is a retry backoff, and a delay that
     * exceeds the TTL.
     *
     * @throws IOException if a time is malformed or out of range
     */
    Outgoing applyTo(Outgoing message, Instant now) throws IOException {
        Duration wait = remainingDelay(now);
        Duration life = duration("ttl", ttl);
        SendOptions options = message.options();
        if (life != null) {
            options = options.timeToLive(life.isZero() ? Duration.ofMillis(1) : life);
        }
        if (!wait.isZero() && options.group() == null && (life == null || life.compareTo(wait) > 0)) {
            options = options.at(now.plus(wait)); // the line may wait in its batch until the input ends
        }
        var timed = new Outgoing(message.message(), options);
        return life != null && "queue".equals(ttlFrom) ? timed.withTtlFromQueue() : timed;
    }

    /** Never exceeds the exported delay, in case this machine's clock is behind. */
    private Duration remainingDelay(Instant now) throws IOException {
        Duration exported = duration("delay", delay);
        if (delayedUntil == null) {
            return exported == null ? Duration.ZERO : exported;
        }
        Duration remaining;
        try {
            remaining = Duration.between(now, Timestamps.parse("delayedUntil", delayedUntil));
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
        if (exported != null && exported.compareTo(remaining) < 0) {
            return exported;
        }
        return remaining.isNegative() ? Duration.ZERO : withinLimit("delayedUntil", remaining);
    }

    private static @Nullable Duration duration(String field, @Nullable String text) throws IOException {
        if (text == null) {
            return null;
        }
        Duration time = TimeText.parse(text);
        if (time == null) {
            throw new IOException(field + " is not a whole number and a unit (ms, s, m, h, d), such as \"90m\"");
        }
        return withinLimit(field, time);
    }

    private static Duration withinLimit(String field, Duration time) throws IOException {
        if (time.compareTo(TimeLimits.MAX_DELAY) > 0) {
            throw new IOException(field + " is beyond the limit of " + TimeText.of(TimeLimits.MAX_DELAY) + " from now");
        }
        return time;
    }
}
