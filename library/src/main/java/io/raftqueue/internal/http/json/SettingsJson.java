package io.raftqueue.internal.http.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.model.settings.QueueDefinition;
import io.raftqueue.internal.model.settings.QueueSetting;
import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Converts queue settings to and from JSON. Limits are integers; durations are strings such as {@code "30s"}.
 *
 * <p>{@code PUT} accepts {@code fifo} only when it creates the queue. In {@code labels}, which holds SQS tags and attributes, a
 * value sets a label and {@code null} removes it. The tag {@code team} has the name {@code tag:team}.
 */
public final class SettingsJson {
    private SettingsJson() {}

    /**
     * A partial update of a queue.
     *
     * @param settings valid values by name
     * @param fifo null if it is not stated
     */
    public record Update(
            Map<String, String> settings,
            @Nullable Boolean fifo,
            Map<String, String> putLabels,
            Set<String> removeLabels) {
        /** Returns the queue that the update names for dead letters, or null if it names none. */
        public @Nullable String deadLetterQueue() {
            String queue = settings.getOrDefault(QueueSetting.DEAD_LETTER_QUEUE.name(), "");
            return queue.isEmpty() ? null : queue;
        }

        /** Whether it changes nothing that only SQS has. */
        public boolean hasOnlySettings() {
            return fifo == null && putLabels.isEmpty() && removeLabels.isEmpty();
        }
    }

    /** Writes what was added after 0.2.0 only if it is set, because some generated clients fail on unknown fields. */
    public static void write(JsonGenerator json, String field, QueueDefinition queue) throws IOException {
        json.writeObjectFieldStart(field);
        for (QueueSetting setting : queue.shown()) {
            json.writeFieldName(setting.name());
            json.writeRawValue(value(setting, queue.text(setting)));
        }
        if (queue.fifo()) {
            json.writeBooleanField("fifo", true);
        }
        if (!queue.labels().isEmpty()) {
            json.writeObjectFieldStart("labels");
            JsonText.writeFields(json, queue.labels());
            json.writeEndObject();
        }
        json.writeEndObject();
    }

    /** Returns a valid value of one setting as JSON. */
    public static String value(QueueSetting setting, String text) {
        return isText(setting) ? Json.quote(text) : text;
    }

    /**
     * Parses a partial update. Omitted settings and labels keep their values, so an empty body changes nothing. Null
     * unsets an optional setting or a label.
     */
    public static Update read(byte[] body) throws IOException {
        Map<String, String> changes = new LinkedHashMap<>();
        Map<String, String> putLabels = new LinkedHashMap<>();
        Set<String> removeLabels = new HashSet<>();
        Set<String> seen = new HashSet<>();
        boolean[] fifo = {false};
        if (body.length > 0) {
            Json.object(body, (name, value) -> {
                switch (name) {
                    case "fifo" -> fifo[0] = Json.flag(name, value);
                    case "labels" -> readLabels(value, putLabels, removeLabels);
                    default -> changes.put(name, text(QueueSetting.named(name), value));
                }
                if (!seen.add(name)) {
                    throw new IOException(name + " appears twice");
                }
            });
        }
        return new Update(changes, seen.contains("fifo") ? fifo[0] : null, putLabels, removeLabels);
    }

    private static void readLabels(JsonParser labels, Map<String, String> put, Set<String> remove) throws IOException {
        if (labels.currentToken() != JsonToken.START_OBJECT) {
            throw new IOException("labels is " + Json.kind(labels.currentToken()) + ", not an object");
        }
        while (labels.nextToken() == JsonToken.FIELD_NAME) {
            String name = labels.currentName();
            if (put.containsKey(name) || remove.contains(name)) {
                throw new IOException("label " + Uri.abbreviate(name) + " appears twice");
            } else if (labels.nextToken() == JsonToken.VALUE_NULL) {
                remove.add(name);
            } else {
                put.put(name, Json.text("label " + Uri.abbreviate(name), labels));
            }
        }
    }

    private static String text(QueueSetting setting, JsonParser value) throws IOException {
        if (setting.optional() && value.currentToken() == JsonToken.VALUE_NULL) {
            return "";
        } else if (value.currentToken() == JsonToken.VALUE_STRING && !isText(setting)) {
            throw new IllegalArgumentException(setting.name() + " is the text " + Uri.abbreviate(value.getText())
                    + ": it is " + setting.kind().syntax + ", without quotes");
        }
        String text = setting.kind() == QueueSetting.Kind.TEXT ? Json.text(setting.name(), value) : value.getText();
        return setting.checked(text); // before the parser descends into an object or array
    }

    /** Whether the value is a JSON string; limits and flags are not. */
    private static boolean isText(QueueSetting setting) {
        return setting.kind() == QueueSetting.Kind.TIME || setting.kind() == QueueSetting.Kind.TEXT;
    }
}
