package io.raftqueue.internal.model.backend;

import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.StoredOutcome;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Finds the outcomes of messages, on a member or through a client. Thread-safe. Callbacks must not block. */
public interface OutcomeSource {
    /**
     * An outcome with its content.
     *
     * @param body the result or the error text, if the outcome has one
     * @param epoch counts the clusters that a client has used, which reuse each other's message ids; 0 on a member
     */
    record Report(
            StoredOutcome outcome,
            @Nullable MessageBody body,
            @Nullable MessageBody progress,
            int epoch) {
        public Report(StoredOutcome outcome, @Nullable MessageBody body) {
            this(outcome, body, null, 0);
        }

        /** The report for a message whose cluster has been replaced. */
        public static Report unknown(long id) {
            return new Report(new StoredOutcome(id, OutcomeKind.UNKNOWN), null);
        }
    }

    /** Reads an outcome linearizably. */
    CompletableFuture<Report> findOutcome(OutcomeLookup lookup, long deadlineNanos);

    /**
     * Waits for a message that {@link #findOutcome} has reported as pending. In rare races the report is still pending. The
     * caller ends the wait by cancelling the future, and must do so at its deadline and when it closes.
     *
     * @param epoch the epoch of the pending report. In any other epoch, the outcome is unknown
     */
    CompletableFuture<Report> awaitOutcome(OutcomeLookup lookup, int epoch);
}
