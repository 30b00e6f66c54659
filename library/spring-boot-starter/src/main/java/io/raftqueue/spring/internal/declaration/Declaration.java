package io.raftqueue.spring.internal.declaration;

import java.time.Duration;
import java.util.Collection;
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

    /** Returns this instance's part in the handover of each declared value. Does not block. */
    Collection<DeclaredValue> values();

    /** Returns those of the {@link #values} that the cluster has. */
    Collection<DeclaredValue> valuesInEffect();

    /** Releases one of the {@link #valuesInEffect}, unless a sibling claims it within this time. */
    default void handOver(DeclaredValue value, Duration claimTime) {
        value.handOver(claimTime);
    }

    /** Replaces the differing values that stopped instances have released, and returns whether there were any. */
    boolean takeOver(Duration claimTime);

    /** Describes how the cluster differs, or returns null if it does not. */
    @Nullable
    String difference();
}
