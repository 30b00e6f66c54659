package io.raftqueue.internal.engine.log;

import java.io.IOException;

/** Thrown if a file is truncated, corrupt or not a backup. The message gives the position. */
public final class CorruptBackupException extends IOException {
    private static final long serialVersionUID = 1L;

    CorruptBackupException(String message) {
        super(message);
    }
}
