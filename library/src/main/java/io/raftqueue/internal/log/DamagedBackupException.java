package io.raftqueue.internal.log;

import java.io.IOException;

/** Thrown if a file is truncated, corrupt or not a backup. The message gives the position. */
public final class DamagedBackupException extends IOException {
    private static final long serialVersionUID = 1L;

    DamagedBackupException(String message) {
        super(message);
    }
}
