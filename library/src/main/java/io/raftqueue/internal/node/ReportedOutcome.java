package io.raftqueue.internal.node;

import io.raftqueue.MessageOutcome;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.backend.OutcomeSource;
import io.raftqueue.internal.command.CommandCodec;
import io.raftqueue.internal.command.MessageBody;
import io.raftqueue.internal.command.StoredOutcome;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The public view of an outcome.
 *
 * @param body its result or error text, or null
 */
record ReportedOutcome(
        String queue,
        StoredOutcome stored,
        State state,
        @Nullable MessageBody body) implements MessageOutcome {
    /**
     * @param formatLevel that of the cluster
     * @throws IllegalArgumentException if the queue cannot tell
     */
    static MessageOutcome of(String queue, OutcomeSource.Report report, int formatLevel) {
        State state = switch (report.outcome().kind()) {
            case READY -> State.READY;
            case LEASED -> State.LEASED;
            case DELAYED -> State.DELAYED;
            case FAILED, REJECTED, EXPIRED_AS_DEAD_LETTER, REDRIVEN -> State.DEAD;
            case DONE -> State.DONE;
            case EXPIRED -> State.EXPIRED;
            case CANCELLED -> State.CANCELLED;
            case TAKEN -> State.TAKEN;
            case UNKNOWN -> State.UNKNOWN;
            case NOT_KEPT ->
                throw new IllegalArgumentException(
                        "queue " + queue + " does not keep outcomes: set its keepOutcomes to a duration, such as 1h"
                                + (formatLevel < CommandCodec.LEVEL_9
                                        ? ", once every member runs a release that has outcomes (0.5.0)"
                                        : ""));
            case FORWARDED ->
                throw new IllegalArgumentException(
                        "queue " + queue
                                + " is a topic, and a forwarded send has no outcome: each subscriber has a copy with an id of its own; send to a subscriber to follow a message");
        };
        return new ReportedOutcome(queue, report.outcome(), state, report.body());
    }

    @Override
    public long id() {
        return stored.id();
    }

    @Override
    public <R> @Nullable R result(PayloadCodec<R> codec) {
        return state == State.DONE && body != null
                ? AckResults.decode(queue, FetchedMessage.encoded(id(), body), codec)
                : null;
    }

    @Override
    public @Nullable String error() {
        return state == State.DEAD && body != null
                ? new String(body.payload(), StandardCharsets.UTF_8)
                : stored.kind().defaultError();
    }

    @Override
    public @Nullable String movedTo() {
        return stored.movedTo();
    }

    @Override
    public long movedId() {
        return stored.movedId();
    }

    @Override
    public String toString() {
        return "message " + id() + " of queue " + queue + ": " + state.name().toLowerCase(Locale.ROOT)
                + (movedTo() == null ? "" : ", now message " + movedId() + " of queue " + movedTo());
    }
}
