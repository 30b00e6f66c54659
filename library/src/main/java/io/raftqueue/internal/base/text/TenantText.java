package io.raftqueue.internal.base.text;

import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** The phrases about the limits of tenants that several interfaces share. */
public final class TenantText {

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
