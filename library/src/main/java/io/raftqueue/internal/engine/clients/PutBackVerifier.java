package io.raftqueue.internal.engine.clients;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.engine.replica.ClusterMember;
import io.raftqueue.internal.engine.replica.TakeLedger;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.protocol.ClientPermissions;
import io.raftqueue.internal.model.spi.SizeLimit;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Keeps a client that may not send to a queue from adding or altering its messages by a put-back. */
record PutBackVerifier(QueueBackend backend, ClusterMember member) {
    /** Starts recording takes. Until then, every put-back is accepted. */
    void enable() {
        TakeLedger ledger = member.takeLedger();
        if (ledger != null) {
            ledger.enable();
        }
    }

    /**
     * Completes when {@link #check} can judge these commands, which is at once unless one of them is a put-back that it
     * would reject: this member may not have applied or recorded the take yet.
     */
    CompletableFuture<Void> prepare(List<Command> commands, ClientPermissions permissions, long deadlineNanos) {
        TakeLedger ledger = member.takeLedger();
        for (Command command : commands) {
            if (ledger != null && findForged(command, permissions) > 0) {
                return backend.readBarrier(deadlineNanos).thenCompose(upToDate -> ledger.flush());
            }
        }
        return CompletableFuture.completedFuture(null);
    }

    /** Throws if the command is a forged put-back. */
    void check(Command command, ClientPermissions permissions) {
        if (!(command instanceof Command.PutBack putBack)) {
            return;
        }
        for (int i = 0; i < command.bodies(); i++) {
            if (command.body(i).size() > SizeLimit.MAX_PAYLOAD_BYTES) {
                throw new MessageTooLargeException(
                        ErrorCause.of(ErrorCode.TOO_LARGE, command.queue()),
                        "not applied: a message of " + command.body(i).size() + " bytes was not taken from queue "
                                + command.queue() + ", because none can have more than " + SizeLimit.MAX_PAYLOAD_BYTES);
            }
        }
        long id = findForged(command, permissions);
        if (id > 0 && !wasDeleted(putBack) && !permissions.admits(command.queue(), ClientRole.SEND)) {
            throw new NotAllowedException(
                    ErrorCause.of(ErrorCode.NOT_ALLOWED, command.queue()),
                    "not applied: no client took message " + id + " from queue " + command.queue()
                            + " with this content; return messages unchanged, because adding one needs role send");
        }
    }

    /** The state ignores a put-back to a deleted queue. A rejection would make the client retry it. */
    private boolean wasDeleted(Command.PutBack putBack) {
        ReplicatedQueueStats queue = backend.queueStats(putBack.queue());
        return queue == null || queue.uid() != putBack.queueUid();
    }

    /** Returns the id of the command's first forged message, or 0. */
    private long findForged(Command command, ClientPermissions permissions) {
        if (!(command instanceof Command.PutBack putBack) || permissions.allows(ClientRole.SEND, putBack.queue())) {
            return 0;
        }
        TakeLedger ledger = member.takeLedger();
        for (Command.Returned returned : putBack.messages()) {
            if (ledger != null && ledger.isForged(putBack.queueUid(), returned.id(), returned.message())) {
                return returned.id();
            }
        }
        return 0;
    }
}
