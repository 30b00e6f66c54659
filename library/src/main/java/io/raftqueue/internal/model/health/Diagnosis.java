package io.raftqueue.internal.model.health;

import io.raftqueue.MessageState;
import org.jspecify.annotations.Nullable;

/**
 * Why a queue does not drain, as far as its counters alone do not say.
 *
 * @param blocker null if no group is stuck
 * @param failures null unless most deliveries fail
 * @param heldBackBy the limit that keeps ready messages waiting, such as {@code rateLimit=10/s}, or null
 * @param unmovable why dead letters cannot be moved to the dead-letter queue, or null
 * @param tenants the limits that its tenants have reached
 * @param hanging null unless a message has been leased for long without progress
 */
record Diagnosis(
        @Nullable Blocker blocker,
        @Nullable Failures failures,
        @Nullable String heldBackBy,
        @Nullable Unmovable unmovable,
        TenantLimits tenants,
        @Nullable Hanging hanging) {
    static final Diagnosis HEALTHY = new Diagnosis(null, null, null, null, TenantLimits.NONE, null);

    /** A message whose handler may hang, and the name of its consumer. */
    record Hanging(long id, String holder) {}

    /** What is wrong with a dead-letter queue. */
    enum Unmovable {
        MISSING,
        OTHER_KIND,
        FULL,
        TOO_LARGE,
        SHARE_USED_UP
    }

    /**
     * A message that holds up its group.
     *
     * @param cause its last error, or else what it is waiting for
     */
    record Blocker(String group, long id, MessageState state, String cause) {}

    /**
     * Deliveries that fail.
     *
     * @param all whether none has succeeded recently
     * @param error the most frequent error in a sample, or null if the sample has none
     */
    record Failures(boolean all, @Nullable String error) {}
}
