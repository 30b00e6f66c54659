package io.raftqueue.jmx;

import io.raftqueue.MessageStatus;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.base.text.ReservedHeaders;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A row of {@link QueueMXBean#browse}. A text that starts with {@code <html>} is preceded by a space, so that consoles show
 * it as it is.
 *
 * @param state ready, leased, delayed or dead; {@link QueueMXBean#browseByError} adds the queue of a moved dead letter
 * @param deliveries the number of times it was leased
 * @param member the member that delivered it last
 * @param until when its lease or delay expires
 * @param reason why it was dead-lettered: too many failures, rejected or expired
 * @param error the error reported by its last worker
 * @param contentType the content type set by the sender
 * @param key the idempotency key; empty if there is none, like the following fields
 * @param group the group within which it is delivered in order
 * @param headers the headers, including reserved ones such as {@code :priority}, {@code :name} and {@code :origin},
 *     and the tenant as {@code raftqueue.tenant}
 * @param payload the text, or Base64 if it is not UTF-8; truncated to 1,000 characters
 */
public record MessageRow(
        long id,
        String state,
        int deliveries,
        String member,
        String until,
        String reason,
        String error,
        String sentAt,
        String contentType,
        String key,
        String group,
        String headers,
        int bytes,
        String payload) {
    private static final int MAX_PAYLOAD_CHARS = 1_000;

    /**
     * Creates a row for a ready message.
     *
     * @deprecated kept for compatibility with the first release
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // avoids a dependency on Error Prone annotations for users
    public MessageRow(long id, String sentAt, String contentType, String headers, int bytes, String payload) {
        this(id, "ready", 0, "", "", "", "", sentAt, contentType, headers, bytes, payload);
    }

    /**
     * Creates a row without key and group.
     *
     * @deprecated kept for compatibility with the second release
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // avoids a dependency on Error Prone annotations for users
    public MessageRow(
            long id,
            String state,
            int deliveries,
            String member,
            String until,
            String reason,
            String error,
            String sentAt,
            String contentType,
            String headers,
            int bytes,
            String payload) {
        this(id, state, deliveries, member, until, reason, error, sentAt, contentType, "", "", headers, bytes, payload);
    }

    static MessageRow of(MessageStatus<EncodedMessage> status) {
        return of(status, status.state().name().toLowerCase(Locale.ROOT));
    }

    static MessageRow of(MessageStatus<EncodedMessage> status, String state) {
        EncodedMessage message = status.message().payload();
        Map<String, String> headers = new TreeMap<>(message.headers());
        String group = headers.remove(ReservedHeaders.GROUP);
        return new MessageRow(
                message.id(),
                state,
                status.deliveryCount(),
                asText(status.heldBy()),
                status.until() == null ? "" : status.until().toString(),
                status.reason() == null ? "" : status.reason().name().toLowerCase(Locale.ROOT),
                asText(status.error()),
                message.sentAt().toString(),
                asText(message.contentType()),
                asText(message.key()),
                asText(group),
                headers.toString(),
                message.payload().length,
                asText(preview(message.payload())));
    }

    /** Swing consoles render a string that starts with the html tag as a web page, and fetch its images. */
    static String asText(@Nullable String text) {
        return text == null ? "" : text.regionMatches(true, 0, "<html>", 0, 6) ? " " + text : text;
    }

    static String preview(byte[] payload) {
        String text;
        try {
            text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(payload))
                    .toString();
        } catch (CharacterCodingException notUtf8) {
            text = Base64.getEncoder().encodeToString(payload);
        }
        return text.length() <= MAX_PAYLOAD_CHARS ? text : text.substring(0, MAX_PAYLOAD_CHARS) + "…";
    }
}
