package io.raftqueue.internal.engine.replica.status;

import io.raftqueue.NodeStatus;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.TenantStats;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs, based on the queue stats, when a full queue or tenant starts to reject sends and when that ends: two lines,
 * however many sends are rejected. Not thread-safe.
 */
public final class FullQueueMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(FullQueueMonitor.class);
    /** Debounces reports: a queue may hover at its limit, accepting a message now and then. */
    private static final long DEBOUNCE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** What the last line about a queue said. */
    private enum Logged {
        NOTHING,
        TENANT_FULL,
        QUEUE_FULL
    }

    private record Seen(long uid, long rejected, long rejectedAt, Logged logged) {}

    private final Function<String, CompletableFuture<List<TenantStats>>> largestTenants;

    /** The queues that have ever rejected a send. */
    private final Map<String, Seen> seen = new HashMap<>();

    /** The queues whose free capacity is yet to be logged. They are checked again even if they do not change. */
    private final Map<String, ReplicatedQueueStats> recovering = new HashMap<>();

    private boolean wasReady;

    /** @param largestTenants looks up those of a queue, without blocking */
    public FullQueueMonitor(Function<String, CompletableFuture<List<TenantStats>>> largestTenants) {
        this.largestTenants = largestTenants;
    }

    /**
     * Reports the queues that have become full.
     *
     * @param changed at least the queues that changed since the previous call
     */
    public void check(NodeStatus status, List<ReplicatedQueueStats> changed, long now) {
        // A node that is catching up replays old rejections.
        boolean live = wasReady && status.ready();
        wasReady = status.ready();
        Map<String, ReplicatedQueueStats> due = new TreeMap<>(recovering);
        recovering.clear();
        for (ReplicatedQueueStats queue : changed) {
            if (queue.refused() > 0 || seen.containsKey(queue.name())) {
                due.put(queue.name(), queue);
            }
        }
        due.values().forEach(queue -> check(queue, live, now));
    }

    private void check(ReplicatedQueueStats queue, boolean live, long now) {
        Seen before = seen.get(queue.name());
        if (before == null || before.uid() != queue.uid()) {
            before = new Seen(queue.uid(), live ? 0 : queue.refused(), now, Logged.NOTHING);
        }
        boolean rejecting = live && queue.refused() > before.rejected();
        long rejectedAt = rejecting ? now : before.rejectedAt();
        Logged logged = before.logged();
        boolean forTenant = !queue.isFull() && queue.settings().get(Setting.TENANT_MAX_MESSAGES) > 0;
        if (rejecting && forTenant && logged == Logged.NOTHING) {
            logged = Logged.TENANT_FULL;
            var unused = largestTenants
                    .apply(queue.name())
                    .whenComplete((tenants, failure) -> logTenant(queue, failure == null ? tenants : List.of()));
        } else if (rejecting && !forTenant && logged != Logged.QUEUE_FULL) {
            logged = Logged.QUEUE_FULL;
            LOG.warn(
                    "queue {} is full, and refuses sends: {}; receive or purge some, or raise the limit",
                    queue.name(),
                    queue.describeUsage());
        } else if (logged != Logged.NOTHING && !queue.isFull() && now - rejectedAt >= DEBOUNCE_NANOS) {
            if (logged == Logged.QUEUE_FULL) {
                LOG.info("queue {} has capacity again: {}", queue.name(), queue.describeUsage());
            } else {
                LOG.info("queue {} has not refused a tenant's send lately: {}", queue.name(), queue.describeUsage());
            }
            logged = Logged.NOTHING;
        }
        seen.put(queue.name(), new Seen(queue.uid(), queue.refused(), rejectedAt, logged));
        if (logged != Logged.NOTHING && !queue.isFull()) {
            recovering.put(queue.name(), queue);
        }
    }

    /** No tenant is at the limit if a batch did not fit, or if the messages had no tenant. */
    private static void logTenant(ReplicatedQueueStats queue, List<TenantStats> largest) {
        String refused = largest.stream()
                .filter(tenant -> tenant.isAt(TenantStats.AT_MAX_MESSAGES))
                .findFirst()
                .map(tenant -> "of tenant " + tenant.name() + ", which has reached tenantMaxMessages")
                .orElse("that would exceed a limit");
        LOG.warn(
                "queue {} refuses sends {}: {}; other tenants can still send; receive or purge some, or raise the limit",
                queue.name(),
                refused,
                queue.describeUsage());
    }

    public void forget(Predicate<String> deleted) {
        seen.keySet().removeIf(deleted);
        recovering.keySet().removeIf(deleted);
    }
}
