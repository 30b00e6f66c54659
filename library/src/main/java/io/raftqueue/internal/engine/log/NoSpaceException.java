package io.raftqueue.internal.engine.log;

import org.jspecify.annotations.Nullable;

/** Thrown if the disk has no space for the next file. Nothing was written; retry when space is available. */
public final class NoSpaceException extends LogException {
    private static final long serialVersionUID = 1L;

    public NoSpaceException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
