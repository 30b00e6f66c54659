package io.raftqueue.internal.model.command;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** What has become of a message, or why its queue cannot tell. The first six have the numbers of {@link StoredState}. */
public enum OutcomeKind {
    READY(0),
    LEASED(1),
    DELAYED(2),
    /** This and the next two are dead letters, in their queue or moved to another. */
    FAILED(3),
    REJECTED(4),
    EXPIRED_AS_DEAD_LETTER(5),
    /** A redrive has moved it out of the dead-letter queue in which it waited. */
    REDRIVEN(6),
    DONE(7),
    EXPIRED(8),
    /** Cancelled, replaced, deleted or purged. */
    CANCELLED(9),
    TAKEN(10),
    /** There never was such a message, or its outcome was not recorded or has been forgotten. */
    UNKNOWN(11),
    /** Its queue lacks {@link Setting#KEEP_OUTCOMES}. */
    NOT_KEPT(12),
    /** Its queue is a topic, and did not store it. */
    FORWARDED(13),
    /** It was acknowledged unprocessed, together with the send of its copy. */
    MOVED(14);

    private static final List<OutcomeKind> BY_NUMBER = List.of(values());

    private final int number;

    OutcomeKind(int number) {
        this.number = number;
    }

    /** Returns the number used in snapshots and responses. */
    public int number() {
        return number;
    }

    public static OutcomeKind of(int number) {
        return BY_NUMBER.get(number);
    }

    public static OutcomeKind of(StoredState state) {
        return of(state.number());
    }

    /** Whether a caller that waits for the outcome keeps waiting. */
    public boolean isPending() {
        return number <= DELAYED.number;
    }

    public boolean isDead() {
        return !isPending() && number <= REDRIVEN.number;
    }

    /** Whether a message that has left its queue in this way was stored again, under a new id. */
    public boolean hasSuccessor() {
        return isDead() || this == MOVED;
    }

    /** See {@link StoredState#defaultError}. */
    public @Nullable String defaultError() {
        return number < REDRIVEN.number ? StoredState.of(number).defaultError() : null;
    }
}
