package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import org.jspecify.annotations.Nullable;

/**
 * Receives the changes made by a batch, in order for each body queue, on the thread that applies it. Used to update the body index and the
 * stats, and to wake waiting callers. Adjacent changes of the same kind are coalesced into one call.
 */
public interface Changes {
    /** Ignores all changes. */
    Changes NONE = new Changes() {};

    /**
     * Called when bodies are stored: {@code firstBody … firstBody+count-1} of the body queue are the slots
     * {@code firstSlot … firstSlot+count-1} of the batch in the Raft entry at {@code index}. For sent messages, the
     * body queue is the queue's uid and the bodies have the messages' ids. Secondary bodies (returned messages, error
     * texts and rewritten bodies) have a separate body queue. The subscribers of a topic share their slots.
     */
    default void stored(long bodyQueue, long firstBody, int count, long index, int firstSlot) {}

    /**
     * Called when the bodies {@code firstBody … firstBody+count-1} are released. They are always at the head of the
     * body queue.
     */
    default void removed(long bodyQueue, long firstBody, long count) {}

    /** Called when a queue is deleted with its messages. Its uid and ids are never reused. */
    default void queueDropped(long queueUid, String queue) {}

    /** Called when a queue's secondary body queue is deleted with the queue. */
    default void bodiesDropped(long bodyQueue) {}

    /**
     * Called when messages of a queue that keeps outcomes may have ceased to be ready, delayed or leased: some of those with
     * ids from {@code fromId} to below {@code toId}. Also called when the queue stops keeping outcomes. These calls are not
     * coalesced.
     */
    default void ended(String queue, long fromId, long toId) {}

    /** Called when such a command with options succeeds. The previous settings are null if it created the queue. */
    default void configured(Command.Configure command, @Nullable Settings previous) {}

    /** Called with the secret from which receipts are derived. Called once in the lifetime of a cluster. */
    default void secret(long secret) {}

    /** Reports the new stats of a queue that the batch changed. Called once per queue, after all other calls. */
    default void stats(ReplicatedQueueStats stats) {}
}
