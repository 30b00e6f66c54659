package io.raftqueue.internal.replica;

import io.raftqueue.RaftQueueException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.membership.Membership;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.replica.call.HeapRoom;
import io.raftqueue.internal.replica.status.Facts;
import org.jspecify.annotations.Nullable;

/** Admission control for this node's calls. Thread-safe, and never waits for the Raft thread. */
final class Admission {
    private final ReplicaCore core;

    Admission(ReplicaCore core) {
        this.core = core;
    }

    /**
     * Returns the exception with which this member rejects the command, or null if it accepts it.
     *
     * @param command null for a read, which only a removed member rejects
     * @param growth see {@link HeapRoom#growth}
     * @param f the node's last published state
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
                    + f.sendsRefused(core.world.self().name()) + "; takes still work; free some space there and retry");
        }
        if (f.full()) { // the log cannot append, so the state cannot change
            return core.disk.refusal();
        }
        return null;
    }
}
