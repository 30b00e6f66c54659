package io.raftqueue.spring.internal.declaration;

import org.jspecify.annotations.Nullable;

/**
 * Something that the application wants the cluster to have. {@link QueueConfigurer} decides when these methods are called.
 * They block, and several threads may call them at once. {@code toString} names the declaration for the log.
 */
interface Declaration {
    /** How far the application's start has come. It may still fail before {@link #READY}. */
    enum Stage {
        STARTING,
        /** The application is about to send to the topic during its start. */
        SENDING,
        READY
    }

    /** Returns its name in the health details. */
    String name();

    /**
     * Changes the cluster, and logs what it replaces. Idempotent.
     *
     * @return false if a part has to wait until the application is ready
     */
    boolean apply(Stage stage);

    /** Whether this instance has replaced a value that another version of the application may want back. Does not block. */
    boolean hasReplaced();

    /** Leaves a {@linkplain HandoverNotes note} for each value that this instance has put in place of another, if the cluster still has it. */
    void handOver();

    /** Replaces the differing values for which a stopped instance has left a note, and returns whether there were any. */
    boolean takeOver();

    /** Describes how the cluster differs, or returns null if it does not. */
    @Nullable
    String difference();
}
