package io.raftqueue.internal.engine.jgroups.raft;

import io.raftqueue.internal.engine.consensus.Entry;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.function.Consumer;
import org.jgroups.raft.StateMachine;
import org.jspecify.annotations.Nullable;

/**
 * Runs the commands of the queues for {@link ReplicatedQueues}. A simulated node has no channel, so its {@code RAFT} applies
 * entries to this class directly.
 */
final class QueueStateMachine implements StateMachine {

    private final HardenedRaft raft;

    // Confined to the Raft thread.
    private @Nullable Entry next;
    private @Nullable Consumer<Entry> queues;
    private @Nullable Throwable failure;

    QueueStateMachine(HardenedRaft raft) {
        this.raft = raft;
    }

    /** Announces the next entry, because {@link #apply} is told neither its index nor its time. */
    void begin(Entry entry, Consumer<Entry> target) {
        next = entry;
        queues = target;
    }

    /** Returns no response, because each node answers its callers from its own state. */
    @Override
    public byte @Nullable [] apply(byte[] command, int offset, int length, boolean serializeResponse) {
        Entry entry = next;
        if (entry == null || queues == null || !raft.isRaftThread()) {
            return readOnly().apply(command, offset, length, serializeResponse);
        }
        try {
            queues.accept(new Entry(entry.index(), entry.term(), entry.internal(), entry.time(), command));
        } catch (RuntimeException | Error e) {
            failure = e;
        }
        return null;
    }

    /** Throws the failure of {@link #apply}. {@code RAFT} would skip the entry, and the replicas would diverge. */
    void end() {
        next = null;
        NodeRaft.rethrow(failure);
    }

    @Override
    public void writeContentTo(DataOutput out) throws IOException {
        readOnly().writeContentTo(out);
    }

    @Override
    public void readContentFrom(DataInput in) {
        readOnly().readContentFrom(in);
    }

    private AppliedState readOnly() {
        return new AppliedState(raft.node());
    }
}
