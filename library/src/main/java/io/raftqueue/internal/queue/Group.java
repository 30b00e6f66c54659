package io.raftqueue.internal.queue;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The messages of one group, excluding dead letters. At most one of them is available at a time. */
final class Group {
    private final TreeMap<Long, TrackedMessage> messages = new TreeMap<>();

    private @Nullable TrackedMessage leased;

    /** Saves a scan of a group whose messages are all delayed. */
    private int readyCount;

    /** The message that {@link TrackedMessages} lists as available. */
    @Nullable
    TrackedMessage ready;

    /** The message that {@link TrackedMessages} lists as the oldest blocked one. */
    @Nullable
    TrackedMessage blocked;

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
        readyCount += message.state == StoredState.READY ? 1 : 0;
        if (message.state == StoredState.LEASED) {
            leased = message;
        }
    }

    void remove(TrackedMessage message) {
        messages.remove(message.id);
        readyCount -= message.state == StoredState.READY ? 1 : 0;
        if (leased == message) {
            leased = null;
        }
    }

    boolean isEmpty() {
        return messages.isEmpty();
    }

    /** Returns the oldest message, or null if it is delayed or any message in the group is leased. */
    @Nullable
    TrackedMessage next() {
        Map.Entry<Long, TrackedMessage> first = messages.firstEntry();
        return first != null && leased == null && first.getValue().state == StoredState.READY ? first.getValue() : null;
    }

    /** Returns the message that the others wait for: the leased one, or else the oldest. */
    TrackedMessage blocker() {
        return leased != null
                ? leased
                : Objects.requireNonNull(messages.firstEntry()).getValue();
    }

    /** Returns the oldest ready message, or null. */
    @Nullable
    TrackedMessage firstReady() {
        if (readyCount == 0) {
            return null;
        }
        for (TrackedMessage message : messages.values()) {
            if (message.state == StoredState.READY) {
                return message;
            }
        }
        return null;
    }
}
