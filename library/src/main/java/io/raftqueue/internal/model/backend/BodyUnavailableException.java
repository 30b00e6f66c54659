package io.raftqueue.internal.model.backend;

import io.raftqueue.OverloadedException;

/** The cause of the exception for a body that a member has lost, until it has repaired its files. The message still exists. */
public final class BodyUnavailableException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private BodyUnavailableException(RuntimeException damage) {
        super(damage.getMessage(), damage);
    }

    /** Returns the exception for a caller. */
    public static OverloadedException forCaller(String node, RuntimeException damage) {
        return new OverloadedException(
                "node " + node + " is repairing its files (" + damage.getMessage() + "); retry, or try another node",
                new BodyUnavailableException(damage));
    }

    public static boolean caused(Throwable failure) {
        return failure.getCause() instanceof BodyUnavailableException;
    }
}
