package io.raftqueue.internal.text;

import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** The phrases about the limits of tenants that several interfaces share. */
public final class TenantText {
    /**
     * Part of the message with which a node refuses one tenant for lack of heap. Clients get only that message, and the
     * outbox recognizes the refusal by it, so it must not change.
     */
    public static final String HEAP_SHARE_USED = "used up the share of one tenant";

    /**
     * Part of the message with which a queue that has {@code tenantMaxMessages} refuses messages without a tenant. The
     * outbox relies on it, too.
     */
    public static final String ALSO_WITHOUT_TENANT = "also for those without a tenant";

    private TenantText() {}

    /** Describes the limits that a tenant has reached, for a table; empty if there are none. */
    public static String limits(@Nullable String throttledBy, @Nullable String refusedBy) {
        var limits = new StringJoiner(", ");
        if (throttledBy != null) {
            limits.add("throttled by " + throttledBy);
        }
        if (refusedBy != null) {
            limits.add("refused by " + refusedBy);
        }
        return limits.toString();
    }
}
