package io.raftqueue.internal.model.spi;

/**
 * The application's transactions around one delivery that resumes from its checkpoint. A checkpoint that outlived a rollback
 * would make the next delivery skip the work that was rolled back. The methods concern the calling thread's transactions.
 */
public interface JobTransactions {
    /** For an application whose transactions are unknown: defers nothing. */
    JobTransactions NONE = new JobTransactions() {};

    /** Called whenever the handler reads its checkpoint. */
    default void onCheckpointRead() {}

    /**
     * Arranges to store progress after the commit, and not after a rollback. A later call replaces the action.
     *
     * @return false if no transaction is open, so that the caller stores the progress now
     */
    default boolean deferProgress(Runnable store) {
        return false;
    }

    /**
     * Arranges to return the message to its queue once the deferred progress is stored or discarded.
     *
     * @return false if no progress is deferred, so that the caller returns the message now
     */
    default boolean deferReturn(Runnable settle) {
        return false;
    }
}
