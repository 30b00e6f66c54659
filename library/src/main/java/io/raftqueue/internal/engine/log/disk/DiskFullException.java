package io.raftqueue.internal.engine.log.disk;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Nothing was written: the disk or the user's quota is full, or too many files are open. */
public final class DiskFullException extends IOException {
    private static final long serialVersionUID = 1L;

    private final boolean outOfSpace;

    private DiskFullException(String message, @Nullable Throwable cause, boolean outOfSpace) {
        super(message, cause);
        this.outOfSpace = outOfSpace;
    }

    public DiskFullException(String message, Throwable cause) {
        this(message, cause, true);
    }

    public DiskFullException(String message) {
        this(message, null, true);
    }

    static DiskFullException withoutDescriptor(String message, Throwable cause) {
        return new DiskFullException(message, cause, false);
    }

    /**
     * Whether the disk is out of space. False if the process has too many open files, where deleting files does not
     * help.
     */
    public boolean isOutOfSpace() {
        return outOfSpace;
    }
}
