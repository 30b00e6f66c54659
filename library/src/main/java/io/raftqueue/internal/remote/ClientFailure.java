package io.raftqueue.internal.remote;

import io.raftqueue.ClosedException;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.StorageFullException;

/**
 * The reason why a server did not execute a client's request.
 *
 * @param text a human-readable description
 */
public record ClientFailure(Kind kind, String text) {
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

        static Kind of(int number) {
            for (Kind kind : values()) {
                if (kind.number == number) {
                    return kind;
                }
            }
            return MALFORMED; // a kind from a newer release, treated as not retryable
        }
    }

    public static ClientFailure of(Throwable failure) {
        Kind kind = Kind.UNAVAILABLE;
        if (failure instanceof OutcomeUnknownException) {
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
        return new ClientFailure(kind, String.valueOf(failure.getMessage()));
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
            case UNAVAILABLE, WRONG_CLUSTER, OUT_OF_ORDER -> new NoLeaderException(text);
            case UNKNOWN -> new OutcomeUnknownException(text);
            case OVERLOADED -> new OverloadedException(text);
            case TOO_LARGE -> new MessageTooLargeException(text);
            case STORAGE_FULL -> new StorageFullException(text);
            case NOT_ALLOWED -> new NotAllowedException(text);
            case MALFORMED -> new IllegalArgumentException(text);
        };
    }
}
