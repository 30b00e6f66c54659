package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.raftqueue.server.client.MediaTypes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Encodes a message as an element of {@code {"messages":[…]}}. */
public final class Payload {
    private static final JsonFactory JSON = new JsonFactory();

    private Payload() {}

    public static String quoted(String text) {
        return '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
    }

    /**
     * Encodes a message. Without a content type, the body is classified as a node would: as JSON if it parses,
     * otherwise as text if it is UTF-8.
     *
     * @param fields further fields, whose values are already JSON, such as {@code "key"} and {@code "A-1"} with its
     *     quotes
     */
    static byte[] message(byte[] body, @Nullable String contentType, Map<String, String> fields) {
        var out = new ByteArrayOutputStream(body.length + 100);
        byte[] bare = stripBom(body);
        boolean json = (contentType == null || MediaTypes.isJson(contentType)) && isJson(bare);
        if (json) {
            out.writeBytes(ascii("{\"payload\":"));
            out.writeBytes(bare);
        } else {
            out.writeBytes(ascii("{\"payloadBase64\":\""));
            out.writeBytes(Base64.getEncoder().encode(body));
            out.write('"');
        }
        if (contentType != null || !json) {
            String type = contentType != null
                    ? contentType
                    : isUtf8(body) ? "text/plain; charset=utf-8" : "application/octet-stream";
            out.writeBytes((",\"contentType\":" + quoted(type)).getBytes(StandardCharsets.UTF_8));
        }
        fields.forEach(
                (name, value) -> out.writeBytes((",\"" + name + "\":" + value).getBytes(StandardCharsets.UTF_8)));
        out.write('}');
        return out.toByteArray();
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static boolean isUtf8(byte[] bytes) {
        return text(bytes) != null;
    }

    /** Decodes the bytes, or returns null if they are not UTF-8. */
    private static @Nullable String text(byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            return null;
        }
    }

    private static boolean isJson(byte[] bytes) {
        String text = text(bytes); // given bytes, the parser would also accept UTF-16, which a node rejects
        if (text == null) {
            return false;
        }
        try (JsonParser parser = JSON.createParser(text)) {
            if (parser.nextToken() == null) {
                return false;
            }
            parser.skipChildren();
            parser.finishToken();
            return parser.nextToken() == null;
        } catch (IOException e) {
            return false;
        }
    }

    /** Strips a UTF-8 byte order mark. */
    static byte[] stripBom(byte[] text) {
        boolean hasBom = text.length >= 3 && text[0] == (byte) 0xEF && text[1] == (byte) 0xBB && text[2] == (byte) 0xBF;
        return hasBom ? Arrays.copyOfRange(text, 3, text.length) : text;
    }
}
