package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import io.raftqueue.internal.model.command.StoredState;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The ready, delayed and leased messages of one queue that have a name. A name has one holder. Other messages with that
 * name were leased when a later send took it over, and leave the index when their lease ends.
 */
final class NameIndex {
    /**
     * Rows of the first half of a name's hash and an id; the message has the whole hash. The id of a message that has lost
     * its name is negated, so the newest of those comes first and the holder last.
     */
    private final PackedTable ids = PackedTable.withSubkey();

    private final MessageTable messages;

    private String lastName = "";
    private UUID lastHash = new UUID(0, 0);

    NameIndex(MessageTable messages) {
        this.messages = messages;
    }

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

    @Nullable
    TrackedMessage holder(UUID name) {
        long key = name.getMostSignificantBits();
        for (Row row = ids.floor(key);
                row != null && row.get(0) == key && row.get(1) > 0;
                row = ids.floor(key, row.get(1) - 1)) {
            TrackedMessage message = message(row);
            if (name.equals(message.name)) {
                return message;
            }
        }
        return null;
    }

    /** Returns the ready or delayed message with this name, or null. */
    @Nullable
    TrackedMessage waiting(UUID name) {
        TrackedMessage holder = holder(name);
        return holder == null || holder.state == StoredState.LEASED ? null : holder;
    }

    /** Returns the holder of this name if it is leased, or else the newest leased message that lost it, or null. */
    @Nullable
    TrackedMessage leased(UUID name) {
        TrackedMessage holder = holder(name);
        if (holder != null && holder.state == StoredState.LEASED) {
            return holder;
        }
        long key = name.getMostSignificantBits();
        for (Row row = ids.ceiling(key); row != null && row.get(0) == key && row.get(1) < 0; row = row.next()) {
            TrackedMessage message = message(row);
            if (name.equals(message.name)) {
                return message;
            }
        }
        return null;
    }

    private TrackedMessage message(Row row) {
        return Objects.requireNonNull(messages.find(Math.abs(row.get(1))));
    }

    /**
     * Records a change of a message, before it is stored. Either side is null if the message is absent or a dead letter
     * then. A message that returns to a name that another one holds loses it.
     */
    void update(@Nullable TrackedMessage before, @Nullable TrackedMessage after) {
        if (before != null && before.name != null) {
            if (after != null && !after.lostName) {
                return;
            }
            ids.remove(before.name.getMostSignificantBits(), position(before));
        }
        if (after != null && after.name != null) {
            after.lostName = after.lostName || holder(after.name) != null;
            if (after.lostName && after.state != StoredState.LEASED) {
                after.name = null;
            } else {
                ids.put(after.name.getMostSignificantBits(), position(after));
            }
        }
    }

    private static long position(TrackedMessage message) {
        return message.lostName ? -message.id : message.id;
    }

    long heapBytes() {
        return ids.heapBytes();
    }
}
