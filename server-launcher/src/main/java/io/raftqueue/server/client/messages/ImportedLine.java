package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.raftqueue.SendOptions;
import io.raftqueue.internal.base.text.ErrorText;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.SendOption;
import io.raftqueue.internal.http.routes.SendJson;
import io.raftqueue.internal.model.command.QueueMetadata;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An input line of {@code queue import}: a message or queue settings from {@code queue export}, a message as
 * {@code receive}, {@code peek} or {@code dead} print it, or any other JSON, which becomes the payload.
 *
 * <p>A delayed message becomes ready at its {@code delayedUntil}, however late it is imported. A retry is ready at once if it
 * has a group, or would expire first. It waits no longer than its {@code delay}, so remove that to postpone it.
 *
 * <p>Dead letters go to a separate queue, such as {@code orders.dead}, and lose their time to live. Their error becomes the
 * header {@code :error}. {@code queue errors orders.dead --state=ready} groups them.
 *
 * <p>Other messages keep their remaining time to live. If it is over, they expire at once, and the command warns about them.
 * Extending the queue's {@code timeToLive} also extends those with {@code "ttlFrom":"queue"}.
 *
 * <p>If several messages have the same idempotency key, only the first keeps it.
 *
 * <p>If several lines for one queue have the same name, only the first keeps it, and all are stored. A leased message whose
 * name a later send took is exported without it. Like any send, an import replaces a message of that name that is already
 * waiting in the queue.
 *
 * <p>A field or header of an exported message that is {@code null} counts as missing, except for {@code payload}.
 *
 * @param queue the original queue; null unless the line is from an export
 * @param message the element of {@code {"messages":[…]}}, the settings, or the plain JSON
 * @param stableFields the fields that are identical in every export
 * @param key the idempotency key as JSON; null for none
 * @param error why it is a dead letter, or null
 */
@SuppressWarnings("ArrayRecordComponent")
record ImportedLine(
        @Nullable String queue,
        Kind kind,
        byte[] message,
        byte[] stableFields,
        @Nullable String key,
        ExportedTimes times,
        @Nullable String error) {
    enum Kind {
        PLAIN,
        MESSAGE,
        /** An exported message whose time to live is over, but which was not dead-lettered. */
        EXPIRED,
        DEAD_LETTER,
        SETTINGS
    }

    /**
     * Charset detection would take NUL bytes for UTF-16 or UTF-32, which a node rejects and for which Jackson reports
     * no byte offsets. The size of a line is already limited, and the Base64 of a large message exceeds Jackson's limit.
     */
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CHARSET_DETECTION)
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(Integer.MAX_VALUE)
                    .maxNumberLength(Integer.MAX_VALUE)
                    .build())
            .build();

    /**
     * The fields that are sent unchanged. The remaining delay and TTL change from one export to the next. The order is
     * part of the keys by which an import recognizes what an earlier run stored, so it must not change.
     */
    private static final List<String> COPIED_FIELDS = Stream.of(
                    Stream.of("payload", "payloadBase64", "contentType", "key"),
                    ReservedHeaders.OPTIONS.stream()
                            .map(header -> SendOption.storedIn(header).name()),
                    Stream.of("headers"))
            .flatMap(names -> names)
            .toList();

    /** The other fields that exports and listings have. */
    private static final Set<String> DESCRIBING_FIELDS = Set.of(
            "queue",
            "state",
            "id",
            "sentAt",
            "delay",
            "delayedUntil",
            "ttl",
            "ttlFrom",
            "deliveryCount",
            "reason",
            "error",
            "receipt",
            "member",
            "leasedUntil",
            "holder",
            "blockedBy",
            "diedAt",
            "cancelled",
            "progress",
            "progressBase64",
            "deadLetterQueue");

    /**
     * @param ignored receives the name of each field of a message that has a value, but no meaning
     * @throws IOException if the line is not valid JSON
     */
    static ImportedLine parse(byte[] line, Consumer<String> ignored) throws IOException {
        Map<String, byte[]> fields = fields(line);
        String queue = text(fields.get("queue"));
        String state = text(fields.get("state"));
        boolean payload = fields.containsKey("payload") || fields.containsKey("payloadBase64");
        // Tools that give all lines the same columns write null for what a line lacks. Only a payload can be null
        // itself.
        long values = fields.values().stream()
                .filter(value -> !SendJson.isNull(value))
                .count();
        byte[] settings = fields.get("queueSettings");
        if (queue != null && settings != null && !SendJson.isNull(settings) && values == 2) {
            return new ImportedLine(queue, Kind.SETTINGS, settings, settings, null, ExportedTimes.NONE, null);
        }
        boolean exported = queue != null && state != null;
        if (!payload || !fields.containsKey("id") || !(exported || isListed(fields))) {
            return plain(line);
        }
        fields.forEach((name, value) -> {
            boolean known = COPIED_FIELDS.contains(name) || DESCRIBING_FIELDS.contains(name);
            boolean onlyInExports = name.equals("delay") || name.equals("ttl");
            if ((!known || (onlyInExports && !exported)) && !SendJson.isNull(value)) {
                ignored.accept(name);
            }
        });
        if (!exported) {
            fields.remove("key"); // the queue that it was received from would drop the message as a duplicate
        }
        var sent = new LinkedHashMap<String, byte[]>();
        COPIED_FIELDS.forEach(name -> {
            byte[] value = fields.get(name);
            if (value != null && (name.equals("payload") || !SendJson.isNull(value))) {
                sent.put(name, value);
            }
        });
        var stableFields = new LinkedHashMap<>(sent);
        stableFields.put("id", fields.get("id"));
        stableFields.put("sentAt", fields.getOrDefault("sentAt", new byte[0]));
        Kind kind = Kind.MESSAGE;
        ExportedTimes times = ExportedTimes.NONE;
        if (exported && "dead".equals(state)) {
            kind = Kind.DEAD_LETTER; // which never expires, whatever its TTL
        } else if (exported) {
            times = new ExportedTimes(
                    value(fields.get("delay")),
                    value(fields.get("delayedUntil")),
                    value(fields.get("ttl")),
                    value(fields.get("ttlFrom")));
            kind = times.isExpired() ? Kind.EXPIRED : kind;
        }
        byte[] key = sent.get("key");
        String json = key == null ? null : new String(key, StandardCharsets.UTF_8);
        String error = kind == Kind.DEAD_LETTER ? value(fields.get("error")) : null;
        return new ImportedLine(exported ? queue : null, kind, object(sent), object(stableFields), json, times, error);
    }

    static ImportedLine plain(byte[] line) {
        return new ImportedLine(
                null, Kind.PLAIN, line, object(Map.of("payload", line)), null, ExportedTimes.NONE, null);
    }

    /** Whether the fields are those of a message as the HTTP API and the commands show it. */
    private static boolean isListed(Map<String, byte[]> fields) throws IOException {
        String id = text(fields.get("id"));
        return id != null
                && id.matches("[0-9]+")
                && text(fields.get("sentAt")) != null
                && text(fields.get("contentType")) != null;
    }

    /**
     * @throws IOException if a node would reject the message
     */
    Outgoing toOutgoing() throws IOException {
        byte[] compact = Json.compact(message);
        if (compact == null) {
            throw new IOException(Json.unreadableReason(message));
        } else if (kind == Kind.PLAIN) {
            return Outgoing.of(message, Response.JSON, SendOptions.none());
        }
        SendJson.Outgoing parsed = SendJson.parseOutgoing(1, compact, false);
        Outgoing outgoing = times.applyTo(new Outgoing(parsed.message(), parsed.options()), Instant.now());
        if (queue != null
                && parsed.message().headers().containsKey(ReservedHeaders.ORIGIN)
                && !parsed.options().headers().containsKey(ReservedHeaders.ID_SALT)) {
            // Queues had no salt before 0.4.0. With the target's, it would get the SQS ID of another message.
            outgoing = outgoing.withAddedHeader(ReservedHeaders.ID_SALT, QueueMetadata.NONE.idSaltText());
        }
        if (error != null) {
            String kept = error.length() > ErrorText.MAX_LENGTH ? ErrorText.shorten(error) : error;
            // Encoding replaces unpaired surrogates, for which the message would be refused.
            outgoing = outgoing.withAddedHeader(
                    ReservedHeaders.ERROR, new String(kept.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8));
        }
        return outgoing;
    }

    ImportedLine withoutKey() throws IOException {
        Map<String, byte[]> bare = fields(message);
        bare.remove("key");
        return new ImportedLine(queue, kind, object(bare), stableFields, null, times, error);
    }

    /** Returns the text of a string or the JSON of another value; null if it is missing, null or empty. */
    private static @Nullable String value(byte @Nullable [] json) throws IOException {
        String raw = json == null ? "null" : new String(json, StandardCharsets.UTF_8);
        return raw.equals("null") || raw.equals("\"\"") ? null : raw.startsWith("\"") ? text(json) : raw;
    }

    private static @Nullable String text(byte @Nullable [] json) throws IOException {
        if (json == null || json.length == 0 || json[0] != '"') {
            return null;
        }
        try (JsonParser parser = JSON.createParser(json)) {
            parser.nextToken();
            return parser.getText();
        }
    }

    private static byte[] object(Map<String, byte[]> fields) {
        var out = new ByteArrayOutputStream();
        fields.forEach((name, value) -> {
            out.write(out.size() == 0 ? '{' : ',');
            out.writeBytes(('"' + name + "\":").getBytes(StandardCharsets.US_ASCII));
            out.writeBytes(value);
        });
        out.write('}');
        return out.toByteArray();
    }

    /** Returns the raw bytes of each field of an object; empty for any other JSON. */
    private static Map<String, byte[]> fields(byte[] line) throws IOException {
        var fields = new LinkedHashMap<String, byte[]>();
        try (JsonParser parser = JSON.createParser(line)) {
            JsonToken first = parser.nextToken();
            if (first != JsonToken.START_OBJECT) {
                parser.skipChildren();
                parser.finishToken();
            }
            while (first == JsonToken.START_OBJECT && parser.nextToken() == JsonToken.FIELD_NAME) {
                String name = parser.currentName();
                parser.nextToken();
                int from = (int) parser.currentTokenLocation().getByteOffset();
                parser.skipChildren();
                parser.finishToken();
                int end = (int) parser.currentLocation().getByteOffset();
                fields.put(name, Arrays.copyOfRange(line, from, end));
            }
            if (parser.nextToken() != null) {
                throw new JsonParseException(parser, "unexpected content after the value");
            }
        }
        return fields;
    }
}
