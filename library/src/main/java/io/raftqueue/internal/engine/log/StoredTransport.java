package io.raftqueue.internal.engine.log;

/** The transport that a data directory last used. It is part of the format number, so releases without it refuse the directory. */
public enum StoredTransport {
    /** Also format 1. */
    DIRECT(2),
    SHIPPED_STACK(3),
    /** A JGroups stack or channel of the user's. */
    OWN_STACK(4);

    final int format;

    StoredTransport(int format) {
        this.format = format;
    }

    static StoredTransport ofFormat(int format) {
        return format == OWN_STACK.format ? OWN_STACK : format == SHIPPED_STACK.format ? SHIPPED_STACK : DIRECT;
    }
}
