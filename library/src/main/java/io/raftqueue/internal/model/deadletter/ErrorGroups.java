package io.raftqueue.internal.model.deadletter;

import io.raftqueue.MessageStatus;
import io.raftqueue.internal.base.text.ErrorPattern;
import io.raftqueue.internal.model.command.Origin;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Counts messages by the {@link ErrorPattern} of their errors, in bounded memory. Only the whole scan shows whether a family
 * is large, so the server returns each part of a scan as it is, and whoever adds up the parts calls {@link #compact}. The
 * web UI does the same in {@code errors.js}. Not thread-safe.
 */
public final class ErrorGroups {
    /** The most groups after {@link #compact}. */
    public static final int MAX_GROUPS = 1_000;

    /** With more patterns than this, the quoted text of a family is taken for data, and the family for one cause. */
    static final int MAX_GROUPS_OF_FAMILY = 20;

    private final Map<String, ErrorGroup> groups = new LinkedHashMap<>();
    private long omitted;

    /** Returns the last error of a message, which one in a dead-letter queue has among its headers; null if it has none. */
    public static @Nullable String lastError(MessageStatus<?> message) {
        return message.error() != null
                ? message.error()
                : Origin.error(message.message().headers());
    }

    /** Counts a message, unless it has no error. */
    public void add(MessageStatus<?> message) {
        String error = lastError(message);
        if (error != null) {
            add(error, message.message().id(), message.diedAt());
        }
    }

    void add(String error, long messageId, @Nullable Instant diedAt) {
        ErrorPattern pattern = ErrorPattern.of(error);
        if (groups.computeIfPresent(pattern.id(), (id, known) -> known.plus(1, diedAt, diedAt)) == null) {
            ErrorPattern family = pattern.family();
            add(new ErrorGroup(
                    ErrorGroup.Kind.of(pattern),
                    family.equals(pattern) ? null : ErrorGroup.Kind.of(family),
                    1,
                    new ErrorGroup.Example(error, messageId, null),
                    diedAt,
                    diedAt));
        }
    }

    /** Counts a group from a part of a scan. */
    public void add(ErrorGroup part) {
        merge(part);
        if (groups.size() > 2 * MAX_GROUPS) {
            compact();
        }
    }

    private void merge(ErrorGroup part) {
        groups.merge(
                part.kind().id(),
                part,
                (known, more) -> known.plus(more.count(), more.firstDiedAt(), more.lastDiedAt()));
    }

    /** Makes one group of each large family, and then drops the rarest groups beyond {@link #MAX_GROUPS}. */
    public void compact() {
        Map<String, List<ErrorGroup>> families = groups.values().stream()
                .filter(group -> group.family() != null)
                .collect(Collectors.groupingBy(group -> group.asFamily().kind().id()));
        families.forEach((id, members) -> {
            // The family's id selects all its members, so a group with that id cannot be shown apart from them.
            if (members.size() > MAX_GROUPS_OF_FAMILY || groups.containsKey(id)) {
                for (ErrorGroup member : members) {
                    groups.remove(member.kind().id());
                    merge(member.asFamily());
                }
            }
        });
        // The rarest make room: otherwise many unique errors would hide a frequent one that starts later.
        mostFrequentFirst().stream().skip(MAX_GROUPS).forEach(rare -> {
            groups.remove(rare.kind().id());
            omitted += rare.count();
        });
    }

    public int size() {
        return groups.size();
    }

    public List<ErrorGroup> mostFrequentFirst() {
        return groups.values().stream()
                .sorted(Comparator.comparingLong(ErrorGroup::count).reversed())
                .toList();
    }

    /** Returns the number of messages for whose groups there was no room. */
    public long omitted() {
        return omitted;
    }
}
