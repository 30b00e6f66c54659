package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Coalesces adjacent changes within a batch: 64 consecutive sends are reported as one change. */
final class ChangeRuns {
    /** Sentinel slot for a run of removed bodies. */
    private static final int REMOVED = -1;

    private final Changes changes;
    private final long index;

    /** The cluster time of the batch. */
    final long time;

    // The pending run. Its count is 0 if there is none.
    private long bodyQueue;
    private long firstBody;
    private int firstSlot;
    private long count;

    /** A run of bodies that a topic forwarded. */
    private static final class Copies {
        long firstBody;
        int firstSlot;
        int count;
    }

    /** The pending run of each subscriber, whose copies alternate with those of the others. */
    private final TreeMap<Long, Copies> copies = new TreeMap<>();

    ChangeRuns(Changes changes, long index, long time) {
        this.time = time;
        this.changes = changes;
        this.index = index;
    }

    /** Records that bodies were appended to a body queue from consecutive slots of the batch. */
    void stored(long uid, long body, int bodies, int slot) {
        add(uid, body, bodies, slot, firstSlot != REMOVED && slot == firstSlot + count);
    }

    /** Like {@link #stored}, for one body whose slot other queues store too. */
    void copied(long uid, long body, int slot) {
        if (uid == bodyQueue) {
            flushRun();
        }
        Copies run = copies.computeIfAbsent(uid, key -> new Copies());
        if (body != run.firstBody + run.count || slot != run.firstSlot + run.count) {
            flush(uid, run);
            run.firstBody = body;
            run.firstSlot = slot;
        }
        run.count++;
    }

    /** Records that consecutive bodies were released. */
    void removed(long uid, long body, long bodies) {
        add(uid, body, bodies, REMOVED, firstSlot == REMOVED);
    }

    private void add(long uid, long body, long bodies, int slot, boolean canExtend) {
        Copies earlier = copies.isEmpty() ? null : copies.remove(uid);
        if (earlier != null) {
            flush(uid, earlier);
        }
        if (!canExtend || uid != bodyQueue || body != firstBody + count) {
            flushRun();
            bodyQueue = uid;
            firstBody = body;
            firstSlot = slot;
        }
        count += bodies;
    }

    void dropped(long queueUid, String queue) {
        flush();
        changes.queueDropped(queueUid, queue);
    }

    void ended(String queue, long fromId, long toId) {
        changes.ended(queue, fromId, toId);
    }

    void configured(Command.Configure command, @Nullable Settings previous) {
        changes.configured(command, previous);
    }

    void secret(long secret) {
        changes.secret(secret);
    }

    void bodiesDropped(long uid) {
        flush();
        changes.bodiesDropped(uid);
    }

    void flush() {
        flushRun();
        copies.forEach(this::flush);
        copies.clear();
    }

    private void flush(long uid, Copies run) {
        if (run.count > 0) {
            changes.stored(uid, run.firstBody, run.count, index, run.firstSlot);
        }
        run.count = 0;
    }

    private void flushRun() {
        if (count > 0 && firstSlot == REMOVED) {
            changes.removed(bodyQueue, firstBody, count);
        } else if (count > 0) {
            changes.stored(bodyQueue, firstBody, (int) count, index, firstSlot);
        }
        count = 0;
    }
}
