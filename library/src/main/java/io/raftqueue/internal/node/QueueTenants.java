package io.raftqueue.internal.node;

import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.TenantStatus;
import io.raftqueue.internal.base.text.TenantName;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.node.async.Calls;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Lists and purges the tenants of one queue. */
final class QueueTenants {
    private QueueTenants() {}

    private record Reported(
            String name,
            long ready,
            long leased,
            long delayed,
            long dead,
            Duration oldestAge,
            @Nullable String throttledBy,
            @Nullable String refusedBy)
            implements TenantStatus {}

    static List<TenantStatus> list(ReplicatedQueue<?> queue, int limit) {
        if (limit < 0 || limit > TenantStats.MAX_LISTED) {
            throw new IllegalArgumentException("limit is " + limit + ": it must be 0 to " + TenantStats.MAX_LISTED);
        }
        queue.checkOpen();
        List<TenantStats> tenants = Calls.await(queue.node.backend.tenants(queue.name(), limit, queue.deadline()));
        long now = queue.node.clock.currentTimeMillis();
        return tenants.stream().map(tenant -> report(tenant, now)).toList();
    }

    private static TenantStatus report(TenantStats tenant, long nowMillis) {
        return new Reported(
                tenant.name(),
                tenant.ready(),
                tenant.leased(),
                tenant.delayed(),
                tenant.dead(),
                Duration.ofMillis(tenant.ready() == 0 ? 0 : Math.max(0, nowMillis - tenant.oldestSentAtMillis())),
                tenant.isAt(TenantStats.AT_MAX_LEASED)
                        ? "tenantMaxLeased"
                        : tenant.isAt(TenantStats.AT_RATE_LIMIT) ? "tenantRateLimit" : null,
                tenant.isAt(TenantStats.AT_MAX_MESSAGES)
                        ? "tenantMaxMessages"
                        : tenant.isAt(TenantStats.AT_HEAP_LIMIT)
                                ? "heap"
                                : tenant.isAt(TenantStats.AT_DISK_LIMIT) ? "disk" : null);
    }

    /** Each step is a command of its own, so that other tenants and queues are served in between. */
    static long purge(ReplicatedQueue<?> queue, String tenant) {
        TenantName.checked(tenant);
        queue.awaitReadBarrier();
        ReplicatedQueueStats stats = queue.node.backend.queueStats(queue.name());
        var step = new PurgeTenant(queue.name(), tenant, stats == null ? 0 : stats.nextId(), PurgeTenant.MAX_MESSAGES);
        long count = 0;
        long last;
        do {
            try {
                last = Calls.await(queue.propose(step)) instanceof Result.Purged purged ? purged.count() : 0;
            } catch (RaftQueueException e) {
                throw count == 0 ? e : incomplete(step, count, e);
            }
            count += last;
        } while (last == step.max());
        return count;
    }

    private static OutcomeUnknownException incomplete(PurgeTenant step, long count, RaftQueueException cause) {
        return new OutcomeUnknownException(
                count + " messages of tenant " + step.tenant() + " were purged from queue " + step.queue()
                        + ", and there may be more: call again for the rest; the cause: " + cause.getMessage(),
                cause);
    }
}
