package io.raftqueue.internal.engine.log;

/** The directory is intact, but belongs to another node or cluster, or to a newer release. */
public final class WrongDirectoryException extends LogException {
    private static final long serialVersionUID = 1L;

    WrongDirectoryException(String message) {
        super(message, null);
    }
}
