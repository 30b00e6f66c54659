package io.raftqueue.internal.node.worker;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link SlowTenants} that remembers when the worker last received or handled a message of another tenant.
 * The messages without a tenant count as one tenant.
 */
final class TenantActivity {
    private boolean started;
    private boolean severalTenants;
    private @Nullable String lastTenant;
    private long lastAt;

    /** The last activity of any tenant but {@link #lastTenant}. */
    private long otherAt;

    void record(@Nullable String tenant, long now) {
        if (started && !Objects.equals(tenant, lastTenant)) {
            severalTenants = true;
            otherAt = lastAt;
        }
        started = true;
        lastTenant = tenant;
        lastAt = now;
    }

    boolean hasSeveralTenants() {
        return severalTenants;
    }

    /** Returns whether a tenant other than this recorded one was active at that time or later. */
    boolean hasOtherSince(@Nullable String tenant, long time) {
        return severalTenants && (Objects.equals(tenant, lastTenant) ? otherAt : lastAt) - time >= 0;
    }
}
