package io.raftqueue.internal.queue;

import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The ready, delayed and leased messages of one queue that have a name. A name has one holder. Other messages with that
 * name were leased when a later send took it over, and leave the index when their lease ends.
 */
final class NameIndex {
    private record Key(UUID name, long id) implements Comparable<Key> {
        @Override
        public int compareTo(Key other) {
            int order = name.compareTo(other.name);
            return order != 0 ? order : Long.compare(id, other.id);
        }
    }

    /** Never iterated. Hashes are random, so a tree would miss the processor's cache at every level. */
    private final Map<UUID, TrackedMessage> holders = new LinkedHashMap<>();

    private final TreeMap<Key, TrackedMessage> superseded = new TreeMap<>();

    private String lastName = "";
    private UUID lastHash = new UUID(0, 0);

    /**
     * Hashes a name to 128 bits, so that a long one costs no more memory than a short one. Remembers the latest, because
     * a send needs it several times.
     */
    UUID hash(String name) {
        if (name.isEmpty() || !name.equals(lastName)) {
            lastHash = UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
            lastName = name;
        }
        return lastHash;
    }

    int size() {
        return holders.size() + superseded.size();
    }

    @Nullable
    TrackedMessage holder(UUID name) {
        return holders.get(name);
    }

    /** Returns the ready or delayed message with this name, or null. */
    @Nullable
    TrackedMessage waiting(UUID name) {
        TrackedMessage holder = holders.get(name);
        return holder == null || holder.state == StoredState.LEASED ? null : holder;
    }

    /** Returns the newest leased message with this name, or null. */
    @Nullable
    TrackedMessage leased(UUID name) {
        TrackedMessage holder = holders.get(name);
        if (holder != null && holder.state == StoredState.LEASED) {
            return holder;
        }
        var last = superseded.isEmpty() ? null : superseded.floorEntry(new Key(name, Long.MAX_VALUE));
        return last != null && last.getKey().name().equals(name) ? last.getValue() : null;
    }

    /** Adds a message that is not a dead letter. If it returns to a name that another message holds, it loses it. */
    void add(TrackedMessage message, UUID name) {
        if (!message.hasLostName() && holders.putIfAbsent(name, message) == null) {
            return;
        }
        message.loseName();
        if (message.state == StoredState.LEASED) {
            superseded.put(new Key(name, message.id), message);
        } else {
            message.forgetName();
        }
    }

    void remove(TrackedMessage message, UUID name) {
        if (message.hasLostName()) {
            superseded.remove(new Key(name, message.id));
        } else {
            holders.remove(name);
        }
    }

    void clear() {
        holders.clear();
        superseded.clear();
    }
}
