package io.raftqueue;

import io.raftqueue.internal.text.TimeLimits;
import io.raftqueue.internal.text.TimeText;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Immutable options for a send: {@code SendOptions.none().key("order-17").group("customer-42")}.
 *
 * @param key the idempotency key: 1 to 128 printable ASCII characters, or null. Within the queue's
 *     {@link QueueSettings#deduplicationWindow()}, a message with this key is stored only once, no matter how often and
 *     through which member it is sent
 * @param headers metadata that is delivered with the message
 * @param group the message group: 1 to 128 characters, or null. Messages of a group are delivered one at a time and in
 *     order, without blocking other groups. After a failure, the next message waits until the failed one is processed
 *     or dead-lettered
 * @param delay the delivery delay, at most 366 days, or null for the queue's setting. A message in a group cannot be
 *     delayed
 * @param timeToLive the time to live (TTL), measured from the send and including the delay; a message does not expire
 *     while it is leased. At most 366 days, zero for no expiry, or null for the queue's setting. The send is rejected
 *     unless it is longer than the delay
 */
public record SendOptions(
        @Nullable String key,
        Map<String, String> headers,
        @Nullable String group,
        @Nullable Duration delay,
        @Nullable Duration timeToLive) {
    private static final SendOptions NONE = new SendOptions(null, Map.of(), null, null, null);

    /**
     * Copies the headers.
     *
     * @throws IllegalArgumentException if a value is invalid
     */
    public SendOptions {
        if (key != null && !key.matches("[\\x20-\\x7e]{1,128}")) {
            throw new IllegalArgumentException("key \"" + key
                    + "\" is not usable: an idempotency key must be 1 to 128 printable ASCII characters");
        }
        if (group != null && (group.isEmpty() || group.length() > 128)) {
            throw new IllegalArgumentException("a group name must have 1 to 128 characters, not " + group.length());
        }
        for (String name : headers.keySet()) {
            if (name.startsWith(":")) {
                throw new IllegalArgumentException("header \"" + name
                        + "\" is not usable: names that start with a colon are reserved; omit it, and set a"
                        + " group with group(message.group())");
            }
        }
        check("delay", delay);
        check("timeToLive", timeToLive);
        if (group != null && delay != null && !delay.isZero()) {
            throw new IllegalArgumentException(
                    "a message in a group cannot be delayed, because a group is delivered in order");
        }
        headers = Map.copyOf(headers);
    }

    private static void check(String name, @Nullable Duration time) {
        if (time != null) {
            TimeText.checked(name, time, Duration.ZERO, TimeLimits.MAX_DELAY);
        }
    }

    /**
     * Creates options with an idempotency key and headers.
     *
     * @deprecated use {@code SendOptions.none().key(…).header(…)}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // avoids a dependency on Error Prone's annotations
    public SendOptions(@Nullable String key, Map<String, String> headers) {
        this(key, headers, null, null, null);
    }

    /** Returns empty options: only the payload is sent. */
    public static SendOptions none() {
        return NONE;
    }

    /** Returns a copy with the given idempotency key. */
    public SendOptions key(String name) {
        return new SendOptions(name, headers, group, delay, timeToLive);
    }

    /** Returns a copy with the given header, replacing any header of the same name. */
    public SendOptions header(String name, String value) {
        var all = new LinkedHashMap<>(headers);
        all.put(name, value);
        return new SendOptions(key, all, group, delay, timeToLive);
    }

    /** Returns a copy with the given message group. */
    public SendOptions group(String name) {
        return new SendOptions(key, headers, name, delay, timeToLive);
    }

    /** Returns a copy with the given delivery delay. */
    public SendOptions delay(Duration time) {
        return new SendOptions(key, headers, group, time, timeToLive);
    }

    /** Returns a copy with the given time to live (TTL). */
    public SendOptions timeToLive(Duration time) {
        return new SendOptions(key, headers, group, delay, time);
    }
}
