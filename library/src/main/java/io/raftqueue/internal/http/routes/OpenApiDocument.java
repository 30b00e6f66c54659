package io.raftqueue.internal.http.routes;

import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.http.json.SettingsJson;
import io.raftqueue.internal.model.settings.QueueSetting;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** The document of {@code GET /openapi.json}: the resource of that name, completed with the table of queue settings. */
final class OpenApiDocument {
    private static final String PROPERTIES = "\"properties\": {\n";

    private OpenApiDocument() {}

    /** Inserts text instead of rewriting the document, which is laid out for people to read. */
    static byte[] bytes() {
        var document = new StringBuilder(resource());
        int at = document.indexOf(PROPERTIES, document.indexOf("\"Settings\": {")) + PROPERTIES.length();
        var properties = new StringBuilder();
        for (QueueSetting setting : QueueSetting.ALL) {
            properties.append("          " + Json.quote(setting.name()) + ": " + schema(setting) + ",\n");
        }
        return document.insert(at, properties).toString().getBytes(StandardCharsets.UTF_8);
    }

    /** Has no {@code default}, which generated clients would send with every update. */
    private static String schema(QueueSetting setting) {
        return JsonText.object(json -> {
            switch (setting.kind()) {
                case COUNT, BYTES -> {
                    json.writeStringField("type", "integer");
                    if (setting.isLong()) {
                        json.writeStringField("format", "int64");
                    }
                }
                case TIME -> json.writeStringField("$ref", "#/components/schemas/Duration");
                case FLAG -> json.writeStringField("type", "boolean");
                case TEXT -> json.writeStringField("type", "string");
            }
            json.writeStringField("description", setting.help());
            if (setting.optional()) {
                json.writeFieldName("x-unset");
                json.writeRawValue(SettingsJson.value(setting, setting.defaultText()));
            }
        });
    }

    private static String resource() {
        try (InputStream file = OpenApiDocument.class.getResourceAsStream("/io/raftqueue/http/openapi.json")) {
            byte[] bytes = Objects.requireNonNull(file, "openapi.json is missing in the jar")
                    .readAllBytes();
            return new String(bytes, StandardCharsets.UTF_8).replace("\r\n", "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
