package io.raftqueue.internal.queue;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The messages of one group, excluding dead letters. At most one of them is available at a time. */
final class Group {
    private final TreeMap<Long, TrackedMessage> messages = new TreeMap<>();
    private int leased;

    /** The message that {@link TrackedMessages} lists as available. */
    @Nullable
    TrackedMessage ready;

    /**
     * Returns the hash of a group name for {@link TrackedMessage#group}, or 0 for no group. A collision is harmless:
     * the two groups would merely wait for each other.
     */
    static long hash(@Nullable String name) {
        return name == null
                ? 0
                : 1
                        | UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8))
                                .getMostSignificantBits();
    }

    void add(TrackedMessage message) {
        messages.put(message.id, message);
        leased += message.state == StoredState.LEASED ? 1 : 0;
    }

    void remove(TrackedMessage message) {
        messages.remove(message.id);
        leased -= message.state == StoredState.LEASED ? 1 : 0;
    }

    boolean isEmpty() {
        return messages.isEmpty();
    }

    /** Returns the oldest message, or null if it is delayed or any message in the group is leased. */
    @Nullable
    TrackedMessage next() {
        Map.Entry<Long, TrackedMessage> first = messages.firstEntry();
        return first != null && leased == 0 && first.getValue().state == StoredState.READY ? first.getValue() : null;
    }
}
