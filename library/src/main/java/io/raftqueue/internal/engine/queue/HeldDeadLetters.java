package io.raftqueue.internal.engine.queue;

import java.util.Map;
import java.util.TreeMap;

/**
 * The leading dead letters of a queue that cannot move, because they or an earlier one of their group exceed the size of the
 * dead-letter queue. A search resumes after them, so that any number of them can be passed in short steps. This is a cache of
 * the leader, not replicated state: no command's result depends on it.
 */
final class HeldDeadLetters {
    /** Bounds the memory. Beyond it, a search no longer resumes where the last one ended. */
    private static final int MAX_GROUPS = 10_000;

    private static final int GROUP_BYTES = 88;

    /** The id of each group's first dead letter that stays. */
    private final Map<Long, Long> firstByGroup = new TreeMap<>();

    /** No dead letter below this id can move. */
    private long end;

    /** The limit of the dead-letter queue for which that is true. */
    private long maxBytes;

    /** Called when the message with this id becomes a dead letter, changes as one, or ceases to be one. */
    void onChanged(long id) {
        end = Math.min(end, id);
    }

    /** Starts a search, and returns its first id. */
    long resume(long targetMaxBytes) {
        if (targetMaxBytes != maxBytes) {
            maxBytes = targetMaxBytes;
            end = 0;
        }
        firstByGroup.values().removeIf(id -> id >= end);
        return end;
    }

    boolean isHeld(TrackedMessage next) {
        return (maxBytes > 0 && next.bytes > maxBytes) || firstByGroup.containsKey(next.group);
    }

    /**
     * Records that a dead letter stays, so that the rest of its group does not overtake it.
     *
     * @param leading whether {@link #isHeld} was true for it and for all earlier ones of this search
     */
    void skip(TrackedMessage message, boolean leading) {
        if (message.group != 0) {
            firstByGroup.putIfAbsent(message.group, message.id);
        }
        if (leading && firstByGroup.size() <= MAX_GROUPS) {
            end = message.id + 1;
        }
    }

    long heapBytes() {
        return (long) GROUP_BYTES * firstByGroup.size();
    }
}
