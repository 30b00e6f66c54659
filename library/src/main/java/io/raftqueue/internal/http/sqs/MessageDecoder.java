package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.http.RequestTrace;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Origin;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.spi.RawQueues.Received;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maps stored messages, from any interface, to those of one receive, with the attributes that it asks for.
 *
 * <p>In a FIFO dead-letter queue, a message has its {@code MessageId} as its {@code MessageDeduplicationId}, so it can be sent
 * back with that. So has a message without a key, as after {@code queue move}.
 *
 * <p>Headers that are not valid attributes are left out. So are those beyond ten, starting with the trace.
 */
final class MessageDecoder {
    private static final String ALL = "All";

    /** Marks a body that is the Base64 of a payload that SQS cannot carry. */
    private static final String ENCODING = "RaftQueue.Encoding";

    private static final MessageAttribute BASE64 = new MessageAttribute(MessageAttribute.STRING, "base64");
    private static final byte[] EMPTY_PAYLOAD = {'-'};

    private final ReplicatedQueueStats queue;
    private final boolean fifo;
    private final Supplier<String> region;
    private final List<String> systemNames;
    private final List<String> attributePatterns;

    MessageDecoder(ReplicatedQueueStats queue, Supplier<String> region, Struct parameters) {
        this.queue = queue;
        this.fifo = QueueAttribute.isFifo(queue);
        this.region = region;
        this.systemNames = Stream.concat(
                        parameters.texts(Field.ATTRIBUTE_NAMES).stream(),
                        parameters.texts(Field.MESSAGE_SYSTEM_ATTRIBUTE_NAMES).stream())
                .toList();
        this.attributePatterns = parameters.texts(Field.MESSAGE_ATTRIBUTE_NAMES);
    }

    Struct decode(Received message) {
        byte[] body = message.body().payload();
        var attributes = new TreeMap<String, MessageAttribute>();
        if (body.length == 0 || !Json.isUtf8(body) || !Text.isXml(body)) {
            body = body.length == 0 ? EMPTY_PAYLOAD : Base64.getEncoder().encode(body);
            attributes.put(ENCODING, BASE64);
        }
        Map<String, String> headers = message.body().headers();
        if (!attributePatterns.isEmpty()) {
            addAttributes(headers, attributes);
        }
        Origin origin = Origin.of(headers);
        String id = origin == null
                ? Identifiers.messageId(queue, message.id())
                : Identifiers.messageId(
                        origin.queue(),
                        headers.getOrDefault(
                                ReservedHeaders.ID_SALT, queue.metadata().idSaltText()),
                        origin.id());
        Map<String, String> system = systemNames.isEmpty() ? Map.of() : systemAttributes(message, id, origin);
        var structs = new LinkedHashMap<String, Struct>();
        attributes.forEach((name, attribute) -> structs.put(name, attribute.toStruct()));
        return new Struct()
                .with(Field.MESSAGE_ID, id)
                .with(Field.RECEIPT_HANDLE, message.receipt())
                .with(Field.MD5_OF_BODY, Digests.md5Hex(body))
                .with(Field.BODY, body)
                .with(Field.ATTRIBUTES, system.isEmpty() ? null : system)
                .with(Field.MD5_OF_MESSAGE_ATTRIBUTES, MessageAttribute.md5(attributes))
                .with(Field.MESSAGE_ATTRIBUTES, structs.isEmpty() ? null : structs);
    }

    private void addAttributes(Map<String, String> headers, SortedMap<String, MessageAttribute> attributes) {
        Map<String, String> types = AttributeTypes.parse(headers.get(ReservedHeaders.TYPES));
        for (String name : inOrderOfImportance(headers)) {
            if (attributes.size() < MessageAttribute.MAX_COUNT
                    && MessageAttribute.isValidName(name)
                    && !name.equals(ReservedHeaders.TENANT)
                    && isRequested(name)) {
                String value = Objects.requireNonNull(headers.get(name));
                MessageAttribute attribute =
                        validOrNull(name, types.getOrDefault(name, MessageAttribute.STRING), value);
                if (attribute != null) {
                    attributes.putIfAbsent(name, attribute);
                }
            }
        }
    }

    /** Returns the names of the headers that may become attributes. A trace gets only the room that the others leave. */
    private static List<String> inOrderOfImportance(Map<String, String> headers) {
        Stream<String> trace = headers.containsKey(ReservedHeaders.TRACE_OF_REQUEST)
                ? Stream.empty()
                : RequestTrace.NAMES.stream().filter(headers::containsKey);
        return Stream.concat(headers.keySet().stream().filter(name -> !MessageBody.isTraceHeader(name)), trace)
                .toList();
    }

    /** Other interfaces allow headers that SQS would refuse. They are left out, so that the client can forward the rest. */
    private static @Nullable MessageAttribute validOrNull(String name, String type, String value) {
        try {
            return MessageAttribute.of(name, type, value);
        } catch (SqsException e) {
            return null;
        }
    }

    private boolean isRequested(String name) {
        for (String pattern : attributePatterns) {
            boolean prefix = pattern.endsWith(".*") && name.regionMatches(0, pattern, 0, pattern.length() - 2);
            if (prefix || pattern.equals(name) || pattern.equals(ALL) || pattern.equals("*")) {
                return true;
            }
        }
        return false;
    }

    private Map<String, String> systemAttributes(Received message, String id, @Nullable Origin origin) {
        MessageBody body = message.body();
        Map<String, String> headers = body.headers();
        var system = new LinkedHashMap<String, String>();
        add(system, "SenderId", "raftqueue");
        add(system, "SentTimestamp", body.sentAtMillis());
        add(system, "ApproximateReceiveCount", message.deliveryCount() + (origin == null ? 0 : origin.deliveries()));
        add(
                system,
                "ApproximateFirstReceiveTimestamp",
                Math.max(message.firstDeliveredAtMillis(), body.sentAtMillis()));
        String group = body.group() != null ? body.group() : body.tenant();
        add(system, "MessageGroupId", headers.getOrDefault(ReservedHeaders.SQS_GROUP, group));
        add(
                system,
                MessageEncoder.TRACE_HEADER,
                headers.getOrDefault(ReservedHeaders.TRACE, headers.get(ReservedHeaders.REQUEST_TRACE)));
        if (fifo) {
            add(system, "SequenceNumber", Identifiers.sequenceNumber(message.id()));
            // With its first ID, a dead letter that is sent back to its source would be dropped as a duplicate.
            // A message that was moved here, or that another interface sent, may have none.
            String sent = origin != null ? null : headers.getOrDefault(ReservedHeaders.DEDUPLICATION_ID, body.key());
            add(system, "MessageDeduplicationId", sent == null ? id : sent);
        }
        if (origin != null) {
            add(system, "DeadLetterQueueSourceArn", Identifiers.queueArn(region.get(), origin.source()));
        }
        return system;
    }

    private void add(Map<String, String> system, String name, @Nullable Object value) {
        if (value != null && (systemNames.contains(ALL) || systemNames.contains(name))) {
            system.put(name, value.toString());
        }
    }
}
