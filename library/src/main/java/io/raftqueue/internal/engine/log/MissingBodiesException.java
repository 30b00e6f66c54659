package io.raftqueue.internal.engine.log;

import org.jspecify.annotations.Nullable;

/**
 * Thrown by a read of bodies that this log should hold, but has lost: see {@link LogDamage}. Unlike a null result, it does not mean
 * that the messages were removed. The log still works, and the read can be repeated after the repair.
 */
public final class MissingBodiesException extends LogException {
    private static final long serialVersionUID = 1L;

    final String file;
    final String reason;

    MissingBodiesException(String path, String file, String reason, @Nullable Throwable cause) {
        super(path + "/" + file + " is damaged: " + reason, cause);
        this.file = file;
        this.reason = reason;
    }
}
