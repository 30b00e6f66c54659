package io.raftqueue.internal.http.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.raftqueue.internal.http.ResponseBuffer;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes JSON. Input must be valid UTF-8, and every character is returned unchanged. A leading byte order
 * mark, which some editors and tools write, is skipped.
 */
public final class Json {
    private static final int MAX_DEPTH = 10_000;

    // The body size is already limited, so Jackson only has to limit nesting. Applications bring their own Jackson
    // version, so this uses only the 2.15 API; names keep its limit of 50,000 characters.
    private static final JsonFactory FACTORY = new JsonFactoryBuilder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(MAX_DEPTH)
                    .maxStringLength(Integer.MAX_VALUE)
                    .maxNumberLength(Integer.MAX_VALUE)
                    .build())
            // Names come from clients, so they must not fill a cache.
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
            .build();

    private Json() {}

    /** Returns a parser for these bytes, which must be UTF-8. */
    public static JsonParser parser(byte[] bytes) throws IOException {
        CharBuffer chars;
        try {
            chars = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes, startOffset(bytes), bytes.length - startOffset(bytes)));
        } catch (CharacterCodingException e) {
            throw new IOException("it is not UTF-8", e);
        }
        return FACTORY.createParser(chars.array(), chars.arrayOffset(), chars.remaining());
    }

    /** Returns the offset of the JSON, after the byte order mark if there is one. */
    private static int startOffset(byte[] bytes) {
        boolean hasBom =
                bytes.length >= 3 && bytes[0] == (byte) 0xef && bytes[1] == (byte) 0xbb && bytes[2] == (byte) 0xbf;
        return hasBom ? 3 : 0;
    }

    /** Receives one member of an object, with the parser at its value. */
    public interface Member {
        void read(String name, JsonParser value) throws IOException;
    }

    public static void object(byte[] bytes, Member visitor) throws IOException {
        try (JsonParser parser = parser(bytes)) {
            JsonToken first = parser.nextToken();
            if (first != JsonToken.START_OBJECT) {
                throw new IOException("it is " + kind(first) + ", not an object");
            }
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                String name = parser.currentName();
                parser.nextToken();
                visitor.read(name, parser);
            }
            expectEnd(parser);
        }
    }

    /** Returns an object of strings as JSON. */
    static String object(Map<String, String> members) {
        var json = new StringBuilder("{");
        members.forEach((name, value) -> {
            quote(json.append(json.length() == 1 ? "" : ","), name).append(':');
            quote(json, value);
        });
        return json.append('}').toString();
    }

    /** Returns the string at the parser's position. Throws for any other type of value. */
    public static String text(String name, JsonParser value) throws IOException {
        if (value.currentToken() != JsonToken.VALUE_STRING) {
            throw new IOException(name + " is " + kind(value.currentToken()) + ", not a string");
        }
        return value.getText();
    }

    /** Returns the boolean at the parser's position. Throws for any other type of value. */
    static boolean flag(String name, JsonParser value) throws IOException {
        if (!value.currentToken().isBoolean()) {
            throw new IOException(name + " is " + kind(value.currentToken()) + ", not true or false");
        }
        return value.getBooleanValue();
    }

    /** Returns the error message without the input excerpt that Jackson adds. */
    public static String errorMessage(IOException e) {
        if (e instanceof com.fasterxml.jackson.core.JsonProcessingException json) {
            String at = json.getLocation() == null
                    ? ""
                    : " (line " + json.getLocation().getLineNr() + ", column "
                            + json.getLocation().getColumnNr() + ")";
            return json.getOriginalMessage() + at;
        }
        return String.valueOf(e.getMessage());
    }

    public static void expectEnd(JsonParser parser) throws IOException {
        if (parser.nextToken() != null) {
            throw new IOException("something follows the value");
        }
    }

    /** Returns the JSON without whitespace between tokens, or null if the bytes are not a single JSON value. */
    public static byte @Nullable [] compact(byte[] bytes) {
        if (!isJson(bytes)) {
            return null;
        }
        var out = new ByteArrayOutputStream(bytes.length);
        compact(bytes, out::write);
        return out.toByteArray();
    }

    /** Whether the bytes are a single JSON value. Decodes incrementally to avoid a larger copy as characters. */
    public static boolean isJson(byte[] bytes) {
        var json = new ByteArrayInputStream(bytes, startOffset(bytes), bytes.length - startOffset(bytes));
        var characters = new InputStreamReader(json, StandardCharsets.UTF_8.newDecoder());
        try (JsonParser parser = FACTORY.createParser(characters)) {
            if (parser.nextToken() == null) {
                return false;
            }
            parser.skipChildren();
            expectEnd(parser);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Whether the bytes are a single JSON value that common parsers accept once it is {@linkplain
     * JsonSanitizer#sanitize sanitized}.
     */
    static boolean isReadable(byte[] bytes) {
        return isJson(bytes) && JsonSanitizer.findProblem(bytes) == null;
    }

    /** Explains why the bytes are not {@linkplain #isReadable readable}. */
    public static String unreadableReason(byte[] bytes) {
        try (JsonParser parser = parser(bytes)) {
            if (parser.nextToken() == null) {
                return "it is empty";
            }
            parser.skipChildren();
            expectEnd(parser);
            return String.valueOf(JsonSanitizer.findProblem(bytes));
        } catch (IOException e) {
            return "it is not JSON: " + errorMessage(e);
        }
    }

    /** Whether the bytes are a JSON object or array. */
    public static boolean isContainer(byte[] bytes) {
        byte[] json = compact(bytes);
        return json != null && (json[0] == '{' || json[0] == '[');
    }

    /** Whether an optional body is effectively empty. Many clients send one of these values in place of no body. */
    public static boolean isEmptyBody(byte[] body) {
        return body.length == 0
                || (body.length < 64
                        && Set.of("", "{}", "[]", "null", "\"\"")
                                .contains(new String(
                                                body,
                                                startOffset(body),
                                                body.length - startOffset(body),
                                                StandardCharsets.UTF_8)
                                        .replaceAll("\\s", "")));
    }

    /** Writes the JSON without whitespace between tokens. */
    public static void compact(byte[] json, IntConsumer out) {
        boolean inString = false;
        for (int i = startOffset(json); i < json.length; i++) {
            byte b = json[i];
            if (inString) {
                out.accept(b);
                if (b == '\\') {
                    out.accept(json[++i]);
                } else if (b == '"') {
                    inString = false;
                }
            } else if (b != ' ' && b != '\n' && b != '\r' && b != '\t') {
                out.accept(b);
                inString = b == '"';
            }
        }
    }

    /** Compacts the JSON in place, starting at index 0. The bytes after its new end are undefined. */
    public static void compactInPlace(byte[] json) {
        int[] end = {0};
        compact(json, b -> json[end[0]++] = (byte) b);
    }

    public static boolean isUtf8(byte[] bytes) {
        int ascii = 0;
        while (ascii < bytes.length && bytes[ascii] >= 0) {
            ascii++;
        }
        if (ascii == bytes.length) {
            return true;
        }
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        CharBuffer scratch = CharBuffer.allocate(Math.min(bytes.length + 1, 4_096));
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CoderResult result = CoderResult.OVERFLOW;
        while (result.isOverflow()) {
            result = decoder.decode(in, scratch.clear(), true);
        }
        return !result.isError();
    }

    /** Writes UTF-8 text as a JSON string. Only ASCII characters have to be escaped. */
    public static void quote(byte[] utf8, ResponseBuffer out) {
        out.write('"');
        for (byte b : utf8) {
            if ((b < ' ' && b >= 0) || b == '"' || b == '\\') {
                String quoted = quote(String.valueOf((char) b));
                out.write(quoted.substring(1, quoted.length() - 1));
            } else {
                out.write(b);
            }
        }
        out.write('"');
    }

    public static String quote(String text) {
        return quote(new StringBuilder(text.length() + 16), text).toString();
    }

    /** Appends the text as a JSON string, replacing unpaired surrogates with U+FFFD. */
    public static StringBuilder quote(StringBuilder out, String text) {
        out.append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '"' -> out.append("\\\"");
                case '\\' -> out.append("\\\\");
                case '\n' -> out.append("\\n");
                case '\r' -> out.append("\\r");
                case '\t' -> out.append("\\t");
                case '\b' -> out.append("\\b");
                case '\f' -> out.append("\\f");
                default -> {
                    if (Character.isHighSurrogate(c)
                            && i + 1 < text.length()
                            && Character.isLowSurrogate(text.charAt(i + 1))) {
                        out.append(c).append(text.charAt(++i));
                    } else if (Character.isSurrogate(c)) {
                        out.append('\ufffd');
                    } else if (c < ' ') {
                        out.append("\\u").append(HexFormat.of().toHexDigits(c));
                    } else {
                        out.append(c);
                    }
                }
            }
        }
        return out.append('"');
    }

    static String kind(@Nullable JsonToken token) {
        if (token == null) {
            return "nothing";
        }
        return switch (token) {
            case START_OBJECT -> "an object";
            case START_ARRAY -> "an array";
            case VALUE_STRING -> "a string";
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> "a number";
            case VALUE_TRUE, VALUE_FALSE -> "a boolean";
            case VALUE_NULL -> "null";
            default -> "something else";
        };
    }
}
