package io.raftqueue.internal.node;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.QueueFullException;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.spi.RefusedRequest;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Makes one HTTP request idempotent: tags its commands with the client's session, the request's number, and their
 * position in it. A retry submits the same commands in the same order, and gets their cached results. Thread-safe.
 */
final class RequestNumbering implements Supplier<UnaryOperator<Command>> {
    private final long session;
    private final long request;
    private final AtomicInteger positions = new AtomicInteger();

    RequestNumbering(long session, long request) {
        this.session = session;
        this.request = request;
    }

    /** Allocates the next position, and returns a function that tags a command with it. */
    @Override
    public UnaryOperator<Command> get() {
        int position = positions.getAndIncrement();
        return command -> new ClientCommand(session, request, position, command);
    }

    /**
     * Returns the result of a numbered command, or throws for rejections that its client must be able to distinguish.
     */
    static Result checked(Result result, String queue, Refusals refusals) {
        if (!(result instanceof Result.Refused refused)) {
            return result;
        }
        return switch (refused.reason()) {
            case NO_SUCH_SESSION, REQUEST_OVER, PASSED_OVER ->
                throw new RefusedRequest(
                        RefusedRequest.Reason.SESSION_OVER,
                        (refused.reason() == Result.Refusal.NO_SUCH_SESSION
                                        ? "the session did not start with number 1, or has expired"
                                        : "the session has moved on, or the result for this number is no "
                                                + "longer cached")
                                + ": nothing was done now, but an earlier attempt may have been applied; "
                                + "start a new session with number 1");
            case NO_SUCH_QUEUE -> throw RefusedRequest.noSuchQueue(queue);
            case LEASED ->
                throw new RefusedRequest(
                        RefusedRequest.Reason.LEASED, "the message is leased: delete it after the lease has expired");
            // Not "overloaded", which would make the client retry the same number and get the same cached result.
            case TOO_MANY_KEYS ->
                throw new QueueFullException(
                        ErrorCause.of(ErrorCode.TOO_MANY_KEYS, queue),
                        String.valueOf(refusals.of(queue, refused).getMessage()));
            default -> result;
        };
    }
}
