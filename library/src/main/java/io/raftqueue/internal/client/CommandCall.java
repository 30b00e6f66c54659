package io.raftqueue.internal.client;

import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.model.backend.CallFuture;
import io.raftqueue.internal.model.backend.OpenCall;
import io.raftqueue.internal.model.backend.ThreadOrder;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.CommandChecks;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A client's pending command. Its mutable fields are accessed under the lock of {@link RequestSender}. */
final class CommandCall extends OpenCall<Result> {
    private static final long serialVersionUID = 1L;

    final transient Command command;

    /** The estimated size of the messages that it fetches. */
    final long responseBytes;

    /** The client's request threads act for unrelated callers, so their calls are independent. */
    final ThreadOrder threadOrder = ClientThreads.isRequestThread() ? ThreadOrder.IGNORES : ThreadOrder.current();

    /** Its place in its lane's order. */
    long sequence;

    /** For each other lane, the sequence number that must be resolved first; null if there is none. */
    long @Nullable [] dependencies;

    /** The numbers under which it was last sent; see {@link LaneSession}. */
    long session;

    long request;
    int position;

    CommandCall(Command command, long responseBytes, Consumer<@Nullable Result> late, long deadline, long now) {
        this(command, CommandCodec.encodedSize(command), responseBytes, late, deadline, now);
    }

    private CommandCall(
            Command command, int size, long responseBytes, Consumer<@Nullable Result> late, long deadline, long now) {
        // An ack with results is no send, so it may use the reserve of a full heap.
        super(new CallFuture<>(), late, size, command.unwrap().bodies() > 0 ? size : 0, true, deadline, now);
        this.command = command;
        this.responseBytes = responseBytes;
    }

    @Override
    protected boolean hasBodies() {
        return command.bodies() > 0;
    }

    boolean isSend() {
        return CommandChecks.role(command) == ClientRole.SEND;
    }

    /** Whether messages can be lost or delayed if its result never arrives. */
    boolean holdsMessages() {
        return CommandChecks.maxFetchMessages(command) > 0 || command instanceof Command.PutBack;
    }

    /** Whether it returns unused messages. Such a call may have no deadline. */
    boolean returnsMessages() {
        return command instanceof Command.PutBack
                || (command instanceof DeliveryCommand.Nack nack
                        && nack.nackType() == DeliveryCommand.NackType.RELEASE);
    }

    /**
     * Fails the call. After an unknown outcome the caller expects a late result, so this also reports that none will
     * come.
     */
    void failFinally(RuntimeException cause) {
        if (!caller.completeExceptionally(cause) || cause instanceof OutcomeUnknownException) {
            completeLate(null);
        }
    }
}
