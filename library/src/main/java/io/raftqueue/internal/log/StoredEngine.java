package io.raftqueue.internal.log;

/** The engine that last ran on a data directory. It is part of the format number, so older releases refuse the new one. */
public enum StoredEngine {
    /** Also format 1. */
    BUILT_IN(2),
    JGROUPS_RAFT(3),
    /** jgroups-raft, on a stack of the user's. */
    OWN_STACK(4);

    final int format;

    StoredEngine(int format) {
        this.format = format;
    }

    static StoredEngine ofFormat(int format) {
        return format == OWN_STACK.format ? OWN_STACK : format == JGROUPS_RAFT.format ? JGROUPS_RAFT : BUILT_IN;
    }
}
