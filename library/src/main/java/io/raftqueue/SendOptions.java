package io.raftqueue;

import io.raftqueue.internal.text.TimeLimits;
import io.raftqueue.internal.text.TimeText;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The options of a send: {@code SendOptions.none().key("order-17").group("customer-42")}.
 *
 * @param key 1 to 128 printable ASCII characters, or null. Within the queue's
 *     {@link QueueSettings#deduplicationWindow()}, messages with the same key are stored once, however often you send
 *     them, and through any member
 * @param headers strings that are delivered with the message
 * @param group 1 to 128 characters, or null. Messages of a group are delivered one at a time, in order; other groups go
 *     on. After a failure, the next one waits until the failed one is processed or a dead letter
 * @param delay how long the message waits before it can be received, up to 366 days; null for the queue's setting. A
 *     message with a group cannot have one
 * @param timeToLive how long after its send the message expires, its delay included, unless it is leased then; up to
 *     366 days, zero for never, null for the queue's setting. A send is refused if it is not longer than the delay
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
     * @throws IllegalArgumentException when a value is not allowed
     */
    public SendOptions {
        if (key != null && !key.matches("[\\x20-\\x7e]{1,128}")) {
            throw new IllegalArgumentException(
                    "key \"" + key + "\" is not usable: a key is 1 to 128 printable ASCII characters");
        }
        if (group != null && (group.isEmpty() || group.length() > 128)) {
            throw new IllegalArgumentException("a group is named by 1 to 128 characters, not " + group.length());
        }
        for (String name : headers.keySet()) {
            if (name.startsWith(":")) {
                throw new IllegalArgumentException("header \"" + name
                        + "\" is not usable: names with a colon first are ours; leave it out, and give a group by"
                        + " group(message.group())");
            }
        }
        check("delay", delay);
        check("timeToLive", timeToLive);
        if (group != null && delay != null && !delay.isZero()) {
            throw new IllegalArgumentException("messages of a group are in order: one of them cannot be delayed");
        }
        headers = Map.copyOf(headers);
    }

    private static void check(String name, @Nullable Duration time) {
        if (time != null) {
            TimeText.checked(name, time, Duration.ZERO, TimeLimits.LONGEST_DELAY);
        }
    }

    /**
     * A key and headers.
     *
     * @deprecated use {@code SendOptions.none().key(…).header(…)}
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // users need no annotations of Error Prone
    public SendOptions(@Nullable String key, Map<String, String> headers) {
        this(key, headers, null, null, null);
    }

    /** No options: only the payload is sent. */
    public static SendOptions none() {
        return NONE;
    }

    /** These options with a key. */
    public SendOptions key(String name) {
        return new SendOptions(name, headers, group, delay, timeToLive);
    }

    /** These options with one more header. It replaces a header of the same name. */
    public SendOptions header(String name, String value) {
        var all = new LinkedHashMap<>(headers);
        all.put(name, value);
        return new SendOptions(key, all, group, delay, timeToLive);
    }

    /** These options in a group. */
    public SendOptions group(String name) {
        return new SendOptions(key, headers, name, delay, timeToLive);
    }

    /** These options with a delay. */
    public SendOptions delay(Duration time) {
        return new SendOptions(key, headers, group, time, timeToLive);
    }

    /** These options with a time to live. */
    public SendOptions timeToLive(Duration time) {
        return new SendOptions(key, headers, group, delay, time);
    }
}
