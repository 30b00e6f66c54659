package io.raftqueue.server.client.messages;

import io.raftqueue.Delivery;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.http.ResponseBuffer;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.http.json.PayloadMode;
import io.raftqueue.internal.http.json.SendOption;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A leased message. */
public record Leased(EncodedMessage message, String receipt, int deliveryCount) {
    static Leased of(Delivery<EncodedMessage> delivery) {
        return new Leased(delivery.payload(), delivery.receipt(), delivery.deliveryCount());
    }

    static Leased of(ReceivedMessage json) {
        Map<String, String> headers = json.headers();
        for (String header : ReservedHeaders.OPTIONS) {
            String field = SendOption.storedIn(header).name();
            if (json.fields().has(field)) {
                headers.put(header, json.text(field));
            }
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
        return message.headers().get(ReservedHeaders.GROUP);
    }

    public @Nullable String name() {
        return message.headers().get(ReservedHeaders.NAME);
    }

    public @Nullable String tenant() {
        return ReservedHeaders.tenant(message.headers());
    }

    public int priority() {
        return ReservedHeaders.priority(message.headers().get(ReservedHeaders.PRIORITY));
    }

    /** Returns the headers, except for those that store send options. */
    public Map<String, String> headers() {
        var headers = new LinkedHashMap<>(message.headers());
        headers.keySet().removeAll(ReservedHeaders.OPTIONS);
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
