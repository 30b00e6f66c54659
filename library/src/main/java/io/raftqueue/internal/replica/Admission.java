package io.raftqueue.internal.replica;

import io.raftqueue.RaftQueueException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.command.Command;
import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.membership.Membership;
import io.raftqueue.internal.replica.call.Growth;
import io.raftqueue.internal.replica.call.HeapCapacity;
import io.raftqueue.internal.replica.status.ReplicaView;
import org.jspecify.annotations.Nullable;

/** Admission control for this node's calls. Thread-safe, and never waits for the Raft thread. */
final class Admission {
    private final String nodeName;
    private final HeapCapacity heap;
    private final DiskWatch disk;

    Admission(String nodeName, HeapCapacity heap, DiskWatch disk) {
        this.nodeName = nodeName;
        this.heap = heap;
        this.disk = disk;
    }

    /**
     * Returns the exception with which this member rejects the command, or null if it accepts it.
     *
     * @param command null for a read, which only a removed member rejects
     * @param f the node's last published state
     */
    @Nullable
    RaftQueueException rejection(@Nullable Command command, Growth growth, ReplicaView f) {
        Configuration configuration = f.cluster().configuration();
        if (f.cluster().removed() && configuration != null) {
            return Membership.removedException(
                    nodeName, configuration, f.leadership().leader());
        }
        if (command == null) {
            return null;
        }
        RaftQueueException heapFull = heap.rejection(command, growth);
        if (heapFull != null) {
            return heapFull;
        }
        if (f.disks().storageFull() && command.needsDiskSpace()) {
            return new StorageFullException("not stored: " + f.disks().sendRejectionReason(nodeName)
                    + "; takes still work; free some space there and retry");
        }
        if (f.disks().full()) { // the log cannot append, so the state cannot change
            return disk.diskFullException();
        }
        return null;
    }
}
