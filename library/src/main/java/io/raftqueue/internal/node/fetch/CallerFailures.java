package io.raftqueue.internal.node.fetch;

import io.raftqueue.ErrorCause;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.base.text.TimeText;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Creates the exceptions for callers that got no message. They state the cause and whether a message may have been
 * removed.
 */
record CallerFailures(String queue, LocalConsumers consumers) {
    /** Returns the exception for a caller whose take was in flight when the backend stopped. */
    OutcomeUnknownException unknown(Supplier<RuntimeException> end) {
        return unknown(String.valueOf(end.get().getMessage()));
    }

    OutcomeUnknownException responseLost() {
        return unknown("the response was lost");
    }

    OutcomeUnknownException unknown(String reason) {
        return new OutcomeUnknownException("a message was being taken from queue " + queue
                + ", and whether it was removed is not known: " + reason + ": " + consumers.backend.describeState());
    }

    /**
     * Returns the exception for a caller that timed out before a take was started.
     *
     * @param returning whether messages are being returned to the queue
     * @param noMemory whether the memory limit was the only obstacle
     */
    RuntimeException notStarted(Caller<?> caller, boolean returning, boolean noMemory) {
        String state = consumers.backend.describeState();
        Throwable rejection = consumers.returns.lastFailure(queue);
        if (returning && rejection instanceof StorageFullException) {
            return new StorageFullException(
                    "not applied: the messages of queue " + queue
                            + " are being returned to it by callers that cancelled, and cannot be stored: "
                            + rejection.getMessage() + ": " + state,
                    rejection);
        }
        return noMemory && consumers.backend.hasLeader()
                ? new OverloadedException(
                        "not applied: nothing more is taken from queue " + queue + " while " + consumers.memory.used()
                                + " bytes of messages wait for the handlers of this node's callers: " + state)
                : new NoLeaderException(
                        ErrorCause.of(consumers.backend.timeoutCode(caller.deadline - caller.timeoutNanos)),
                        "not applied: no take from queue " + queue + " could be started within "
                                + TimeText.of(TimeUnit.NANOSECONDS.toMillis(caller.timeoutNanos)) + ": " + state);
    }
}
