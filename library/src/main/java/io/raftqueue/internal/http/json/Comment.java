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
 * The body of {@code /send}. It is read as Go's {@code encoding/json} does: names match in any case, the last of
 * repeated names counts, null removes an earlier timestamp but no earlier text, and unknown names are dropped.
 *
 * @param timestamp null when there is none
 * @param dropped the first few unknown names
 */
public record Comment(@Nullable String timestamp, String author, String content, List<String> dropped) {
    private static final int MOST_DROPPED = 5;

    /**
     * Reads one comment.
     *
     * @throws IOException with a message that says what is wrong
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
                if (dropped.size() < MOST_DROPPED) {
                    dropped.add(Uri.shortened(name));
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

    /** The JSON that is stored and that {@code /recieve} returns: compact, in this order, without empty fields. */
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
