package io.raftqueue.internal.http.json;

import com.fasterxml.jackson.core.JsonParser;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.base.text.ContentTypes;
import io.raftqueue.internal.base.text.MessageSizes;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.ResponseBuffer;
import io.raftqueue.internal.http.Uri;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** The JSON of messages under {@code /queues}. */
public final class MessageJson {
    static final String FORM = "application/x-www-form-urlencoded";
    private static final int MAX_ELEMENTS = 100_000;

    /** A multiple of three, so that only the end has padding. */
    private static final int BASE64_STEP = 3 << 10;

    public static final String OCTETS = "application/octet-stream";

    /** How a payload is represented in a response. */
    public enum Form {
        JSON,
        TEXT,
        BYTES;

        public static Form of(String contentType, byte[] payload) {
            if (isJson(contentType) && Json.isReadable(payload)) {
                return JSON;
            }
            return ContentTypes.isUtf8Text(contentType) && Json.isUtf8(payload) ? TEXT : BYTES;
        }
    }

    private MessageJson() {}

    /**
     * Returns the response {@code {"messages":[…]}}.
     *
     * @param extraFields supplies additional fields for each message, each preceded by a comma
     * @param reserve called with the size of each allocation beforehand
     */
    public static Response list(
            List<EncodedMessage> messages, PayloadMode mode, IntFunction<String> extraFields, LongConsumer reserve) {
        var out = new ResponseBuffer(reserve);
        out.write("{\"messages\":[");
        for (int i = 0; i < messages.size(); i++) {
            out.write(i == 0 ? "{" : ",{");
            append(out, messages.get(i), mode, extraFields.apply(i));
        }
        out.write("]}\n");
        return Response.json(out).with("Cache-Control", "no-store");
    }

    public static long bytes(List<EncodedMessage> messages) {
        return messages.stream().mapToLong(MessageJson::bytes).sum();
    }

    /** Returns the approximate memory use of the payload and the headers. */
    public static long bytes(EncodedMessage message) {
        return message.payload().length + MessageSizes.headerBytes(message.contentType(), message.headers());
    }

    /** Writes the fields of a message and the closing brace. */
    public static void append(ResponseBuffer out, EncodedMessage message, PayloadMode mode, String extraFields) {
        out.write("\"id\":\"" + message.id() + "\",\"sentAt\":\"" + message.sentAt() + "\",\"contentType\":"
                + Json.quote(message.contentType()));
        if (message.key() != null) {
            out.write(",\"key\":" + Json.quote(message.key()));
        }
        var declared = new TreeMap<>(message.headers());
        for (String header : ReservedHeaders.OPTIONS) {
            String value = declared.remove(header);
            if (value != null) {
                out.write(SendOption.storedIn(header).fieldOfHeader(value));
            }
        }
        if (!declared.isEmpty()) {
            out.write(",\"headers\":" + Json.object(declared));
        }
        appendPayload(out, "payload", message, mode);
        out.write(extraFields + "}");
    }

    /** Writes a comma and the payload: as the field {@code name}, as that field with the suffix Base64, or as both. */
    @SuppressWarnings("ReferenceEquality")
    public static void appendPayload(ResponseBuffer out, String name, EncodedMessage message, PayloadMode mode) {
        byte[] payload = message.payload();
        Form form = mode.form(message.contentType(), payload);
        out.write(",\"" + name + (form == Form.BYTES ? "Base64\":" : "\":"));
        switch (form) {
            case JSON -> {
                byte[] sanitized = mode.embeddable(payload);
                Json.compact(sanitized, out::write);
                if (sanitized != payload) { // also include the exact bytes, for clients that need the original
                    out.write(",\"" + name + "Base64\":");
                    base64(payload, out);
                }
            }
            case TEXT -> Json.quote(payload, out);
            case BYTES -> base64(payload, out);
        }
    }

    /** Returns a comma and the progress, as {@link #appendPayload} writes it; nothing for null. */
    public static String progressField(@Nullable EncodedMessage progress, PayloadMode mode) {
        if (progress == null) {
            return "";
        }
        var out = new ResponseBuffer(bytes -> {}); // the value is so small that it fits into one chunk
        appendPayload(out, "progress", progress, mode);
        return new String(out.chunks().get(0), StandardCharsets.UTF_8);
    }

    public static void base64(byte[] bytes, ResponseBuffer out) {
        out.write('"');
        for (int from = 0; from < bytes.length; from += BASE64_STEP) {
            byte[] chunk = Arrays.copyOfRange(bytes, from, Math.min(bytes.length, from + BASE64_STEP));
            out.write(Base64.getEncoder().encode(chunk));
        }
        out.write('"');
    }

    public static boolean isJson(String contentType) {
        return ContentTypes.isJson(contentType);
    }

    /**
     * Returns the content type of a body. The type is sniffed if the request has none, has the default of {@code curl
     * -d}, or has a wildcard such as {@code *}{@code /*}.
     */
    public static String contentType(@Nullable String declared, byte[] body) {
        if (declared != null
                && !ContentTypes.withoutParameters(declared).equals(FORM)
                && !ContentTypes.withoutParameters(declared).endsWith("/*")) {
            return declared;
        }
        if (Json.isJson(body)) {
            return Response.JSON;
        }
        return Json.isUtf8(body) ? Response.TEXT : OCTETS;
    }

    /**
     * Returns the compacted elements of a JSON array, or null if the body is not an array. Throws if there are too many
     * for a batch.
     */
    public static @Nullable List<byte[]> elements(byte[] body) {
        byte[] json = Json.compact(body);
        return json == null || json[0] != '[' ? null : parts(json);
    }

    /** Returns the compacted members of a JSON object, in order. */
    public static Map<String, byte[]> members(byte[] body) throws IOException {
        byte[] json = Json.compact(body);
        if (json == null) {
            throw new IOException(Json.unreadableReason(body));
        }
        return membersOfCompact(json);
    }

    /** Returns the members of JSON that is already validated and compact. */
    public static Map<String, byte[]> membersOfCompact(byte[] json) throws IOException {
        if (json[0] != '{') {
            throw new IOException("it is not a JSON object");
        }
        Map<String, byte[]> members = new LinkedHashMap<>();
        for (byte[] part : parts(json)) {
            int value = JsonSplitter.endOfString(part, 0) + 2;
            String name = name(part, 0);
            if (members.put(name, Arrays.copyOfRange(part, value, part.length)) != null) {
                throw new IOException(Uri.abbreviate(name) + " appears twice");
            }
        }
        return members;
    }

    /** Returns the name of the member that starts at {@code begin}. */
    public static String name(byte[] json, int begin) throws IOException {
        return text(Arrays.copyOfRange(json, begin, JsonSplitter.endOfString(json, begin) + 1));
    }

    /**
     * Decodes a JSON string that is already validated. Creating a parser per string would dominate the time of a large
     * batch.
     */
    public static String text(byte[] string) throws IOException {
        for (byte b : string) {
            if (b == '\\') {
                try (JsonParser parser = Json.parser(string)) {
                    parser.nextToken();
                    return parser.getText();
                }
            }
        }
        return new String(string, 1, string.length - 2, StandardCharsets.UTF_8);
    }

    /** Decodes the valid, compact JSON of a field that must be a string. */
    public static String text(String field, byte[] json) throws IOException {
        if (json[0] != '"') {
            throw new IOException(Uri.abbreviate(field) + " is "
                    + Uri.abbreviate(new String(json, StandardCharsets.UTF_8)) + ", not a string");
        }
        return text(json);
    }

    private static List<byte[]> parts(byte[] json) {
        var parts = new ArrayList<byte[]>();
        for (var next = new JsonSplitter(json, 1); next.next(); ) {
            checkCount(parts.size());
            parts.add(Arrays.copyOfRange(json, next.begin, next.end));
        }
        return parts;
    }

    /**
     * Rejects the request with 413 if a batch has too many messages.
     *
     * @param before the number of parts before this one
     */
    public static void checkCount(int before) {
        if (before == MAX_ELEMENTS) {
            throw Problem.TOO_LARGE.reject("the batch has more than " + MAX_ELEMENTS
                    + " messages; none was stored: split it into smaller batches");
        }
    }
}
