package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.json.Json;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the form of a Query request. The dots in a name such as {@code MessageAttribute.1.Value.DataType} are the path
 * to its value, and lists and maps are numbered. Unknown parameters are ignored.
 */
final class QueryReader {
    private static final byte[] ACTION = "Action=".getBytes(StandardCharsets.US_ASCII);

    private static final int MAX_SEGMENTS = 8;
    private static final int MAX_INDEX_DIGITS = 4;

    /** The parameters whose names start with the same segments. */
    private static final class Node {
        final Map<String, Node> children = new HashMap<>();

        @Nullable
        String value;
    }

    private final Action action;

    private QueryReader(Action action) {
        this.action = action;
    }

    /** Returns the value of {@code Action}, not decoded, or null if there is none and the form is no SQS request. */
    static @Nullable String actionName(byte[] form) {
        for (int start = 0; start < form.length; ) {
            int end = indexOf('&', form, start, form.length);
            int value = start + ACTION.length;
            if (value <= end && Arrays.equals(form, start, value, ACTION, 0, ACTION.length)) {
                return new String(form, value, end - value, StandardCharsets.UTF_8);
            }
            start = end + 1;
        }
        return null;
    }

    /** Returns the query of a URL as a form. The server reads each byte of it as one character. */
    static byte[] bytes(String rawQuery) {
        return rawQuery.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Returns one form with the parameters of both. */
    static byte[] join(byte[] first, byte[] second) {
        return ByteBuffer.allocate(first.length + 1 + second.length)
                .put(first)
                .put((byte) '&')
                .put(second)
                .array();
    }

    static Struct read(byte[] form, Action action) {
        return new QueryReader(action).struct(parse(form), 0);
    }

    private static Node parse(byte[] form) {
        var root = new Node();
        int count = 0;
        for (int start = 0; start < form.length; ) {
            if (++count > Field.MAX_VALUES) {
                throw malformed("it has more than " + Field.MAX_VALUES + " parameters");
            }
            int end = indexOf('&', form, start, form.length);
            int equals = indexOf('=', form, start, end);
            String name = decode(form, start, equals);
            Node node = root;
            for (String segment : name.split("\\.", MAX_SEGMENTS)) {
                node = node.children.computeIfAbsent(segment, unused -> new Node());
            }
            if (node.value != null && !name.isEmpty()) {
                throw malformed(Uri.abbreviate(name) + " is given twice");
            }
            node.value = decode(form, Math.min(equals + 1, end), end);
            start = end + 1;
        }
        return root;
    }

    /** Returns the position of the character, or {@code to} if it does not occur. */
    private static int indexOf(char c, byte[] bytes, int from, int to) {
        int i = from;
        while (i < to && bytes[i] != c) {
            i++;
        }
        return i;
    }

    private static String decode(byte[] form, int from, int to) {
        var bytes = new byte[to - from];
        int length = 0;
        for (int i = from; i < to; i++) {
            if (form[i] != '%') {
                bytes[length++] = form[i] == '+' ? (byte) ' ' : form[i];
            } else if (i + 2 < to
                    && HexFormat.isHexDigit(form[i + 1] & 0xff)
                    && HexFormat.isHexDigit(form[i + 2] & 0xff)) {
                bytes[length++] =
                        (byte) (HexFormat.fromHexDigit(form[i + 1]) << 4 | HexFormat.fromHexDigit(form[i + 2]));
                i += 2;
            } else {
                throw malformed("it has a % that is not followed by two hex digits");
            }
        }
        if (!Json.isUtf8(bytes)) { // the unused end is zeros, which are valid
            throw malformed("it is not UTF-8 after percent-decoding");
        }
        return new String(bytes, 0, length, StandardCharsets.UTF_8);
    }

    private Struct struct(Node node, int depth) {
        var struct = new Struct();
        node.children.forEach((name, child) -> {
            Field field = Field.ofQuery(name, action);
            if (field != null && field.occursAt(action, depth)) {
                struct.with(field, value(field, child, depth));
            }
        });
        return struct;
    }

    private @Nullable Object value(Field field, Node node, int depth) {
        return switch (field.shape) {
            case TEXT -> node.value;
            case TEXT_LIST ->
                elements(field, node).stream().map(QueryReader::text).toList();
            case TEXT_MAP -> map(field, node, QueryReader::text);
            case STRUCT_LIST ->
                elements(field, node).stream()
                        .map(entry -> struct(entry, depth + 1))
                        .toList();
            case STRUCT_MAP -> map(field, node, value -> struct(value, depth + 1));
        };
    }

    private static String text(Node node) {
        return node.value == null ? "" : node.value;
    }

    /** Returns the elements in the order of their numbers. A single element needs no number. */
    private static List<Node> elements(Field field, Node node) {
        var numbered = new TreeMap<Integer, Node>();
        node.children.forEach((index, child) -> {
            if (!index.isEmpty() && Text.isDigits(index)) {
                if (index.length() > MAX_INDEX_DIGITS || numbered.put(Integer.valueOf(index), child) != null) {
                    throw malformed("the elements of " + field.jsonName + " are not numbered 1, 2, 3 and so on");
                }
            }
        });
        field.checkSize(numbered.size());
        boolean single = numbered.isEmpty() && !(text(node).isEmpty() && node.children.isEmpty());
        return single ? List.of(node) : new ArrayList<>(numbered.values());
    }

    private static <T> Map<String, T> map(Field field, Node node, Function<Node, T> reader) {
        var map = new LinkedHashMap<String, T>();
        for (Node element : elements(field, node)) {
            Node key = element.children.get(field.keyName());
            if (key == null) {
                throw malformed("an element of " + field.jsonName + " has no " + field.keyName());
            }
            if (map.put(text(key), reader.apply(element.children.getOrDefault("Value", new Node()))) != null) {
                throw malformed(field.jsonName + " has " + Uri.abbreviate(text(key)) + " twice");
            }
        }
        return map;
    }

    private static SqsException malformed(String reason) {
        return SqsError.INVALID_PARAMETER_VALUE.exception("the form is malformed: " + reason);
    }
}
