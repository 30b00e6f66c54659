package io.raftqueue.internal.replica;

import io.raftqueue.RaftQueueException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.command.Command;
import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.membership.Membership;
import io.raftqueue.internal.replica.call.Growth;
import io.raftqueue.internal.replica.status.ReplicaView;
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
     * @param f the node's last published state
     */
    @Nullable
    RaftQueueException rejection(@Nullable Command command, Growth growth, ReplicaView f) {
        Configuration configuration = f.configuration();
        if (f.removed() && configuration != null) {
            return Membership.removedException(core.env.self().name(), configuration, f.leader());
        }
        if (command == null) {
            return null;
        }
        RaftQueueException heapFull = core.heap.rejection(command, growth);
        if (heapFull != null) {
            return heapFull;
        }
        if (f.storageFull() && command.needsDiskSpace()) {
            return new StorageFullException(
                    "not stored: " + f.sendRejectionReason(core.env.self().name())
                            + "; takes still work; free some space there and retry");
        }
        if (f.full()) { // the log cannot append, so the state cannot change
            return core.disk.diskFullException();
        }
        return null;
    }
}
