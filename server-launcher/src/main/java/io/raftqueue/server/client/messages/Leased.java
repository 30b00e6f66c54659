package io.raftqueue.server.client.messages;

import io.raftqueue.Delivery;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.http.ResponseBuffer;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.http.json.PayloadMode;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A leased message. */
public record Leased(EncodedMessage message, String receipt, int deliveryCount) {
    /** The header that carries the group: see {@link io.raftqueue.Message}. */
    private static final String GROUP_HEADER = ":group";

    static Leased of(Delivery<EncodedMessage> delivery) {
        return new Leased(delivery.payload(), delivery.receipt(), delivery.deliveryCount());
    }

    static Leased of(ReceivedMessage json) {
        Map<String, String> headers = json.headers();
        if (json.fields().has("group")) {
            headers.put(GROUP_HEADER, json.text("group"));
        }
        var message = new EncodedMessage(
                Long.parseLong(json.id()),
                json.bytes(),
                json.contentType(),
                headers,
                Instant.parse(json.text("sentAt")),
                json.fields().has("key") ? json.text("key") : null);
        return new Leased(
                message,
                json.text("receipt"),
                json.fields().path("deliveryCount").asInt());
    }

    public @Nullable String group() {
        return message.headers().get(GROUP_HEADER);
    }

    /** Returns the headers that the sender set. */
    public Map<String, String> headers() {
        var headers = new LinkedHashMap<>(message.headers());
        headers.remove(GROUP_HEADER);
        return headers;
    }

    /** Returns the message as the HTTP API shows it, without the receipt, which is useless after the ack. */
    String json() {
        var buffer = new ResponseBuffer(bytes -> {});
        buffer.write('{');
        MessageJson.append(buffer, message, PayloadMode.AUTO, ",\"deliveryCount\":" + deliveryCount);
        var json = new ByteArrayOutputStream();
        buffer.chunks().forEach(json::writeBytes);
        return json.toString(StandardCharsets.UTF_8);
    }
}
