package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.MessageIndex;
import io.raftqueue.internal.engine.queue.Changes;

/** Reports to the log where message bodies are stored and which are no longer needed. */
class BodyIndexUpdater implements Changes {
    private final MessageIndex index;
    private long storedBodies;

    BodyIndexUpdater(MessageIndex index) {
        this.index = index;
    }

    @Override
    public void stored(long bodyQueue, long firstBody, int count, long raftIndex, int firstSlot) {
        index.stored(bodyQueue, firstBody, count, raftIndex, firstSlot);
        storedBodies += count;
    }

    /** Returns the number of bodies so far, each counted once for every queue that stored it. */
    long storedBodies() {
        return storedBodies;
    }

    @Override
    public void removed(long bodyQueue, long firstBody, long count) {
        index.removed(bodyQueue, firstBody, count);
    }

    @Override
    public void queueDropped(long queueUid, String queue) {
        index.dropQueue(queueUid);
    }

    @Override
    public void bodiesDropped(long bodyQueue) {
        index.dropQueue(bodyQueue);
    }
}
