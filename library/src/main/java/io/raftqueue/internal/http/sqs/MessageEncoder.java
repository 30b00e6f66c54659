package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.text.TenantName;
import io.raftqueue.internal.http.RequestTrace;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Scheduling;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.spi.SizeLimit;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Validates the messages that a request sends to one queue, and maps them to stored messages. */
final class MessageEncoder {
    static final int MAX_BYTES = 1 << 20;
    static final String TRACE_HEADER = "AWSTraceHeader";

    private static final int MAX_ID_LENGTH = 128;

    /** The characters with which a JSON value, or the white space before it, can start. */
    private static final String JSON_START = "{[\"-0123456789tfn \t\r\n";

    /**
     * A valid message.
     *
     * @param checksums the part of the result that covers what this request sent, even if it is a duplicate
     */
    record Encoded(OutgoingMessage message, Struct checksums) {}

    private final ReplicatedQueueStats queue;
    private final boolean fifo;
    private final int maxPayloadBytes;
    private final @Nullable String requestTrace;
    private final RequestTrace w3cTrace;

    /**
     * @param maxPayloadBytes the node's limit, which may be below the queue's
     * @param requestTrace the trace header for messages that have none of their own, or null
     * @param w3cTrace for the consumers of other interfaces. Those of SQS get only the attributes that were sent
     */
    MessageEncoder(
            ReplicatedQueueStats queue, int maxPayloadBytes, @Nullable String requestTrace, RequestTrace w3cTrace) {
        this.w3cTrace = w3cTrace;
        this.requestTrace = requestTrace;
        this.maxPayloadBytes = maxPayloadBytes;
        this.queue = queue;
        this.fifo = QueueAttribute.isFifo(queue);
    }

    /** Returns the size of a message as SQS counts it: body and attributes. */
    static long size(Struct entry) {
        String body = entry.text(Field.MESSAGE_BODY);
        long size = body == null ? 0 : Text.utf8Length(body);
        for (Map.Entry<String, Struct> attribute :
                entry.structMap(Field.MESSAGE_ATTRIBUTES).entrySet()) {
            size += MessageAttribute.size(attribute.getKey(), attribute.getValue());
        }
        return size;
    }

    /**
     * Rejects a whole batch for a FIFO queue if an entry lacks its group or deduplication ID. The later entries would
     * otherwise overtake it.
     */
    void checkBatch(List<Struct> entries) {
        for (Struct entry : fifo ? entries : List.<Struct>of()) {
            if (!entry.has(Field.MESSAGE_GROUP_ID)) {
                throw invalid(Struct.mustContain(Field.MESSAGE_GROUP_ID.jsonName));
            } else if (!entry.has(Field.MESSAGE_DEDUPLICATION_ID)) {
                requireContentBasedDeduplication();
            }
        }
    }

    private void requireContentBasedDeduplication() {
        if (!QueueAttribute.CONTENT_BASED_DEDUPLICATION.label(queue).equals("true")) {
            throw invalid("The queue should either have ContentBasedDeduplication enabled or MessageDeduplicationId "
                    + "provided explicitly");
        }
    }

    Encoded encode(Struct entry) {
        byte[] payload = payload(entry);
        SortedMap<String, MessageAttribute> attributes = attributes(entry);
        SortedMap<String, MessageAttribute> system = systemAttributes(entry);
        var headers = new HashMap<String, String>();
        attributes.forEach((name, attribute) -> headers.put(name, attribute.value()));
        system.values().forEach(trace -> headers.put(ReservedHeaders.TRACE, trace.value()));
        String types = AttributeTypes.format(attributes);
        if (!types.isEmpty()) {
            headers.put(ReservedHeaders.TYPES, types);
        }
        String key = addGroupAndGetKey(entry, payload, headers);
        String contentType =
                JSON_START.indexOf(payload[0]) >= 0 && Json.isJson(payload) ? Response.JSON : Response.TEXT;
        var body = new MessageBody(payload, contentType, headers, System.currentTimeMillis(), key);
        checkNodeLimits(body);
        if (requestTrace != null && system.isEmpty()) {
            headers.put(ReservedHeaders.REQUEST_TRACE, requestTrace);
            MessageBody traced = body.withHeaders(headers);
            body = SizeLimit.exceededBy(traced, maxPayloadBytes) == null ? traced : body;
        }
        Map<String, String> w3c =
                w3cTrace.headersFor(body.headers(), contentType.length() + ReservedHeaders.TRACE_OF_REQUEST.length());
        if (!w3c.isEmpty()) {
            var all = new HashMap<>(body.headers());
            all.putAll(w3c);
            all.put(ReservedHeaders.TRACE_OF_REQUEST, "");
            body = body.withHeaders(all);
        }
        return new Encoded(
                new OutgoingMessage(
                        body, delayMillis(entry), -1, body.tenant() == null ? Scheduling.NONE : Scheduling.TENANT),
                new Struct()
                        .with(Field.MD5_OF_MESSAGE_BODY, Digests.md5Hex(payload))
                        .with(Field.MD5_OF_MESSAGE_ATTRIBUTES, MessageAttribute.md5(attributes))
                        .with(Field.MD5_OF_MESSAGE_SYSTEM_ATTRIBUTES, MessageAttribute.md5(system)));
    }

    private byte[] payload(Struct entry) {
        String body = entry.required(Field.MESSAGE_BODY);
        long size = size(entry);
        long limit = QueueAttribute.maxMessageBytes(queue);
        if (size > limit) {
            throw invalid(
                    "One or more parameters are invalid. Reason: Message must be shorter than " + limit + " bytes.");
        } else if (!Text.isXml(body)) {
            throw SqsError.INVALID_MESSAGE_CONTENTS.exception(
                    "the body has a character that XML 1.0 does not allow: encode binary data, for example in Base64");
        }
        return body.getBytes(StandardCharsets.UTF_8);
    }

    private static SortedMap<String, MessageAttribute> attributes(Struct entry) {
        Map<String, Struct> given = entry.structMap(Field.MESSAGE_ATTRIBUTES);
        if (given.size() > MessageAttribute.MAX_COUNT) {
            throw invalid("a message has at most " + MessageAttribute.MAX_COUNT + " attributes, not " + given.size());
        }
        var attributes = new TreeMap<String, MessageAttribute>();
        given.forEach((name, struct) -> {
            if (!MessageAttribute.isValidName(name)) {
                throw MessageAttribute.invalid(
                        name,
                        "a name has 1 to 256 letters, digits and characters . _ -, has dots only between other "
                                + "characters, and does not start with AWS. or Amazon.");
            }
            attributes.put(name, MessageAttribute.parse(name, struct));
        });
        return attributes;
    }

    private static SortedMap<String, MessageAttribute> systemAttributes(Struct entry) {
        var attributes = new TreeMap<String, MessageAttribute>();
        entry.structMap(Field.MESSAGE_SYSTEM_ATTRIBUTES).forEach((name, struct) -> {
            if (!name.equals(TRACE_HEADER) || !MessageAttribute.STRING.equals(struct.text(Field.DATA_TYPE))) {
                throw MessageAttribute.invalid(name, "the only system attribute is " + TRACE_HEADER + ", a String");
            }
            attributes.put(name, MessageAttribute.parse(name, struct));
        });
        return attributes;
    }

    /** Adds the headers for group and deduplication, and returns the idempotency key, if there is one. */
    private @Nullable String addGroupAndGetKey(Struct entry, byte[] payload, Map<String, String> headers) {
        String group = identifier(entry, Field.MESSAGE_GROUP_ID);
        String id = identifier(entry, Field.MESSAGE_DEDUPLICATION_ID);
        if (!fifo) {
            if (id != null) {
                throw invalid("MessageDeduplicationId is for FIFO queues only");
            } else if (group != null) {
                boolean fair = queue.settings().get(Setting.FAIR_RECEIVES) == 1 && TenantName.isValid(group);
                headers.put(fair ? ReservedHeaders.TENANT : ReservedHeaders.SQS_GROUP, group);
            }
            return null;
        }
        if (group == null) {
            throw Struct.missing(Field.MESSAGE_GROUP_ID);
        }
        headers.put(ReservedHeaders.GROUP, group);
        if (id == null) {
            requireContentBasedDeduplication();
            id = Digests.sha256Hex(payload);
        }
        if (!QueueAttribute.DEDUPLICATION_SCOPE.label(queue).equals("messageGroup")) {
            return id;
        }
        headers.put(ReservedHeaders.DEDUPLICATION_ID, id);
        return Digests.sha256Hex((group + " " + id).getBytes(StandardCharsets.UTF_8)); // neither has a space
    }

    private static @Nullable String identifier(Struct entry, Field field) {
        String text = entry.text(field);
        if (text != null && (text.isEmpty() || text.length() > MAX_ID_LENGTH || !Text.isPrintable(text))) {
            throw Struct.invalid(
                    field,
                    text,
                    field.jsonName + " can only include alphanumeric and punctuation characters. 1 to " + MAX_ID_LENGTH
                            + " in length.");
        }
        return text;
    }

    /** Returns -1 for the queue's delay. */
    private long delayMillis(Struct entry) {
        int seconds = entry.number(Field.DELAY_SECONDS, 0, QueueAttribute.MAX_DELAY_SECONDS, -1);
        if (fifo && seconds > 0) {
            throw Struct.invalid(
                    Field.DELAY_SECONDS,
                    Integer.toString(seconds),
                    "The request include parameter that is not valid for this queue type.");
        }
        long millis = fifo || seconds < 0 ? -1 : seconds * 1000L;
        if (!queue.isTopic() && queue.settings().expiresBeforeDelivery(fifo, millis, -1)) {
            throw invalid("the delay must be shorter than the queue's MessageRetentionPeriod");
        }
        return millis;
    }

    /** Asks for each entry, because the send would fail the whole batch. */
    private void checkNodeLimits(MessageBody body) {
        SizeLimit exceeded = SizeLimit.exceededBy(body, maxPayloadBytes);
        if (exceeded == SizeLimit.PAYLOAD) {
            throw invalid("the body has " + body.size() + " bytes, more than the node's limit of " + maxPayloadBytes
                    + " (maxMessageBytes)");
        } else if (exceeded == SizeLimit.METADATA) {
            throw invalid("the attributes take " + body.metadataLength() + " characters, more than the limit of "
                    + MessageBody.MAX_METADATA_LENGTH);
        }
    }

    private static SqsException invalid(String message) {
        return SqsError.INVALID_PARAMETER_VALUE.exception(message);
    }
}
