package io.raftqueue.internal.replica;

import io.raftqueue.internal.log.MessageIndex;
import io.raftqueue.internal.queue.Changes;

/** Reports to the log where message bodies are stored and which are no longer needed. */
class BodyIndexUpdater implements Changes {
    private final MessageIndex index;

    BodyIndexUpdater(MessageIndex index) {
        this.index = index;
    }

    @Override
    public void stored(long bodyQueue, long firstBody, int count, long raftIndex, int firstSlot) {
        index.stored(bodyQueue, firstBody, count, raftIndex, firstSlot);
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
