package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.Result;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The outcome of applying a batch. Only {@link Applied} changes the queues. */
public sealed interface BatchResult {
    /**
     * The batch was applied.
     *
     * @param results in the order of the commands
     */
    record Applied(List<Result> results) implements BatchResult {}

    /**
     * The batch was applied earlier.
     *
     * @param results its original results, or null if they are no longer cached
     */
    record Duplicate(@Nullable List<Result> results) implements BatchResult {}

    /** An earlier batch is missing: send {@code expectedSerial} first, then resend this one. */
    record Gap(long expectedSerial) implements BatchResult {}

    /**
     * The sender has restarted with a newer epoch, or is not a member. No batch of this epoch will ever be applied.
     *
     * @param epoch the current epoch, or -1 if the sender is not a member
     */
    record Fenced(long epoch) implements BatchResult {}
}
