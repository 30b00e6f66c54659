package io.raftqueue.internal.replica;

import io.raftqueue.RaftQueueException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.membership.Membership;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.replica.call.HeapRoom;
import io.raftqueue.internal.replica.status.Facts;
import org.jspecify.annotations.Nullable;

/** Decides whether this node accepts a call. Any thread may ask; nothing waits for the raft thread. */
final class Admission {
    private final ReplicaCore core;

    Admission(ReplicaCore core) {
        this.core = core;
    }

    /**
     * Why this member refuses the command now; null when it accepts it.
     *
     * @param command null for a read, which only a removed member refuses
     * @param growth see {@link HeapRoom#growth}
     * @param f what is known of this node
     */
    @Nullable
    RaftQueueException refusal(@Nullable Command command, long growth, Facts f) {
        Configuration configuration = f.configuration();
        if (f.removed() && configuration != null) {
            return Membership.removal(core.world.self().name(), configuration, f.leader());
        }
        if (command == null) {
            return null;
        }
        RaftQueueException noHeap = core.heap.refusal(command, growth);
        if (noHeap != null) {
            return noHeap;
        }
        if (f.storageFull() && command.needsDiskSpace()) {
            return new StorageFullException("not stored: "
                    + f.sendsRefused(core.world.self().name()) + "; takes go on; free some space there and retry");
        }
        if (f.full()) { // its log accepts nothing, and its state does not change
            return core.disk.refusal();
        }
        return null;
    }
}
