package io.raftqueue.internal.http.sqs;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.raftqueue.internal.http.json.Json;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads the body of a JSON request in one pass. Unknown fields are skipped, and null counts as absent. */
final class JsonReader {
    private interface Element<T> {
        T read() throws IOException;
    }

    private final JsonParser parser;
    private final Action action;
    private int valueCount;

    private JsonReader(JsonParser parser, Action action) {
        this.parser = parser;
        this.action = action;
    }

    static Struct read(byte[] body, Action action) {
        try (JsonParser parser = Json.parser(body)) {
            if (parser.nextToken() == null) {
                return new Struct();
            }
            Struct request = new JsonReader(parser, action).struct("the body", 0);
            Json.expectEnd(parser);
            return request;
        } catch (IOException e) {
            throw SqsError.INVALID_PARAMETER_VALUE.exception("the request is malformed: " + Json.errorMessage(e));
        }
    }

    private Struct struct(String name, int depth) throws IOException {
        expect(JsonToken.START_OBJECT, name, "an object");
        countValue();
        var struct = new Struct();
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            Field field = Field.ofJson(parser.currentName());
            if (parser.nextToken() == JsonToken.VALUE_NULL || field == null || !field.occursAt(action, depth)) {
                parser.skipChildren();
            } else {
                struct.with(field, value(field, depth));
            }
        }
        return struct;
    }

    private Object value(Field field, int depth) throws IOException {
        return switch (field.shape) {
            case TEXT -> text(field);
            case TEXT_LIST -> list(field, () -> text(field));
            case TEXT_MAP -> map(field, () -> text(field));
            case STRUCT_LIST -> list(field, () -> struct("an element of " + field.jsonName, depth + 1));
            case STRUCT_MAP -> map(field, () -> struct("an element of " + field.jsonName, depth + 1));
        };
    }

    private String text(Field field) throws IOException {
        JsonToken token = parser.currentToken();
        if (token == null || !token.isScalarValue() || token == JsonToken.VALUE_NULL) {
            throw new IOException(field.jsonName + " has a value that is neither a string nor a number");
        }
        countValue();
        return parser.getText();
    }

    /** The limits of single lists and maps are not enough, because nesting multiplies them. */
    private void countValue() throws IOException {
        if (++valueCount > Field.MAX_VALUES) {
            throw new IOException("it has more than " + Field.MAX_VALUES + " values");
        }
    }

    private <T> List<T> list(Field field, Element<T> element) throws IOException {
        expect(JsonToken.START_ARRAY, field.jsonName, "an array");
        var list = new ArrayList<T>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            field.checkSize(list.size() + 1);
            list.add(element.read());
        }
        return list;
    }

    private <T> Map<String, T> map(Field field, Element<T> element) throws IOException {
        expect(JsonToken.START_OBJECT, field.jsonName, "an object");
        var map = new LinkedHashMap<String, T>();
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            field.checkSize(map.size() + 1);
            String key = parser.currentName();
            if (parser.nextToken() != JsonToken.VALUE_NULL) {
                map.put(key, element.read());
            }
        }
        return map;
    }

    private void expect(JsonToken token, String name, String kind) throws IOException {
        if (parser.currentToken() != token) {
            throw new IOException(name + " is not " + kind);
        }
    }
}
