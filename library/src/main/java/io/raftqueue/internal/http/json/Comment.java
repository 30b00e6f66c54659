package io.raftqueue.internal.http.json;

import com.fasterxml.jackson.core.JsonToken;
import io.raftqueue.internal.http.Uri;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The body of {@code /send}. Parsed like Go's {@code encoding/json}: field names are case-insensitive, the last
 * duplicate wins, null clears an earlier timestamp but not an earlier string, and unknown fields are dropped.
 *
 * @param timestamp null if absent
 * @param dropped the names of the first few unknown fields
 */
public record Comment(@Nullable String timestamp, String author, String content, List<String> dropped) {
    private static final int MAX_DROPPED = 5;

    /**
     * Parses one comment.
     *
     * @throws IOException if the body is invalid; the message gives the reason
     */
    public static Comment parse(byte[] body) throws IOException {
        if (new String(body, StandardCharsets.UTF_8).isBlank()) {
            throw new IOException("it is empty");
        }
        Map<String, String> fields = new HashMap<>();
        List<String> dropped = new ArrayList<>();
        Json.object(body, (name, value) -> {
            String field = name.toLowerCase(Locale.ROOT);
            boolean timestamp = field.equals("timestamp");
            if (!timestamp && !field.equals("author") && !field.equals("content")) {
                value.skipChildren();
                if (dropped.size() < MAX_DROPPED) {
                    dropped.add(Uri.abbreviate(name));
                }
            } else if (value.currentToken() != JsonToken.VALUE_NULL) {
                String text = Json.text("its " + name, value);
                fields.put(field, timestamp ? normalized(text) : text);
            } else if (timestamp) {
                fields.remove(field);
            }
        });
        return new Comment(
                fields.get("timestamp"),
                fields.getOrDefault("author", ""),
                fields.getOrDefault("content", ""),
                dropped);
    }

    private static String normalized(String timestamp) throws IOException {
        try {
            return Timestamps.normalized(timestamp);
        } catch (IllegalArgumentException e) {
            throw new IOException("its timestamp is bad: " + e.getMessage(), e);
        }
    }

    /**
     * Returns the JSON that is stored and that {@code /recieve} returns: compact, in this field order, without empty
     * fields.
     */
    public byte[] toJson() {
        var json = new StringBuilder(64 + author.length() + content.length()).append('{');
        if (timestamp != null) {
            json.append("\"timestamp\":\"").append(timestamp).append('"');
        }
        field(json, "author", author);
        field(json, "content", content);
        return json.append('}').toString().getBytes(StandardCharsets.UTF_8);
    }

    private static void field(StringBuilder json, String name, String value) {
        if (!value.isEmpty()) {
            json.append(json.length() > 1 ? "," : "").append('"').append(name).append("\":");
            Json.quote(json, value);
        }
    }
}
