package io.raftqueue.internal.http.json;

import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.NodeDirectory;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.http.ResponseBuffer;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.Base64;
import java.util.Locale;

/** Writes one message of an export. */
public final class ExportLine {
    private ExportLine() {}

    /** Writes the line, which says so if the message's TTL is known to be that of its queue. */
    public static void write(NodeDirectory.Stored stored, boolean ttlFromQueue, OutputStream out) throws IOException {
        MessageStatus<byte[]> status = stored.status();
        Message<byte[]> message = status.message();
        var extraFields = new StringBuilder();
        if (losesWhitespace(message.contentType(), message.payload())) {
            extraFields
                    .append(",\"payloadBase64\":\"")
                    .append(Base64.getEncoder().encodeToString(message.payload()))
                    .append('"');
        }
        if (status.state() == MessageState.DELAYED && stored.remaining() != null) {
            extraFields
                    .append(",\"delay\":\"")
                    .append(stored.remaining().toMillis())
                    .append("ms\"");
        }
        if (status.state() == MessageState.DELAYED && status.until() != null) {
            extraFields.append(",\"delayedUntil\":\"").append(status.until()).append('"');
        }
        if (stored.timeToLive() != null) {
            extraFields
                    .append(",\"ttl\":\"")
                    .append(stored.timeToLive().toMillis())
                    .append("ms\"");
        }
        if (ttlFromQueue) {
            extraFields.append(",\"ttlFrom\":\"queue\"");
        }
        if (status.deliveryCount() > 0) {
            extraFields.append(",\"deliveryCount\":").append(status.deliveryCount());
        }
        if (status.reason() != null) {
            extraFields.append(",\"reason\":\"").append(lower(status.reason())).append('"');
        }
        if (status.error() != null) {
            Json.quote(extraFields.append(",\"error\":"), status.error());
        }
        var line = new ResponseBuffer(bytes -> {});
        line.write("{\"queue\":" + Json.quote(stored.queue()) + ",\"state\":\"" + lower(status.state()) + "\",");
        MessageJson.append(
                line,
                new EncodedMessage(
                        message.id(),
                        message.payload(),
                        message.contentType(),
                        message.headers(),
                        message.sentAt(),
                        message.key()),
                PayloadMode.AUTO,
                extraFields.toString());
        line.write('\n');
        for (byte[] chunk : line.chunks()) {
            out.write(chunk);
        }
    }

    /** Whether the line would have only the compacted JSON, from which an import cannot restore the body. */
    private static boolean losesWhitespace(String contentType, byte[] payload) {
        if (!MessageJson.isJson(contentType)) {
            return false;
        }
        byte[] compact = Json.compact(payload);
        return compact != null
                && compact.length < payload.length
                && MessageJson.Form.of(contentType, payload) == MessageJson.Form.JSON
                && Arrays.equals(JsonSanitizer.sanitize(payload), payload);
    }

    private static String lower(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
