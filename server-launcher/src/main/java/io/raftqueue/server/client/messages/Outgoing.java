package io.raftqueue.server.client.messages;

import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.MessageJson;
import java.time.Instant;
import java.util.Map;

/** A message to send. */
public record Outgoing(EncodedMessage message, SendOptions options) {

    static Outgoing of(byte[] body, String contentType, SendOptions options) {
        return new Outgoing(new EncodedMessage(0, body, contentType, Map.of(), Instant.EPOCH, null), options);
    }

    /** Returns a copy of a stored message, with its body, content type, group and headers. */
    static Outgoing copyOf(Leased leased) {
        var options = new SendOptions(null, leased.headers(), leased.group(), null, null);
        return of(leased.message().payload(), leased.message().contentType(), options);
    }

    Outgoing withKey(String key) {
        return new Outgoing(message, options.key(key));
    }

    /** Returns this message without the white space of its JSON, or this instance if there is none. */
    Outgoing compacted() {
        byte[] compact = MessageJson.isJson(message.contentType()) ? Json.compact(message.payload()) : null;
        return compact == null || compact.length == message.payload().length
                ? this
                : of(compact, message.contentType(), options);
    }

    /** Returns the approximate size in a request. */
    long size() {
        long size = (long) message.payload().length + message.contentType().length();
        for (Map.Entry<String, String> header : options.headers().entrySet()) {
            size += header.getKey().length() + header.getValue().length();
        }
        return size;
    }
}
