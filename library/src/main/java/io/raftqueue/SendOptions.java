package io.raftqueue;

import io.raftqueue.internal.base.text.MessageName;
import io.raftqueue.internal.base.text.PrintableAscii;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.text.TenantName;
import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.base.text.TimeText;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Immutable options for a send: {@code SendOptions.none().key("order-17").group("customer-42")}.
 *
 * <p>This record gains no further components. A later option has methods here, and is kept among the headers under a
 * reserved name.
 *
 * @param key the idempotency key: 1 to 128 printable ASCII characters, or null. Within the queue's
 *     {@link QueueSettings#deduplicationWindow()}, a message with this key is stored only once, no matter how often and
 *     through which member it is sent
 * @param headers metadata that is delivered with the message. The reserved headers of a received message, such as
 *     {@code :priority}, are ignored, except that {@code :group} is rejected, because dropping it would lose the order
 * @param group the message group: 1 to 128 characters, or null. Messages of a group are delivered one at a time and in
 *     order, without blocking other groups. After a failure, the next message waits until the failed one is processed
 *     or dead-lettered
 * @param delay the delivery delay, at most 366 days, or null for the queue's setting. A message in a group cannot be
 *     delayed
 * @param timeToLive the time to live (TTL), measured from the send and including the delay; a message does not expire
 *     while it is leased. At most 366 days, zero for no expiry, or null for the queue's setting. The send is rejected
 *     unless it is longer than the delay
 * @param priority 0 to 9; see {@link #priority(int)}. Since 0.3.0
 * @param name the name by which the message is replaced, cancelled and found, or null; see {@link #name(String)}. Since
 *     0.3.0
 * @param keepExisting see {@link #keepExisting(boolean)}. Since 0.3.0
 * @param at when the message becomes ready, or null; see {@link #at(Instant)}. Since 0.3.0
 */
public record SendOptions(
        @Nullable String key,
        Map<String, String> headers,
        @Nullable String group,
        @Nullable Duration delay,
        @Nullable Duration timeToLive,
        int priority,
        @Nullable String name,
        boolean keepExisting,
        @Nullable Instant at) {
    private static final int MAX_PRIORITY = 9;

    private static final SendOptions NONE = new SendOptions(null, Map.of(), null, null, null);

    /**
     * Copies the headers.
     *
     * @throws IllegalArgumentException if a value is invalid
     */
    public SendOptions {
        if (key != null && !PrintableAscii.matches(key, 128)) {
            throw new IllegalArgumentException("key \"" + key
                    + "\" is not usable: an idempotency key must be 1 to 128 printable ASCII characters");
        }
        if (group != null && (group.isEmpty() || group.length() > 128)) {
            throw new IllegalArgumentException("a group name must have 1 to 128 characters, not " + group.length());
        }
        for (String header : headers.keySet()) {
            if (!ReservedHeaders.isIgnoredInOptions(header) && !ReservedHeaders.isOptionWithoutComponent(header)) {
                ReservedHeaders.checkedNotReserved(header);
            }
        }
        check("delay", delay);
        check("timeToLive", timeToLive);
        SetterChecks.between("priority", 0, priority, MAX_PRIORITY);
        if (name != null) {
            MessageName.checked(name);
        }
        String tenant = headers.get(ReservedHeaders.TENANT);
        if (tenant != null) {
            TenantName.checked(tenant);
        }
        if (group != null && (priority > 0 || name != null)) {
            throw new IllegalArgumentException("a message in a group cannot have a "
                    + (priority > 0 ? "priority" : "name") + ", because a group is delivered in order");
        }
        if (at != null && delay != null) {
            throw new IllegalArgumentException("a message has either a delay or a time (at), not both");
        }
        if (group != null && (at != null || (delay != null && !delay.isZero()))) {
            throw new IllegalArgumentException(
                    "a message in a group cannot be delayed, because a group is delivered in order");
        }
        if (!headers.isEmpty() && headers.keySet().stream().anyMatch(ReservedHeaders::isIgnoredInOptions)) {
            headers = new LinkedHashMap<>(headers);
            headers.keySet().removeIf(ReservedHeaders::isIgnoredInOptions);
        }
        headers = Map.copyOf(headers);
    }

    /** Creates options without a priority, a name or a time. */
    public SendOptions(
            @Nullable String key,
            Map<String, String> headers,
            @Nullable String group,
            @Nullable Duration delay,
            @Nullable Duration timeToLive) {
        this(key, headers, group, delay, timeToLive, 0, null, false, null);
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
    public SendOptions key(String value) {
        return new SendOptions(value, headers, group, delay, timeToLive, priority, name, keepExisting, at);
    }

    /** Returns a copy with the given header, replacing any header of the same name. */
    public SendOptions header(String header, String value) {
        var all = new LinkedHashMap<>(headers);
        all.put(header, value);
        return new SendOptions(key, all, group, delay, timeToLive, priority, name, keepExisting, at);
    }

    /**
     * Returns a copy with the given message group.
     *
     * <p>The queue's {@code delay} setting does not apply to a grouped message, except in an SQS FIFO queue.
     */
    public SendOptions group(String value) {
        return new SendOptions(key, headers, value, delay, timeToLive, priority, name, keepExisting, at);
    }

    /** Returns a copy with the given delivery delay. */
    public SendOptions delay(Duration time) {
        return new SendOptions(key, headers, group, time, timeToLive, priority, name, keepExisting, at);
    }

    /** Returns a copy with the given time to live (TTL). */
    public SendOptions timeToLive(Duration time) {
        return new SendOptions(key, headers, group, delay, time, priority, name, keepExisting, at);
    }

    /**
     * Returns a copy with the given priority. The ready message with the highest priority is delivered first, and equal
     * priorities in FIFO order. A message keeps its priority when it is redelivered. Priorities are strict: lower ones
     * starve while higher ones keep arriving. Not allowed in a group. Requires all members to run 0.3.0 or later.
     *
     * @param value 0, the default, to 9, the most urgent
     * @since 0.3.0
     */
    public SendOptions priority(int value) {
        return new SendOptions(key, headers, group, delay, timeToLive, value, name, keepExisting, at);
    }

    /**
     * Returns a copy with the given name. A queue has at most one waiting (ready or delayed) message of a name: a send
     * replaces it in one step, and gets a new id. A leased message is never touched; if it returns after a new send of
     * its name, it loses the name and is still delivered. A send with a known {@link #key()} replaces nothing. Not
     * allowed in a group. Requires all members to run 0.3.0 or later.
     *
     * <p>Replaced and cancelled messages count as purged. A codec's headers cannot set a name, a priority or a tenant.
     *
     * @param value 1 to 128 characters, without control characters
     * @see RaftQueue#cancel(String)
     * @see RaftQueue#find(String)
     * @since 0.3.0
     */
    public SendOptions name(String value) {
        return new SendOptions(key, headers, group, delay, timeToLive, priority, value, keepExisting, at);
    }

    /**
     * Returns a copy that stores nothing if a message with its {@link #name()} is waiting, and returns that message's
     * id. The send is rejected if it has no name.
     *
     * <p>Only a message that will be delivered again is kept. One whose lease has expired is treated as leased,
     * because a late acknowledgement still counts, and one that would expire before its retry is replaced.
     *
     * @since 0.3.0
     */
    public SendOptions keepExisting(boolean keep) {
        return new SendOptions(key, headers, group, delay, timeToLive, priority, name, keep, at);
    }

    /**
     * Returns a copy that delays the message until the given time; one in the past means now. The send converts it to a
     * delay by this machine's clock, so the message is late by as long as the send takes. Not allowed with a
     * {@link #delay()} or in a group. The send is rejected if the time is more than 366 days away.
     *
     * @since 0.3.0
     */
    public SendOptions at(Instant time) {
        return new SendOptions(key, headers, group, delay, timeToLive, priority, name, keepExisting, time);
    }

    /**
     * Returns a copy with the given tenant. The tenants of a queue share its consumers fairly: within the highest
     * priority, they take turns, and a tenant with more leased messages than others waits longer. The messages of one
     * tenant stay in FIFO order, and those without a tenant count as one tenant. A tenant combines with every other
     * option; keys, names and groups stay queue-wide. It is kept in the header {@code raftqueue.tenant}, so options that
     * copy the headers of a received message have its tenant. Requires all members to run 0.5.0 or later.
     *
     * @param value 1 to 128 characters, without control characters; not {@code .} or {@code ..}
     * @see RaftQueue#tenants
     * @since 0.5.0
     */
    public SendOptions tenant(String value) {
        return header(ReservedHeaders.TENANT, Objects.requireNonNull(value, "tenant"));
    }

    /**
     * Returns the tenant, or null if there is none.
     *
     * @since 0.5.0
     */
    public @Nullable String tenant() {
        return headers.get(ReservedHeaders.TENANT);
    }
}
