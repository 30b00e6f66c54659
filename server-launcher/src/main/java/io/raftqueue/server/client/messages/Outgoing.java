package io.raftqueue.server.client.messages;

import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.http.json.SendOption;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A message to send.
 *
 * @param original the message without the headers that an import has added; null if there are none
 */
public record Outgoing(
        EncodedMessage message,
        SendOptions options,
        @Nullable EncodedMessage original) {

    public Outgoing(EncodedMessage message, SendOptions options) {
        this(message, options, null);
    }

    static Outgoing of(byte[] body, String contentType, SendOptions options) {
        return of(body, contentType, Map.of(), options);
    }

    /**
     * Returns a copy of a stored message, with its body, content type, headers and stored options.
     *
     * @param withName whether it keeps its name. It then yields to a message that takes the name first, as if that had
     *     replaced it
     */
    static Outgoing copyOf(Leased leased, boolean withName) {
        Map<String, String> headers = leased.headers();
        Map<String, String> reserved = ReservedHeaders.extractDescriptive(headers);
        reserved.remove(ReservedHeaders.ORIGIN); // the copy is no dead letter, and its deliveries start anew
        headers.remove(ReservedHeaders.ID_SALT);
        var options = new SendOptions(null, headers, null, null, null);
        for (String header : ReservedHeaders.OPTIONS) {
            String value = leased.message().headers().get(header);
            if (value != null && (withName || !header.equals(ReservedHeaders.NAME))) {
                options = SendOption.storedIn(header).readHeader(options, value);
            }
        }
        return of(
                leased.message().payload(),
                leased.message().contentType(),
                reserved,
                options.keepExisting(options.name() != null));
    }

    private static Outgoing of(byte[] body, String contentType, Map<String, String> reserved, SendOptions options) {
        return new Outgoing(new EncodedMessage(0, body, contentType, reserved, Instant.EPOCH, null), options);
    }

    Outgoing withoutName() {
        return new Outgoing(
                message,
                new SendOptions(
                        options.key(),
                        options.headers(),
                        options.group(),
                        options.delay(),
                        options.timeToLive(),
                        options.priority(),
                        null,
                        false,
                        options.at()),
                original);
    }

    Outgoing withTtlFromQueue() {
        return withReserved(ReservedHeaders.TTL_FROM_QUEUE, "");
    }

    /** Adds one of the {@link ReservedHeaders#HISTORY} headers. */
    Outgoing withAddedHeader(String header, String value) {
        return new Outgoing(withReserved(header, value).message, options, withoutAddedHeaders().message);
    }

    Outgoing withoutAddedHeaders() {
        return original == null ? this : new Outgoing(original, options);
    }

    private Outgoing withReserved(String header, String value) {
        var reserved = new HashMap<>(message.headers());
        reserved.put(header, value);
        return of(message.payload(), message.contentType(), reserved, options);
    }

    boolean hasTtlFromQueue() {
        return message.headers().containsKey(ReservedHeaders.TTL_FROM_QUEUE);
    }

    Outgoing withKey(String key) {
        return new Outgoing(message, options.key(key), original);
    }

    /** Returns this message without the white space of its JSON, or this instance if there is none. */
    Outgoing compacted() {
        byte[] compact = MessageJson.isJson(message.contentType()) ? Json.compact(message.payload()) : null;
        return compact == null || compact.length == message.payload().length
                ? this
                : of(compact, message.contentType(), message.headers(), options);
    }

    /** Returns the approximate size in a request. */
    long size() {
        long size = (long) message.payload().length + message.contentType().length();
        for (Map<String, String> headers : List.of(options.headers(), message.headers())) {
            for (Map.Entry<String, String> header : headers.entrySet()) {
                size += header.getKey().length() + header.getValue().length();
            }
        }
        return size;
    }
}
