package io.raftqueue.internal.base.wire;

import org.jspecify.annotations.Nullable;

/** Thrown when this release cannot decode some bytes. If they were committed, the node must stop. */
public final class MalformedBytesException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private final int offset;

    MalformedBytesException(String formatName, int offset, int length, String reason, @Nullable Throwable cause) {
        super("malformed " + formatName + ": " + reason + " at byte " + offset + " of " + length, cause);
        this.offset = offset;
    }

    /** Returns the offset at which decoding failed, from the start of the input. */
    public int offset() {
        return offset;
    }
}
