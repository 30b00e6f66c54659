package io.raftqueue.internal.node.worker;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What {@link WorkerMachine} knows about a leased message. */
public interface HeldMessage {

    /** The id of the message. */
    long id();

    /** Distinguishes its queue from earlier ones of the same name. */
    long queueUid();

    /** The size of its payload and headers in bytes. */
    int size();

    /** The number of deliveries, including this one. */
    int deliveryCount();

    /** How many of its leases have expired in a row, perhaps because it crashed its process. */
    int expirations();

    /** Identifies the messages of its response that must start in order: the id of the last of them, or 0 for none. */
    long runEnd();

    /**
     * Identifies the messages of its batch that a nack of an earlier one returns too, or is 0 for none. To the handler, the
     * messages without a group are one run, however many responses filled the batch.
     */
    default long runInBatch() {
        return runEnd() == 0 || hasGroup() ? runEnd() : -1;
    }

    /** Returns the messages of a batch that follow a nacked or released one of their run. Its handler may have skipped them. */
    static <M extends HeldMessage> Set<M> behindReturned(List<M> batch) {
        Set<M> behind = new HashSet<>();
        Set<Long> brokenRuns = new HashSet<>();
        for (M message : batch) {
            long run = message.runInBatch();
            if (brokenRuns.contains(run)) {
                behind.add(message);
            } else if (run != 0 && message.isReturned()) {
                brokenRuns.add(run);
            }
        }
        return behind;
    }

    /** Whether it belongs to a message group. */
    boolean hasGroup();

    /** The name of its tenant, or null. */
    default @Nullable String tenant() {
        return null;
    }

    /** The full length of its lease. */
    long leaseNanos();

    /** The time until which its lease is guaranteed to last, on the node's clock. */
    long leaseDeadline();

    /** Whether a settlement was submitted for it. */
    boolean isSettled();

    /** Whether its consumer has asked for a nack or release, whatever was submitted afterwards. */
    boolean isReturned();

    /** Whether this delivery is known to be settled or stale, so that further commands have no effect. */
    boolean hasEnded();

    /** Whether an extension or a write of progress has found that its message was cancelled. */
    default boolean isCancelled() {
        return false;
    }

    /** Whether something may be waiting for its ack: the next message of its group, or a sender to a bounded queue. */
    boolean isAckUrgent();

    /** The size of the result that its handler has set, in bytes. */
    default long resultBytes() {
        return 0;
    }

    /** Takes over the result of an earlier delivery of its message, in whose place it is acknowledged. */
    default void adoptResultOf(HeldMessage earlier) {}

    /** Whether its cluster supports a release with a delay. An older one makes the message ready at once. */
    default boolean canBeDeferred() {
        return true;
    }

    /** Whether its message becomes a dead letter if this delivery fails. */
    default boolean isLastAttempt(int maxDeliveries) {
        return maxDeliveries > 0 && deliveryCount() >= maxDeliveries;
    }
}
