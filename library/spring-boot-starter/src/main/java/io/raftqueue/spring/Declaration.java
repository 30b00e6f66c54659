package io.raftqueue.spring;

import org.jspecify.annotations.Nullable;

/**
 * Something that the application wants the cluster to have. {@link QueueConfigurer} decides when these methods are called.
 * They block, and several threads may call them at once. {@code toString} names the declaration for the log.
 */
interface Declaration {
    /** Returns its name in the health details. */
    String name();

    /**
     * Changes the cluster, and logs what it replaces. Idempotent.
     *
     * @param ready false while the application's start may still fail
     * @return false if a part has to wait until the application is ready
     */
    boolean apply(boolean ready);

    /** Describes how the cluster differs, or returns null if it does not. */
    @Nullable
    String difference();
}
