package io.raftqueue.internal.model.protocol;

import io.raftqueue.ClosedException;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.base.access.VisibleNames;
import io.raftqueue.internal.base.text.ReleasedPhrase;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The reason why a server did not execute a client's request.
 *
 * @param text a human-readable description
 * @param cause null if it is not known, or if the client could not decode it
 */
public record ClientFailure(
        Kind kind, String text, @Nullable ErrorCause cause) {
    /** Set in the byte of the kind if a code, a queue and a tenant follow the text. */
    private static final int HAS_CAUSE = 0x40;

    public enum Kind {
        /** Not applied. A retry may succeed, later or on another server. */
        UNAVAILABLE(1),
        OVERLOADED(2),
        TOO_LARGE(3),
        STORAGE_FULL(4),
        NOT_ALLOWED(5),
        MALFORMED(6),
        /** Possibly applied. A retry may reveal the outcome, later or on another server. */
        UNKNOWN(7),
        /** Not applied, because the node belongs to another cluster than the client. */
        WRONG_CLUSTER(8),
        /** Not applied, because the request before it in the pipeline did not reach this node in time. */
        OUT_OF_ORDER(9);

        final int number;

        Kind(int number) {
            this.number = number;
        }

        /** Stands in for the code that an older server omits, and for one that only a newer server knows. */
        ErrorCode generalCode() {
            return switch (this) {
                case UNAVAILABLE, WRONG_CLUSTER, OUT_OF_ORDER -> ErrorCode.NO_LEADER;
                case UNKNOWN -> ErrorCode.OUTCOME_UNKNOWN;
                case OVERLOADED -> ErrorCode.OVERLOADED;
                case TOO_LARGE -> ErrorCode.TOO_LARGE;
                case STORAGE_FULL -> ErrorCode.STORAGE_FULL;
                case NOT_ALLOWED -> ErrorCode.NOT_ALLOWED;
                case MALFORMED -> ErrorCode.MALFORMED;
            };
        }

        static Kind of(int number) {
            for (Kind kind : values()) {
                if (kind.number == number) {
                    return kind;
                }
            }
            return MALFORMED; // a kind from a newer release, treated as not retryable
        }
    }

    public ClientFailure(Kind kind, String text) {
        this(kind, text, null);
    }

    public static ClientFailure of(Throwable failure) {
        Kind kind = Kind.UNAVAILABLE;
        // A node can lack memory or a class at any step of a valid request, and a retry under the same numbers is safe.
        if (failure instanceof OutcomeUnknownException || failure instanceof Error) {
            kind = Kind.UNKNOWN;
        } else if (failure instanceof OverloadedException) {
            kind = Kind.OVERLOADED;
        } else if (failure instanceof MessageTooLargeException) {
            kind = Kind.TOO_LARGE;
        } else if (failure instanceof StorageFullException) {
            kind = Kind.STORAGE_FULL;
        } else if (failure instanceof NotAllowedException) {
            kind = Kind.NOT_ALLOWED;
        } else if (!(failure instanceof NoLeaderException
                || failure instanceof ClosedException
                || failure instanceof NodeFailedException)) {
            kind = Kind.MALFORMED;
        }
        return new ClientFailure(
                kind,
                String.valueOf(failure.getMessage()),
                failure instanceof RaftQueueException known ? known.errorCause() : null);
    }

    ClientFailure visibleTo(VisibleNames names) {
        return new ClientFailure(kind, names.text(text, cause), names.cause(cause));
    }

    ClientFailure withoutCause() {
        return new ClientFailure(kind, text);
    }

    void write(WireWriter out) {
        out.putByte(kind.number | (cause == null ? 0 : HAS_CAUSE)).putString(text);
        if (cause != null) {
            out.putString(cause.code().text())
                    .putString(Objects.requireNonNullElse(cause.queue(), ""))
                    .putString(Objects.requireNonNullElse(cause.tenant(), ""));
        }
    }

    static ClientFailure read(WireReader in) {
        int first = in.getByte();
        Kind kind = Kind.of(first & ~HAS_CAUSE);
        String text = in.getString(in.remaining(), "text of a failure");
        if ((first & HAS_CAUSE) == 0) {
            return new ClientFailure(kind, text);
        }
        ErrorCode code = ErrorCode.fromText(in.getString(in.remaining(), "code of a failure"));
        String queue = in.getString(in.remaining(), "queue of a failure");
        String tenant = in.getString(in.remaining(), "tenant of a failure");
        return new ClientFailure(
                kind,
                text,
                ErrorCause.of(
                        code == null ? kind.generalCode() : code,
                        queue.isEmpty() ? null : queue,
                        tenant.isEmpty() ? null : tenant));
    }

    private ErrorCause knownCause() {
        if (cause != null) {
            return cause;
        }
        return ErrorCause.of(
                kind == Kind.OVERLOADED && ReleasedPhrase.TENANT_HEAP_FULL.isIn(text)
                        ? ErrorCode.TENANT_HEAP_FULL
                        : kind.generalCode());
    }

    /** Returns whether a retry may succeed, later or on another server. */
    public boolean isTransient() {
        return isRetryableAndNotApplied() || kind == Kind.UNKNOWN;
    }

    public boolean isRetryableAndNotApplied() {
        return kind == Kind.UNAVAILABLE || kind == Kind.WRONG_CLUSTER || kind == Kind.OUT_OF_ORDER;
    }

    /** Returns the exception that a caller on a member would get. */
    public RuntimeException exception() {
        return switch (kind) {
            case UNAVAILABLE, WRONG_CLUSTER, OUT_OF_ORDER -> new NoLeaderException(knownCause(), text);
            case UNKNOWN -> new OutcomeUnknownException(text);
            case OVERLOADED -> new OverloadedException(knownCause(), text);
            case TOO_LARGE -> new MessageTooLargeException(knownCause(), text);
            case STORAGE_FULL -> new StorageFullException(knownCause(), text);
            case NOT_ALLOWED -> new NotAllowedException(knownCause(), text);
            case MALFORMED -> new IllegalArgumentException(text);
        };
    }
}
