package io.raftqueue.internal.http.routes;

import io.raftqueue.SendOptions;
import io.raftqueue.Sends;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.RequestTrace;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.auth.Principal;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.http.json.SendOption;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.Origin;
import io.raftqueue.internal.model.settings.Effects;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.RawQueues;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses messages and their options: a single message from headers and parameters, or several from JSON.
 *
 * <p>Because {@code fetch} joins repeated headers, a {@code Message-Header} is split at a comma and a space if each part is
 * {@code name=value}. For other clients than {@code fetch}, no part may contain a space either.
 */
public final class SendJson {
    /**
     * One of several headers that {@code fetch} joined. Any further equals sign or comma is treated as part of a value.
     */
    private static final Pattern JOINED = Pattern.compile("[^=, ]+=[^=,]*");

    /** The same for handwritten headers. A space is treated as part of a value: {@code to=5 Main St, apt=4}. */
    private static final Pattern HANDWRITTEN = Pattern.compile("[^=, ]+=[^=, ]*");

    /** User agents whose {@code fetch} does not send Sec-Fetch-Mode. */
    private static final Pattern FETCH = Pattern.compile("(Deno|Bun)/.*");

    /** The length of a quoted key of 128 characters, all escaped. */
    private static final int MAX_KEY_LENGTH = 2 * 128 + 2;

    private static final List<String> OPTIONAL_FIELDS = List.of("payloadBase64", "contentType", "headers");

    private static final byte[] EMPTY_STRING = {'"', '"'};

    /** The query parameters of a single send. */
    static final List<String> PARAMETERS =
            SendOption.PARAMETERS.stream().map(SendOption::name).toList();

    /** A message with its queue, if the request named one, and its options. */
    public record Outgoing(EncodedMessage message, @Nullable String queue, SendOptions options) {}

    private SendJson() {}

    /**
     * Parses {@code Idempotency-Key}, {@code Message-Header: name=value}, {@code Message-Headers} and the {@link #PARAMETERS}.
     */
    static SendOptions options(Call call) {
        String agent = call.header("User-Agent");
        boolean joined = call.header("Sec-Fetch-Mode") != null
                || (agent != null && FETCH.matcher(agent).matches());
        return options(call, messageHeaders(call, joined ? JOINED : HANDWRITTEN));
    }

    /**
     * Returns the options under each reading of {@code Message-Header} that another release or client would give this
     * request. A retry with an idempotency key must match the first send under any of them.
     */
    static List<SendOptions> readings(Call call) {
        List<SendOptions> readings = new ArrayList<>();
        for (List<String> headers : new LinkedHashSet<>(List.of(
                call.headers("Message-Header"), messageHeaders(call, JOINED), messageHeaders(call, HANDWRITTEN)))) {
            try {
                readings.add(options(call, headers));
            } catch (Problem.Rejection | IllegalArgumentException invalid) {
                // No release can have stored the request under a reading that is invalid.
            }
        }
        return readings;
    }

    private static SendOptions options(Call call, List<String> messageHeaders) {
        SendOptions options = SendOptions.none();
        List<String> keys = call.headers("Idempotency-Key");
        if (keys.size() > 1) {
            throw Problem.MALFORMED.reject("Idempotency-Key is given twice");
        }
        for (String key : keys) {
            options = options.key(unquoted(key));
        }
        for (String header : messageHeaders) {
            int equals = header.indexOf('=');
            if (equals < 1) {
                throw Problem.MALFORMED.reject(
                        "Message-Header is " + Uri.abbreviate(header) + ": it must be name=value");
            }
            String name = header.substring(0, equals).trim();
            if (options.headers().containsKey(name)) {
                throw Problem.MALFORMED.reject("Message-Header " + Uri.abbreviate(name) + " is given twice");
            }
            options = options.header(
                    ReservedHeaders.checkedNotReserved(name),
                    header.substring(equals + 1).trim());
        }
        for (String json : call.headers("Message-Headers")) {
            options = withJsonHeaders(options, json);
        }
        if (!call.uri().query().isEmpty()) {
            for (SendOption<?> option : SendOption.PARAMETERS) {
                options = option.readQuery(options, call.uri());
            }
        }
        return options;
    }

    private static SendOptions withJsonHeaders(SendOptions options, String json) {
        SendOptions all = options;
        try {
            for (Map.Entry<String, byte[]> header :
                    MessageJson.members(json.getBytes(StandardCharsets.UTF_8)).entrySet()) {
                if (all.headers().containsKey(header.getKey())) {
                    throw new IOException(Uri.abbreviate(header.getKey()) + " is given twice");
                }
                all = all.header(
                        ReservedHeaders.checkedNotReserved(header.getKey()),
                        MessageJson.text(header.getKey(), header.getValue()));
            }
        } catch (IOException e) {
            throw Problem.MALFORMED.reject(
                    "Message-Headers must be a JSON object of strings, such as {\"source\":\"shop\"}: "
                            + Json.errorMessage(e));
        }
        return all;
    }

    /** The IETF draft for this header specifies the key as a quoted string. */
    private static String unquoted(String key) {
        return key.length() <= MAX_KEY_LENGTH && key.matches("\"([^\"\\\\]|\\\\[\"\\\\])+\"")
                ? key.substring(1, key.length() - 1).replaceAll("\\\\(.)", "$1")
                : key;
    }

    /**
     * Returns each {@code name=value} pair. {@code fetch} joins repeated headers into one, separated by a comma and a
     * space. If a name repeats within one header, as in {@code tag=a, tag=b}, the rest is part of the value.
     */
    private static List<String> messageHeaders(Call call, Pattern pair) {
        List<String> headers = new ArrayList<>();
        for (String header : call.headers("Message-Header")) {
            List<String> parts = List.of(header.split(", "));
            boolean several = parts.stream().allMatch(part -> pair.matcher(part).matches())
                    && parts.stream()
                                    .map(part -> part.substring(0, part.indexOf('=')))
                                    .distinct()
                                    .count()
                            == parts.size();
            headers.addAll(several ? parts : List.of(header));
        }
        return headers;
    }

    /** Reads messages that name their queues: {@code {"sends":[{"queue":"mails","payload":"hi"}]}}. */
    static List<Outgoing> sends(byte[] body) {
        try {
            return sends(MessageJson.members(body));
        } catch (IOException e) {
            throw rejection("sends", e);
        }
    }

    /**
     * The body of an ack.
     *
     * @param sends null if the body has no such field
     */
    record Ack(@Nullable EncodedMessage result, @Nullable List<Outgoing> sends) {}

    /** Reads sends, a result in the form of a payload, or both. A field that is null counts as missing. */
    static Ack ack(byte[] body) {
        try {
            Map<String, byte[]> members = MessageJson.members(body);
            members.values().removeIf(SendJson::isNull);
            EncodedMessage result = removeValue(members, "result");
            for (String field : members.keySet()) {
                if (!field.equals("sends")) {
                    throw new IOException(Uri.abbreviate(field) + " is not a field of an ack");
                }
            }
            return new Ack(result, members.isEmpty() ? null : sends(members));
        } catch (IOException e) {
            throw Problem.MALFORMED.reject(
                    "nothing was acknowledged: the body must have a result, {\"result\":…}, messages to send,"
                            + " {\"sends\":[{\"queue\":…,\"payload\":…}]}, or both: " + Json.errorMessage(e));
        }
    }

    /** Parses {@code {"progress":…}}, whose value is written like the result of an ack. */
    static EncodedMessage progress(byte[] body) {
        try {
            Map<String, byte[]> members = MessageJson.members(body);
            members.values().removeIf(SendJson::isNull);
            EncodedMessage progress = removeValue(members, "progress");
            if (!members.isEmpty()) {
                throw new IOException(Uri.abbreviate(members.keySet().iterator().next()) + " is not one of its fields");
            } else if (progress == null) {
                throw new IOException("the value is missing or null");
            }
            return progress;
        } catch (IOException e) {
            throw Problem.MALFORMED.reject(
                    "the progress was not stored: the body must be like {\"progress\":{\"done\":3,\"total\":10}}: "
                            + Json.errorMessage(e));
        }
    }

    private static @Nullable EncodedMessage removeValue(Map<String, byte[]> members, String field) throws IOException {
        String base64 = field + "Base64";
        if (members.containsKey(field) && Arrays.equals(members.get(base64), EMPTY_STRING)) {
            members.remove(base64); // some encoders write an unset field like this, and it would replace the value
        }
        EncodedMessage value =
                members.containsKey(field) || members.containsKey(base64) ? message(members, field) : null;
        members.remove("contentType");
        return value;
    }

    /**
     * Returns the trace of a request with this many messages.
     *
     * @param compared whether a retry is compared with the first attempt. While older members run, its trace may count
     */
    static RequestTrace trace(Call call, InternalNode node, int messages, boolean compared) {
        RawQueues raw = compared ? node.rawQueues() : null;
        return raw == null || raw.supports(Feature.SEND_STATUS)
                ? RequestTrace.of(call::headers, messages)
                : RequestTrace.NONE;
    }

    /** Checks that the client may send to every queue, and returns the callback that adds the messages. */
    static Consumer<Sends> permitted(Call call, InternalNode node, List<Outgoing> outgoing) {
        outgoing.forEach(item -> Operation.SEND.authorize(call.principal()::check, String.valueOf(item.queue()), null));
        RequestTrace trace = trace(call, node, outgoing.size(), true);
        return sends -> {
            for (Outgoing item : outgoing) {
                String queue = Uri.queueName(String.valueOf(item.queue()));
                warn(call, node, queue, item.options());
                sends.send(
                        node.queue(queue, PayloadCodec.raw()),
                        withPermittedOrigin(item.message(), queue, call.principal()),
                        trace.addTo(
                                item.options(),
                                item.message().contentType(),
                                item.message().headers()));
            }
        };
    }

    /** Tells the sender if the queue's settings and these options defeat each other. */
    static void warn(Call call, InternalNode node, String queue, SendOptions options) {
        if (Effects.dependOnSettings(options)) {
            call.warn(Effects.ofSend(node.replicatedStats(queue), options, node::replicatedStats));
        }
    }

    /** Applies {@link Origin#permitted} to a message that was parsed here. */
    static EncodedMessage withPermittedOrigin(EncodedMessage message, String queue, Principal sender) {
        if (!message.headers().containsKey(ReservedHeaders.ORIGIN)) {
            return message;
        }
        Map<String, String> headers =
                Origin.permitted(message.headers(), queue, source -> sender.may(ClientRole.SEND, source));
        return new EncodedMessage(0, message.payload(), message.contentType(), headers, Instant.EPOCH, null);
    }

    /**
     * @param name the name of the messages array
     */
    static Problem.Rejection rejection(String name, IOException e) {
        return Problem.MALFORMED.reject(
                "the body does not say what to send, {\"" + name + "\":[{\"payload\":…}]}: " + Json.errorMessage(e));
    }

    private static List<Outgoing> sends(Map<String, byte[]> members) throws IOException {
        byte[] list = members.remove("sends");
        List<byte[]> elements = list == null ? null : MessageJson.elements(list);
        if (elements == null || !members.isEmpty()) {
            throw new IOException("it must be an object with an array \"sends\" and nothing else");
        }
        var outgoing = new ArrayList<Outgoing>();
        for (byte[] element : elements) {
            outgoing.add(parseOutgoing(outgoing.size() + 1, element, true));
        }
        return outgoing;
    }

    private static Map<String, byte[]> members(String label, byte[] json) throws IOException {
        if (json[0] != '{') {
            throw new IOException(
                    label + " is " + Uri.abbreviate(new String(json, StandardCharsets.UTF_8)) + ", not an object");
        }
        return MessageJson.membersOfCompact(json);
    }

    static EncodedMessage message(byte[] payload, String contentType) {
        return new EncodedMessage(0, payload, contentType, Map.of(), Instant.EPOCH, null);
    }

    /**
     * Parses one message from valid, compact JSON.
     *
     * @param number the position of this message, for error messages
     */
    public static Outgoing parseOutgoing(int number, byte[] json, boolean toQueue) throws IOException {
        try {
            return parseOutgoing(members("it", json), toQueue);
        } catch (IOException | IllegalArgumentException e) {
            throw new IOException("message " + number + ": " + e.getMessage(), e);
        }
    }

    private static Outgoing parseOutgoing(Map<String, byte[]> members, boolean toQueue) throws IOException {
        members.entrySet().removeIf(member -> isOptional(member.getKey()) && isNull(member.getValue()));
        EncodedMessage message = message(members, "payload");
        String queue = toQueue ? text("queue", members.remove("queue")) : null;
        if (toQueue && queue == null) {
            throw new IOException("it has no queue");
        }
        SendOptions options = SendOptions.none();
        byte[] headersJson = members.remove("headers");
        if (headersJson != null) {
            Map<String, String> headers = headers(headersJson);
            Map<String, String> reserved = ReservedHeaders.extractDescriptive(headers);
            message = new EncodedMessage(0, message.payload(), message.contentType(), reserved, Instant.EPOCH, null);
            headers.keySet().forEach(ReservedHeaders::checkedNotReserved);
            options = new SendOptions(null, headers, null, null, null);
        }
        for (Map.Entry<String, byte[]> member : members.entrySet()) {
            SendOption<?> option = SendOption.named(member.getKey());
            if (option == null) {
                throw new IOException(Uri.abbreviate(member.getKey()) + " is not a field of a message");
            }
            options = option.readJson(options, member.getValue());
        }
        return new Outgoing(message, queue, options);
    }

    /** Whether null stands for a missing value in this field. As a payload, it is a value. */
    private static boolean isOptional(String field) {
        return SendOption.named(field) != null || OPTIONAL_FIELDS.contains(field);
    }

    /** Whether this JSON value, which has no white space around it, is null. */
    public static boolean isNull(byte[] json) {
        return json.length == 4 && json[0] == 'n';
    }

    /**
     * Parses a message in the form that responses use: {@code payload} is JSON, or text for other content types;
     * {@code payloadBase64} holds arbitrary bytes.
     *
     * @param field {@code payload}, or the name that takes its place
     */
    private static EncodedMessage message(Map<String, byte[]> members, String field) throws IOException {
        byte[] payload = members.remove(field);
        String base64Field = field + "Base64";
        String base64 = text(base64Field, members.remove(base64Field));
        String declaredType = text("contentType", members.remove("contentType"));
        if (declaredType != null) {
            checkContentType(declaredType);
        }
        if (base64 != null) {
            try {
                return message(
                        Base64.getDecoder().decode(base64), declaredType == null ? MessageJson.OCTETS : declaredType);
            } catch (IllegalArgumentException e) {
                throw new IOException(base64Field + " is not Base64", e);
            }
        }
        if (payload == null) {
            throw new IOException("it has no payload");
        }
        if (declaredType == null || MessageJson.isJson(declaredType)) {
            return message(payload, declaredType == null ? Response.JSON : declaredType);
        }
        String text = MessageJson.text(field + " of " + declaredType, payload);
        try {
            ByteBuffer bytes = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text));
            byte[] encoded = new byte[bytes.remaining()];
            bytes.get(encoded);
            return message(encoded, declaredType);
        } catch (CharacterCodingException e) {
            throw new IOException(
                    field + " has an unpaired surrogate, so it is not valid text: send it as " + base64Field, e);
        }
    }

    /** Throws unless the type can be sent as an HTTP header, as consumers may receive it. */
    public static void checkContentType(String type) throws IOException {
        if (!QueueRoutes.CONTENT_TYPE.matcher(type).matches()) {
            throw new IOException("contentType must be at most 255 printable ASCII characters");
        }
    }

    private static Map<String, String> headers(byte[] json) throws IOException {
        var headers = new LinkedHashMap<String, String>();
        for (Map.Entry<String, byte[]> header : members("headers", json).entrySet()) {
            if (!isNull(header.getValue())) {
                headers.put(header.getKey(), MessageJson.text(header.getKey(), header.getValue()));
            }
        }
        return headers;
    }

    private static @Nullable String text(String name, byte @Nullable [] json) throws IOException {
        return json == null ? null : MessageJson.text(name, json);
    }
}
