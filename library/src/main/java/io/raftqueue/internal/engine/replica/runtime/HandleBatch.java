package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NodeOptions;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MetadataLimits;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.ResultCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * The commands of one {@code RaftHandle.setAsync}. Each is a call in the node's own session, and they share one
 * response.
 */
final class HandleBatch {
    private HandleBatch() {}

    /**
     * Returns the exception that rejects the whole batch, or null if a caller of the queue API could have submitted
     * these commands.
     */
    static @Nullable RuntimeException rejection(List<Command> commands, NodeOptions options) {
        for (Command command : commands) {
            if (command.isInternal()) {
                return new IllegalArgumentException("not applied: only the node itself may submit " + command.tag());
            }
            String violation = MetadataLimits.violation(command);
            if (violation != null) {
                return new MessageTooLargeException(
                        ErrorCause.of(ErrorCode.TOO_LARGE, command.queue()), "not applied: " + violation);
            }
            long all = 0;
            for (int i = 0; i < command.bodies() && MetadataLimits.hasPayloads(command); i++) {
                int size = command.body(i).size();
                all += size;
                if (size > options.maxMessageBytes() || all > options.maxBatchBytes()) {
                    return new MessageTooLargeException(
                            ErrorCause.of(ErrorCode.TOO_LARGE, command.queue()),
                            "not applied: message " + (i + 1) + " for queue "
                                    + command.queue() + " has " + size + " bytes; the limits are "
                                    + options.maxMessageBytes()
                                    + " for one (maxMessageBytes) and " + options.maxBatchBytes()
                                    + " for those of one command (maxBatchBytes)");
                }
            }
        }
        return null;
    }

    /** Returns the encoded results, once all calls have completed. */
    static CompletableFuture<byte[]> combineResults(List<CompletableFuture<Result>> calls) {
        var response = new CompletableFuture<byte[]>(); // not a dependent future, which would wrap the exception
        var unused = CompletableFuture.allOf(calls.toArray(new CompletableFuture<?>[0]))
                .whenComplete((all, any) -> complete(response, calls));
        return response;
    }

    private static void complete(CompletableFuture<byte[]> response, List<CompletableFuture<Result>> calls) {
        List<Result> results = new ArrayList<>(calls.size());
        Throwable failure = null;
        for (CompletableFuture<Result> call : calls) {
            try {
                results.add(call.join());
            } catch (CompletionException e) {
                if (failure == null || e.getCause() instanceof OutcomeUnknownException) {
                    failure = e.getCause();
                }
            }
        }
        if (failure == null) {
            response.complete(ResultCodec.encode(results));
        } else if (results.isEmpty()) {
            response.completeExceptionally(failure);
        } else { // the failure may say that a retry is safe, which it is not for the whole batch
            response.completeExceptionally(new OutcomeUnknownException(
                    "outcome unknown: " + results.size() + " of the " + calls.size()
                            + " commands of the batch were applied, and the others failed: see the cause",
                    failure));
        }
    }
}
