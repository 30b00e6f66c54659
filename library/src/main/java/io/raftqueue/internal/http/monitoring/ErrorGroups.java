package io.raftqueue.internal.http.monitoring;

import com.fasterxml.jackson.core.JsonGenerator;
import io.raftqueue.MessageStatus;
import io.raftqueue.internal.command.Origin;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.text.ErrorPattern;
import java.io.IOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Counts messages by the {@link ErrorPattern} of their errors, in bounded memory. Not thread-safe. */
public final class ErrorGroups {
    private static final int MAX_GROUPS = 200;

    private final Map<String, Group> groups = new LinkedHashMap<>();

    private static final class Group {
        final ErrorPattern pattern;
        final String example;
        final long exampleId;
        long count;

        @Nullable
        Instant first;

        @Nullable
        Instant last;

        Group(ErrorPattern pattern, String example, long exampleId) {
            this.pattern = pattern;
            this.example = example;
            this.exampleId = exampleId;
        }

        void add(@Nullable Instant diedAt) {
            count++;
            if (diedAt != null) {
                first = first == null || diedAt.isBefore(first) ? diedAt : first;
                last = last == null || diedAt.isAfter(last) ? diedAt : last;
            }
        }

        void write(JsonGenerator json) throws IOException {
            json.writeStringField("id", pattern.id());
            json.writeStringField("pattern", pattern.text());
            json.writeNumberField("count", count);
            ErrorPattern family = pattern.family();
            if (!family.equals(pattern)) {
                json.writeStringField("familyId", family.id());
                json.writeStringField("familyPattern", family.text());
            }
            json.writeStringField("example", example);
            json.writeStringField("exampleId", Long.toString(exampleId));
            if (first != null) {
                json.writeStringField("firstDiedAt", first.toString());
                json.writeStringField("lastDiedAt", String.valueOf(last));
            }
        }
    }

    /** Returns the last error of a message, which one in a dead-letter queue has among its headers; null if it has none. */
    public static @Nullable String lastError(MessageStatus<?> message) {
        return message.error() != null
                ? message.error()
                : Origin.error(message.message().headers());
    }

    /** Counts a message, unless it has no error. Returns whether there is room for another kind of error. */
    public boolean add(MessageStatus<?> message) {
        String error = lastError(message);
        if (error != null) {
            ErrorPattern pattern = ErrorPattern.of(error);
            groups.computeIfAbsent(
                            pattern.id(),
                            id -> new Group(pattern, error, message.message().id()))
                    .add(message.diedAt());
        }
        return groups.size() < MAX_GROUPS;
    }

    /** Writes the field {@code errors}: the groups, the largest first. */
    public void write(JsonGenerator json) throws IOException {
        List<Group> sorted = groups.values().stream()
                .sorted(Comparator.<Group>comparingLong(group -> group.count).reversed())
                .toList();
        JsonText.writeObjects(json, "errors", sorted, (out, group) -> group.write(out));
    }
}
