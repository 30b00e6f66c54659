package io.raftqueue.internal.http.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.raftqueue.QueueSettings;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.settings.QueueSetting;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Converts queue settings to and from JSON. Limits are integers; durations are strings such as {@code "30s"}. */
public final class SettingsJson {
    private SettingsJson() {}

    public static StringBuilder write(StringBuilder json, QueueSettings settings) {
        char before = '{';
        for (QueueSetting setting : QueueSetting.ALL) {
            String text = setting.text(settings);
            json.append(before).append('"').append(setting.name()).append("\":");
            json.append(isText(setting) ? "\"" + text + "\"" : text);
            before = ',';
        }
        return json.append('}');
    }

    /** Parses a partial update. Omitted settings keep their values, so an empty body changes nothing. */
    public static UnaryOperator<QueueSettings> read(byte[] body) throws IOException {
        Map<QueueSetting, Long> changes = new LinkedHashMap<>();
        if (body.length > 0) {
            Json.object(body, (name, value) -> {
                QueueSetting setting = QueueSetting.named(name);
                if (changes.put(setting, value(setting, value)) != null) {
                    throw new IOException(name + " appears twice");
                }
            });
        }
        return QueueSetting.change(changes);
    }

    private static long value(QueueSetting setting, JsonParser value) throws IOException {
        if (value.currentToken() == JsonToken.VALUE_STRING && !isText(setting)) {
            throw new IllegalArgumentException(setting.name() + " is the text " + Uri.abbreviate(value.getText())
                    + ": it is " + setting.kind().syntax + ", without quotes");
        }
        return setting.parse(value.getText());
    }

    /** Whether the value is a JSON string; limits and flags are not. */
    private static boolean isText(QueueSetting setting) {
        return setting.kind() == QueueSetting.Kind.TIME;
    }
}
