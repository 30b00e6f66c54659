package io.raftqueue.internal.model.deadletter;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.internal.base.text.ErrorPattern;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The messages whose errors have the same {@link ErrorPattern}, or belong to the same family of patterns.
 *
 * @param family null unless the pattern belongs to a wider {@linkplain ErrorPattern#family family}
 * @param firstDiedAt null, like {@code lastDiedAt}, if none of the messages has such a time
 */
public record ErrorGroup(
        Kind kind,
        @Nullable Kind family,
        long count,
        Example example,
        @Nullable Instant firstDiedAt,
        @Nullable Instant lastDiedAt) {
    /** What a response has of a pattern. The server may run another release, so the id is not derived from the text. */
    public record Kind(String id, String text) {
        static Kind of(ErrorPattern pattern) {
            return new Kind(pattern.id(), pattern.text());
        }
    }

    /**
     * One message of the group.
     *
     * @param queue the dead-letter queue in which the message has this id, or null for the queue that was asked for
     */
    public record Example(String error, long id, @Nullable String queue) {}

    ErrorGroup plus(long more, @Nullable Instant first, @Nullable Instant last) {
        return new ErrorGroup(
                kind,
                family,
                count + more,
                example,
                firstDiedAt == null || (first != null && first.isBefore(firstDiedAt)) ? first : firstDiedAt,
                lastDiedAt == null || (last != null && last.isAfter(lastDiedAt)) ? last : lastDiedAt);
    }

    ErrorGroup asFamily() {
        return new ErrorGroup(Objects.requireNonNull(family), null, count, example, firstDiedAt, lastDiedAt);
    }

    /** Returns the fields of its JSON object, in order. */
    public Map<String, Object> fields() {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("id", kind.id);
        fields.put("pattern", kind.text);
        fields.put("count", count);
        if (family != null) {
            fields.put("familyId", family.id);
            fields.put("familyPattern", family.text);
        }
        fields.put("example", example.error);
        fields.put("exampleId", Long.toString(example.id));
        if (firstDiedAt != null) {
            fields.put("firstDiedAt", firstDiedAt.toString());
            fields.put("lastDiedAt", String.valueOf(lastDiedAt));
        }
        if (example.queue != null) {
            fields.put("exampleQueue", example.queue);
        }
        return fields;
    }

    /** Reads the {@link #fields} from a response, which names the queue of all its examples once. */
    public static ErrorGroup read(JsonNode json, @Nullable String exampleQueue) {
        return new ErrorGroup(
                new Kind(json.path("id").asText(), json.path("pattern").asText()),
                json.has("familyId")
                        ? new Kind(
                                json.path("familyId").asText(),
                                json.path("familyPattern").asText())
                        : null,
                json.path("count").asLong(),
                new Example(
                        json.path("example").asText(), json.path("exampleId").asLong(), exampleQueue),
                time(json.path("firstDiedAt")),
                time(json.path("lastDiedAt")));
    }

    private static @Nullable Instant time(JsonNode json) {
        return json.isTextual() ? Instant.parse(json.asText()) : null;
    }
}
