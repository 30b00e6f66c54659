package io.raftqueue.internal.node.worker;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A request for a thread, and then that thread's use of a handler slot. It is not bound to a message: it takes whichever
 * invocation is first in the buffer when it starts.
 *
 * @param <M> the message type
 */
final class Task<M extends HeldMessage> {
    final long createdAt;

    /** The invocation whose handler it executes. */
    @Nullable
    Invocation<M> invocation;

    Task(long createdAt) {
        this.createdAt = createdAt;
    }

    /** Returns the invocation of a task that runs a handler. */
    Invocation<M> invocation() {
        return Objects.requireNonNull(invocation, "the task runs no handler");
    }
}
