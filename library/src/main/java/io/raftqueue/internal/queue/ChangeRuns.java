package io.raftqueue.internal.queue;

/** Coalesces adjacent changes within a batch: 64 consecutive sends are reported as one change. */
final class ChangeRuns {
    /** Sentinel slot for a run of removed bodies. */
    private static final int REMOVED = -1;

    private final Changes changes;
    private final long index;

    // The pending run. Its count is 0 if there is none.
    private long bodyQueue;
    private long firstBody;
    private int firstSlot;
    private long count;

    ChangeRuns(Changes changes, long index) {
        this.changes = changes;
        this.index = index;
    }

    /** Records that bodies were appended to a body queue from consecutive slots of the batch. */
    void stored(long uid, long body, int bodies, int slot) {
        add(uid, body, bodies, slot, firstSlot != REMOVED && slot == firstSlot + count);
    }

    /** Records that consecutive bodies were released. */
    void removed(long uid, long body, long bodies) {
        add(uid, body, bodies, REMOVED, firstSlot == REMOVED);
    }

    private void add(long uid, long body, long bodies, int slot, boolean canExtend) {
        if (!canExtend || uid != bodyQueue || body != firstBody + count) {
            flush();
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

    void secret(long secret) {
        changes.secret(secret);
    }

    void bodiesDropped(long uid) {
        flush();
        changes.bodiesDropped(uid);
    }

    void flush() {
        if (count > 0 && firstSlot == REMOVED) {
            changes.removed(bodyQueue, firstBody, count);
        } else if (count > 0) {
            changes.stored(bodyQueue, firstBody, (int) count, index, firstSlot);
        }
        count = 0;
    }
}
