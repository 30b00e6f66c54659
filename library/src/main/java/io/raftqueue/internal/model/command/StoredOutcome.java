package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The answer to an {@link OutcomeLookup}.
 *
 * @param id 0 if the key is unknown
 * @param bodyQueue with {@code body}, the log location of its result or error text; 0 if it has none
 * @param movedTo the queue that has stored the message again; null if it has not moved, or that queue was deleted
 * @param movedId its id there, or 0
 * @param attempts null unless it is pending and has been delivered. If its queue keeps no outcomes, also unless it has progress or
 *     was cancelled
 */
public record StoredOutcome(
        long id,
        OutcomeKind kind,
        long bodyQueue,
        long body,
        @Nullable String movedTo,
        long movedId,
        @Nullable Attempts attempts) {

    /**
     * What the deliveries of a pending message have left. Its last error is the outcome's body.
     *
     * @param progressBody the location of its progress in the outcome's body queue, or 0
     * @param cancelled whether it was cancelled, and stays leased until its handler stops
     */
    public record Attempts(StoredState state, int deliveries, long progressBody, boolean cancelled) {
        public Attempts(StoredState state, int deliveries, long progressBody) {
            this(state, deliveries, progressBody, false);
        }
    }

    /** The most lookups in one request of a client. */
    public static final int MAX_PER_REQUEST = 500;

    public StoredOutcome(long id, OutcomeKind kind) {
        this(id, kind, 0, 0, null, 0);
    }

    public StoredOutcome(long id, OutcomeKind kind, long bodyQueue, long body, @Nullable String movedTo, long movedId) {
        this(id, kind, bodyQueue, body, movedTo, movedId, null);
    }

    /** Returns 0 if it has no progress. */
    public long progressBody() {
        return attempts == null ? 0 : attempts.progressBody;
    }

    public StoredOutcome withoutAttempts() {
        return attempts == null ? this : new StoredOutcome(id, kind);
    }

    public boolean hasCancelledLease() {
        return attempts != null && attempts.cancelled;
    }

    /** Returns a copy that says whether its lease is cancelled, unless it has no attempts. */
    public StoredOutcome withCancelledLease(boolean cancelled) {
        if (attempts == null) {
            return this;
        }
        var changed = new Attempts(attempts.state, attempts.deliveries, attempts.progressBody, cancelled);
        return new StoredOutcome(id, kind, bodyQueue, body, movedTo, movedId, changed);
    }

    public boolean hasBody() {
        return body > 0;
    }

    static void writeAll(List<StoredOutcome> outcomes, WireWriter out) {
        out.putVarint(outcomes.size());
        outcomes.forEach(outcome -> out.putVarint(outcome.id)
                .putVarint(outcome.kind.number())
                .putVarint(outcome.bodyQueue)
                .putVarint(outcome.body)
                .putString(Objects.requireNonNullElse(outcome.movedTo, ""))
                .putVarint(outcome.movedId));
    }

    static List<StoredOutcome> readAll(WireReader in) {
        List<StoredOutcome> outcomes = new ArrayList<>();
        for (int left = in.getCount(0, MAX_PER_REQUEST, 6, "number of outcomes"); left > 0; left--) {
            outcomes.add(new StoredOutcome(
                    in.getNumber("id"),
                    OutcomeKind.of((int) in.getVarint(0, OutcomeKind.MOVED.number(), "kind of an outcome")),
                    in.getNumber("body queue"),
                    in.getNumber("id of a body"),
                    RedriveProgress.readOptional(in, "queue name"),
                    in.getNumber("id of a successor")));
        }
        return outcomes;
    }

    static void writeAllWithAttempts(List<StoredOutcome> outcomes, WireWriter out) {
        writeAll(outcomes, out);
        for (StoredOutcome outcome : outcomes) {
            Attempts attempts = outcome.attempts;
            out.putFlag(attempts != null);
            if (attempts != null) {
                out.putVarint(attempts.state.number())
                        .putVarint(attempts.deliveries)
                        .putVarint(attempts.progressBody);
            }
        }
    }

    static List<StoredOutcome> readAllWithAttempts(WireReader in) {
        List<StoredOutcome> outcomes = readAll(in);
        outcomes.replaceAll(each -> in.getFlag() ? each.readAttempts(in) : each);
        return outcomes;
    }

    static void writeAllWithCancellations(List<StoredOutcome> outcomes, WireWriter out) {
        writeAllWithAttempts(outcomes, out);
        outcomes.forEach(outcome -> out.putFlag(outcome.hasCancelledLease()));
    }

    static List<StoredOutcome> readAllWithCancellations(WireReader in) {
        List<StoredOutcome> outcomes = readAllWithAttempts(in);
        outcomes.replaceAll(each -> each.withCancelledLease(in.getFlag()));
        return outcomes;
    }

    private StoredOutcome readAttempts(WireReader in) {
        var read = new Attempts(
                StoredState.of((int) in.getVarint(0, StoredState.DELAYED.number(), "state of a pending message")),
                in.getSmallNumber("number of deliveries"),
                in.getNumber("id of a body"));
        return new StoredOutcome(id, kind, bodyQueue, body, movedTo, movedId, read);
    }
}
