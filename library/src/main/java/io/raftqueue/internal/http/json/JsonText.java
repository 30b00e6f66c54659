package io.raftqueue.internal.http.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;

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

    private JsonText() {}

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
        return replaceUnpairedSurrogates(text.getBuffer());
    }

    private static String replaceUnpairedSurrogates(CharSequence text) {
        var valid = new StringBuilder(text.length());
        text.toString()
                .codePoints()
                .forEach(c -> valid.appendCodePoint(Character.getType(c) == Character.SURROGATE ? 0xfffd : c));
        return valid.toString();
    }
}
