package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import org.jspecify.annotations.Nullable;

/** The ids of one queue's messages by their {@linkplain LeasedRuns run}, however many others lie between them. */
final class RunIndex {
    /** Rows of {@link TrackedMessage#runEnd} and id. The last message of a run needs none. */
    private final PackedTable members = PackedTable.withSubkey();

    /** Returns the next id of a message with this end of its run, or else that end. */
    long next(long runEnd, long afterId) {
        Row next = members.ceiling(runEnd, afterId + 1);
        return next == null || next.get(0) != runEnd ? runEnd : next.get(1);
    }

    /** Records a change of one message. Either side is null if the message is gone or dead then. */
    void update(long id, @Nullable TrackedMessage before, @Nullable TrackedMessage after) {
        long oldEnd = before == null ? 0 : before.runEnd;
        long newEnd = after == null ? 0 : after.runEnd;
        if (oldEnd != newEnd && oldEnd > id) {
            members.remove(oldEnd, id);
        }
        if (oldEnd != newEnd && newEnd > id) {
            members.put(newEnd, id);
        }
    }

    long heapBytes() {
        return members.heapBytes();
    }
}
