package io.raftqueue.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.ClosedException;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The lifecycle of a queue handle, shared by its views with different timeouts. */
final class HandleState {
    private final String queue;
    private final ReplicatedNode node;
    private final boolean ownsNode;
    final Lifecycle lifecycle = new Lifecycle();

    @GuardedBy("this")
    private @Nullable HandleWarnings warnings;

    /** @param ownsNode whether each call of {@link #close()} closes the node, so that a later call waits for the first one */
    HandleState(String queue, ReplicatedNode node, boolean ownsNode) {
        this.queue = queue;
        this.node = node;
        this.ownsNode = ownsNode;
    }

    /** They are created at their first use, because each of thousands of long polls has handles of its own. */
    synchronized HandleWarnings warnings() {
        if (warnings == null) {
            warnings = new HandleWarnings();
        }
        return warnings;
    }

    void checkOpen() {
        lifecycle.checkRunning();
    }

    /**
     * Returns the exception for new workers, or null while they are allowed. Workers stop first, because handlers may
     * still use the handle.
     */
    @Nullable
    Supplier<RuntimeException> closing() {
        return lifecycle.isClosing() ? this::closedException : null;
    }

    void close() {
        lifecycle.beginClose(); // every caller runs all steps, so that each returns only after the workers have stopped
        if (ownsNode) {
            node.announceClosing();
        }
        node.workers.close(lifecycle);
        lifecycle.stop(this::closedException);
        node.consumers.onHandleClosed(lifecycle, this::closedException);
        node.outcomes.stop(lifecycle, this::closedException);
        lifecycle.finishClose();
        if (ownsNode) {
            node.close();
        }
    }

    private ClosedException closedException() {
        return new ClosedException("this handle of queue " + queue + " is closed: get a new one from its node");
    }
}
