package io.raftqueue.internal.http.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes JSON with Jackson, escaped exactly as by {@link Json#quote(String)}. Only messages and the responses to sends
 * and settlements, which are on the hot path, are written without it.
 */
public final class JsonText {
    private static final JsonFactory FACTORY = new JsonFactoryBuilder()
            .disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE)
            .build();

    /** Writes the fields of an object. */
    public interface Fields {
        void write(JsonGenerator json) throws IOException;
    }

    /** Writes the fields of the object for one element of an array. */
    public interface Element<T> {
        void write(JsonGenerator json, T element) throws IOException;
    }

    private JsonText() {}

    /** Writes a field whose value is an array of objects. */
    public static <T> void writeObjects(JsonGenerator json, String name, Iterable<T> elements, Element<T> fields)
            throws IOException {
        json.writeArrayFieldStart(name);
        for (T element : elements) {
            json.writeStartObject();
            fields.write(json, element);
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    /** Writes a field whose value is an array of strings. */
    public static void writeStrings(JsonGenerator json, String name, Iterable<String> elements) throws IOException {
        json.writeArrayFieldStart(name);
        for (String element : elements) {
            json.writeString(element);
        }
        json.writeEndArray();
    }

    /** Writes each entry as a field. */
    public static void writeFields(JsonGenerator json, Map<String, String> fields) throws IOException {
        for (Map.Entry<String, String> field : fields.entrySet()) {
            json.writeStringField(field.getKey(), field.getValue());
        }
    }

    /** Writes a field, unless its value is null. */
    public static void writeIfPresent(JsonGenerator json, String name, @Nullable String value) throws IOException {
        if (value != null) {
            json.writeStringField(name, value);
        }
    }

    /** Returns an object with one number, such as {@code {"purged":3}}. */
    public static String count(String name, long number) {
        return object(json -> json.writeNumberField(name, number));
    }

    /** Returns an object with these fields. Unpaired surrogates, which UTF-8 cannot encode, become U+FFFD. */
    public static String object(Fields fields) {
        var text = new StringWriter();
        try (JsonGenerator json = FACTORY.createGenerator(text)) {
            json.writeStartObject();
            fields.write(json);
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return replaceUnpairedSurrogates(text.toString());
    }

    private static String replaceUnpairedSurrogates(String text) {
        if (text.chars().noneMatch(c -> Character.isSurrogate((char) c))) {
            return text;
        }
        var valid = new StringBuilder(text.length());
        text.codePoints().forEach(c -> valid.appendCodePoint(Character.getType(c) == Character.SURROGATE ? 0xfffd : c));
        return valid.toString();
    }
}
