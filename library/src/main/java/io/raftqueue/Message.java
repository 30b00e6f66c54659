package io.raftqueue;

import io.raftqueue.internal.base.text.ReservedHeaders;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A message with its payload and metadata.
 *
 * @param id increases within a queue and is never reused
 * @param payload the payload, decoded by the queue's codec
 * @param contentType the content type set by the sender's codec or HTTP request
 * @param headers the headers as sent; names that start with a colon, such as {@code :group}, are reserved
 * @param sentAt the wall-clock time on the member that accepted the send. Informational only: ordering does not depend
 *     on it
 * @param key the idempotency key of the send, or null
 * @param <T> the payload type
 */
public record Message<T>(
        long id,
        T payload,
        String contentType,
        Map<String, String> headers,
        Instant sentAt,
        @Nullable String key) {
    /** Returns the message group, or null if there is none. */
    public @Nullable String group() {
        return headers.get(ReservedHeaders.GROUP);
    }

    /**
     * Returns the priority, 0 to 9.
     *
     * @since 0.3.0
     */
    public int priority() {
        return ReservedHeaders.priority(headers.get(ReservedHeaders.PRIORITY));
    }

    /**
     * Returns the name with which the message was sent, or null. In listings, a message that has lost its name to a
     * later send has none.
     *
     * @since 0.3.0
     */
    public @Nullable String name() {
        return headers.get(ReservedHeaders.NAME);
    }

    /**
     * Returns the {@linkplain SendOptions#tenant(String) tenant}, or null if there is none.
     *
     * @since 0.5.0
     */
    public @Nullable String tenant() {
        return ReservedHeaders.tenant(headers);
    }
}
