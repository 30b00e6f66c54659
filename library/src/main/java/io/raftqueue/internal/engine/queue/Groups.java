package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import io.raftqueue.internal.model.command.StoredState;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The ids of one queue's grouped messages, excluding dead letters. Each group has a head, for which its other messages
 * wait: the last leased message, or else the oldest. Only a head can be available.
 */
final class Groups {
    /** Rows of group and id. The id of a leased message is negated, so that it comes first. */
    private final PackedTable members = PackedTable.withSubkey();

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

    /** Returns the id of the group's head, or 0 if it has no message. */
    long head(long group) {
        Row first = members.ceiling(group);
        return first == null || first.get(0) != group ? 0 : Math.abs(first.get(1));
    }

    /** Returns the id of the group's oldest message after this id that is not leased, or 0. */
    long nextUnleased(long group, long afterId) {
        Row first = members.ceiling(group, afterId + 1);
        return first == null || first.get(0) != group ? 0 : first.get(1);
    }

    /** Records a change of one message of a group. Either side is null if the message is not in the group then. */
    void update(@Nullable TrackedMessage before, @Nullable TrackedMessage after) {
        if (before != null && after != null && position(before) == position(after)) {
            return;
        }
        if (before != null) {
            members.remove(before.group, position(before));
        }
        if (after != null) {
            members.put(after.group, position(after));
        }
    }

    private static long position(TrackedMessage message) {
        return message.state == StoredState.LEASED ? -message.id : message.id;
    }

    long heapBytes() {
        return members.heapBytes();
    }
}
