package io.raftqueue.internal.engine.clients;

import io.raftqueue.internal.engine.replica.ClusterMember;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.QueueUsage;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.protocol.CommandChecks;

/**
 * Bounds what the takes and leases of one request fetch together. A client does that too, but its stats may be old, and it
 * may not know the size of the headers. Not thread-safe.
 */
final class FetchAllowance {
    /** As much as one fetch may return in payloads and headers. */
    static final long MAX_BYTES = 2 * CommandChecks.MAX_FETCH_BYTES;

    private final QueueBackend backend;
    private final ClusterMember member;
    private long bytes;

    FetchAllowance(QueueBackend backend, ClusterMember member) {
        this.member = member;
        this.backend = backend;
    }

    /** Counts and returns the next command. A fetch beyond the limit gets one message, because none means an empty queue. */
    Command admit(Command command) {
        long wanted = estimate(command);
        if (bytes + wanted <= MAX_BYTES) {
            bytes += wanted;
            return command;
        }
        Command single = CommandChecks.limited(command, 1);
        bytes += estimate(single);
        return single;
    }

    /** Returns the estimated size of the messages that the admitted commands fetch. */
    long bytes() {
        return bytes;
    }

    private long estimate(Command command) {
        return CommandChecks.estimateBytes(command, backend::queueStats, backend.headerSizes())
                + progressBytes(command);
    }

    /** A lease also returns the progress of its messages, which the bytes of a queue do not include. */
    private long progressBytes(Command command) {
        if (!(command instanceof DeliveryCommand.Lease lease)) {
            return 0;
        }
        QueueUsage usage = member.usage(lease.queue());
        return Math.min(
                usage.noteDisk(), (long) Math.min(lease.max(), usage.progressValues()) * StoreProgress.MAX_BYTES);
    }
}
