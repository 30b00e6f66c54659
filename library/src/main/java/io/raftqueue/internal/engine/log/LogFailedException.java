package io.raftqueue.internal.engine.log;

import org.jspecify.annotations.Nullable;

/** Thrown if the log failed and may have lost unacknowledged data. The log is unusable until the node restarts. */
public final class LogFailedException extends LogException {
    private static final long serialVersionUID = 1L;

    public LogFailedException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
