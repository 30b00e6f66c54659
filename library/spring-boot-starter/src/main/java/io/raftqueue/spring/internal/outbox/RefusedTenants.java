package io.raftqueue.spring.internal.outbox;

import io.raftqueue.ErrorCause;
import io.raftqueue.RaftQueueException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/**
 * The tenants whose rows a relay passes over, because their queues have refused them. The rows without a tenant of one queue
 * count as one tenant. Not thread-safe.
 */
final class RefusedTenants {
    /** Each tenant is a bind parameter of a query, and databases limit their number. */
    private static final int MAX_TENANTS = 5_000;

    private final Set<String> tenantKeys = new HashSet<>();
    private final Set<String> queuesOfNoTenant = new HashSet<>();
    private final Set<String> queues = new HashSet<>();
    private long lastRefusalNanos;

    /** Whether the queue may still accept the rows of other tenants after it has refused this row with this failure. */
    static boolean concernsOneTenant(Throwable failure, OutboxRow row) {
        if (!(failure instanceof RaftQueueException refusal)) {
            return false;
        }
        ErrorCause cause = refusal.errorCause();
        return switch (cause.code()) {
            case TENANT_FULL -> cause.tenant() != null || OutboxRow.tenantKey(row.options()) == null;
            case TENANT_HEAP_FULL, TENANT_DISK_FULL -> true;
            default -> false;
        };
    }

    /** Adds the tenant of this row. Returns false if there are too many. */
    boolean add(OutboxRow row) {
        if (tenantKeys.size() + queuesOfNoTenant.size() >= MAX_TENANTS) {
            return false;
        }
        lastRefusalNanos = System.nanoTime();
        queues.add(row.queue());
        String key = OutboxRow.tenantKey(row.options());
        return key == null ? queuesOfNoTenant.add(row.queue()) : tenantKeys.add(key);
    }

    /**
     * Forgets all tenants once none has been refused for this long. If each expired by itself, many refused tenants could
     * take all rounds in turn, and the rows behind theirs would never be reached.
     */
    void expire(Duration quietTime) {
        if (System.nanoTime() - lastRefusalNanos >= quietTime.toNanos()) {
            tenantKeys.clear();
            queuesOfNoTenant.clear();
            queues.clear();
        }
    }

    boolean hasTenantOf(String queue) {
        return queues.contains(queue);
    }

    /** See {@link OutboxRow#tenantKey(String)}. */
    Set<String> tenantKeys() {
        return Set.copyOf(tenantKeys);
    }

    /** Returns the queues that have refused a row without a tenant. */
    Set<String> queuesOfNoTenant() {
        return Set.copyOf(queuesOfNoTenant);
    }
}
