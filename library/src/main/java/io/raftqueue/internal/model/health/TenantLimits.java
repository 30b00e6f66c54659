package io.raftqueue.internal.model.health;

import io.raftqueue.RateLimit;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.TenantStats;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The limits that the tenants of a queue have reached.
 *
 * @param refused whose sends are refused and why, the largest first
 * @param throttled the limit for which messages wait, such as {@code tenantMaxLeased=4 for tenant acme}, or null
 * @param allThrottled whether all available messages wait for such a limit, so that consumers are idle
 */
record TenantLimits(List<Refused> refused, @Nullable String throttled, boolean allThrottled) {
    static final TenantLimits NONE = new TenantLimits(List.of(), null, false);

    enum Limit {
        MAX_MESSAGES("tenantMaxMessages"),
        HEAP("its share of the heap"),
        DISK("its share of the disk");

        final String text;

        Limit(String text) {
            this.text = text;
        }
    }

    /** @param description such as {@code tenant acme, which has reached tenantMaxMessages=9} */
    record Refused(String tenant, Limit limit, String description) {}

    /** @param heapFull whether the whole queue has used up its share of the heap, which is reported on its own */
    static TenantLimits of(ReplicatedQueueStats queue, List<TenantStats> largest, boolean heapFull) {
        return new TenantLimits(
                refused(queue, largest, heapFull),
                throttled(queue, largest),
                queue.deliveries().tenantsThrottled());
    }

    /** Whether the queue has tenants, or limits for them. */
    static boolean applyTo(ReplicatedQueueStats queue) {
        return queue.deliveries().tenants() > 0
                || queue.settings().limitsTenantDeliveries()
                || queue.settings().get(Setting.TENANT_MAX_MESSAGES) > 0;
    }

    private static List<Refused> refused(ReplicatedQueueStats queue, List<TenantStats> largest, boolean heapFull) {
        var found = new ArrayList<Refused>();
        for (TenantStats tenant : largest) {
            if (tenant.isAt(TenantStats.AT_MAX_MESSAGES)) {
                found.add(new Refused(
                        tenant.name(),
                        Limit.MAX_MESSAGES,
                        "tenant " + tenant.name() + ", which has reached tenantMaxMessages="
                                + queue.settings().get(Setting.TENANT_MAX_MESSAGES)));
            } else if (tenant.isAt(TenantStats.AT_HEAP_LIMIT) && !heapFull) {
                found.add(new Refused(
                        tenant.name(),
                        Limit.HEAP,
                        "tenant " + tenant.name() + ", which has used up its share of the heap"));
            } else if (tenant.isAt(TenantStats.AT_DISK_LIMIT)) {
                found.add(new Refused(
                        tenant.name(),
                        Limit.DISK,
                        "tenant " + tenant.name() + ", which has used up its share of the disk"));
            }
        }
        return found;
    }

    private static @Nullable String throttled(ReplicatedQueueStats queue, List<TenantStats> largest) {
        long maxLeased = queue.settings().get(Setting.TENANT_MAX_LEASED);
        String leases = "tenantMaxLeased=" + maxLeased;
        int messages = (int) queue.settings().get(Setting.TENANT_RATE_MESSAGES);
        Duration period = Duration.ofMillis(queue.settings().get(Setting.TENANT_RATE_PERIOD));
        String rate = messages == 0 ? "" : "tenantRateLimit=" + new RateLimit(messages, period);
        for (TenantStats tenant : largest) {
            if (tenant.isAt(TenantStats.AT_MAX_LEASED) || tenant.isAt(TenantStats.AT_RATE_LIMIT)) {
                return (tenant.isAt(TenantStats.AT_MAX_LEASED) ? leases : rate) + " for tenant " + tenant.name();
            }
        }
        if (!queue.deliveries().tenantsThrottled()) {
            return null;
        }
        // The messages are those of a small tenant, or have none.
        if (messages == 0) {
            return leases;
        } else if (maxLeased == 0 || queue.deliveries().leased() < maxLeased) {
            return rate;
        }
        return leases + " or " + rate;
    }

    /** Returns these limits, but with the throttling of an earlier moment. */
    TenantLimits throttledAs(TenantLimits earlier) {
        return new TenantLimits(refused, earlier.throttled, earlier.allThrottled);
    }
}
