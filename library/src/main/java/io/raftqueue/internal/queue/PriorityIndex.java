package io.raftqueue.internal.queue;

import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The ready messages of one queue that have a priority above 0. */
final class PriorityIndex {
    /** By priority, then by id. No inner map is empty. */
    private final TreeMap<Integer, TreeMap<Long, TrackedMessage>> levels = new TreeMap<>();

    private int size;

    int size() {
        return size;
    }

    void add(TrackedMessage message) {
        levels.computeIfAbsent((int) message.priority, priority -> new TreeMap<>())
                .put(message.id, message);
        size++;
    }

    void remove(TrackedMessage message) {
        TreeMap<Long, TrackedMessage> level = Objects.requireNonNull(levels.get((int) message.priority));
        level.remove(message.id);
        size--;
        if (level.isEmpty()) {
            levels.remove((int) message.priority);
        }
    }

    /** Returns the messages with the highest priority, in id order. The index must not be empty. */
    Collection<TrackedMessage> highest() {
        return levels.lastEntry().getValue().values();
    }

    /** Returns the messages with this priority, in id order starting at {@code fromId}. */
    Collection<TrackedMessage> from(int priority, long fromId) {
        TreeMap<Long, TrackedMessage> level = levels.get(priority);
        return level == null ? List.of() : level.tailMap(fromId, true).values();
    }

    /** Returns the message with the lowest id, or null. */
    @Nullable
    TrackedMessage oldest() {
        TrackedMessage oldest = null;
        for (TreeMap<Long, TrackedMessage> level : levels.values()) {
            oldest = TrackedMessage.older(oldest, level.firstEntry().getValue());
        }
        return oldest;
    }

    void clear() {
        levels.clear();
        size = 0;
    }
}
