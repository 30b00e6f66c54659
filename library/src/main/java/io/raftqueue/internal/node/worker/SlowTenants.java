package io.raftqueue.internal.node.worker;

import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link WorkerMachine} that keeps automatic prefetching from defeating fairness. The queue gives tenants equal
 * numbers of leases. Those of a slow tenant all end up in handlers, while most of the others only wait in the buffer.
 *
 * <p>So little is prefetched while a tenant's handler is slow. Until that shows, prefetched messages get at most half of
 * the handlers for one tenant, unless its last handler was quick and no other tenant was active since they were requested.
 * Beyond that half, the tenants that may be slow get one handler each and one more together, as the queue intends. Other
 * tenants' messages go ahead of those beyond a share. Those wait in the buffer while their tenant's handlers take less
 * than a round trip, and are otherwise released.
 *
 * @param <M> the message type
 */
final class SlowTenants<M extends HeldMessage> {
    private static final int MAX_REMEMBERED = 1_024;
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final Prefetch prefetch;
    private final HandlerTasks<M> tasks;
    private final InvocationBuffer<M> buffer;
    private final LastHandler<M> lastHandler;

    private final TenantActivity activity = new TenantActivity();

    /** The tenants whose last handler was quick, in the order in which they were first seen. */
    private final Set<String> quick = new LinkedHashSet<>();

    private final Deadline nextCheck = new Deadline();

    /** Bridges the time from the end of a slow handler until the tenant's next one proves slow. */
    private final Deadline prefetchPause = new Deadline();

    /** When the messages beyond a share are released, unless their tenant's handlers have returned. */
    private final Deadline waitEnd = new Deadline();

    SlowTenants(Prefetch prefetch, HandlerTasks<M> tasks, InvocationBuffer<M> buffer) {
        this.buffer = buffer;
        this.prefetch = prefetch;
        this.tasks = tasks;
        this.lastHandler = new LastHandler<>(tasks);
    }

    void onReceived(M message, long now) {
        activity.record(message.tenant(), now);
    }

    void onHandled(Invocation<M> invocation, long now) {
        String tenant = invocation.tenant;
        activity.record(tenant, now);
        if (activity.hasSeveralTenants() || tenant != null) { // a queue without tenants pays nothing
            lastHandler.onHandled(invocation);
        }
        if (tenant != null && prefetch.isOutlier(now - invocation.startedAt)) {
            quick.remove(tenant);
            pausePrefetch(now);
        } else if (tenant != null && quick.add(tenant) && quick.size() > MAX_REMEMBERED) {
            Iterator<String> oldest = quick.iterator();
            oldest.next();
            oldest.remove();
        }
    }

    /** Shrinks the prefetch window if a tenant's handler is slow, or was a moment ago. */
    void limitPrefetch(int concurrency, long now) {
        if (quick.isEmpty() && !prefetchPause.isSet()) {
            return;
        }
        nextCheck.expire(now);
        if (!nextCheck.isSet()) {
            nextCheck.setNoLaterThan(now + CHECK_INTERVAL_NANOS);
            if (count(running -> prefetch.isOutlier(now - running.startedAt)) > 0) {
                pausePrefetch(now);
            }
        }
        prefetchPause.expire(now);
        if (prefetchPause.isSet()) {
            prefetch.shrinkTo(concurrency);
        }
    }

    private void pausePrefetch(long now) {
        prefetchPause.clear();
        prefetchPause.setNoLaterThan(now + prefetch.patienceNanos());
    }

    /** Returns the first invocation, after letting another tenant's go ahead if it is beyond its tenant's share. */
    @Nullable
    Invocation<M> next(int concurrency, long now) {
        Invocation<M> first = buffer.first();
        if (first == null || !exceedsShare(first, concurrency, now)) {
            return first;
        }
        buffer.promoteAnotherTenant();
        return buffer.first();
    }

    /** Returns which invocations to release instead of starting this one, or null if the worker keeps it. */
    @Nullable
    Predicate<Invocation<M>> surplus(Invocation<M> first, int concurrency, long now) {
        if (!exceedsShare(first, concurrency, now)) {
            return lastHandler.refuse(first, concurrency);
        }
        long wait = remainingWait(first.tenant, now);
        if (wait > 0) {
            waitEnd.setNoLaterThan(now + wait);
            return null;
        }
        return invocation -> invocation.prefetched && Objects.equals(first.tenant, invocation.tenant);
    }

    /** Returns how much longer the messages beyond this tenant's share may wait for its running handlers. */
    private long remainingWait(@Nullable String tenant, long now) {
        long longest = 0;
        for (Task<M> task : tasks.running()) {
            Invocation<M> running = task.invocation();
            if (running.state != Invocation.State.RETURNED && Objects.equals(tenant, running.tenant)) {
                longest = Math.max(longest, now - running.startedAt);
            }
        }
        return isUnproven(tenant) ? 0 : prefetch.shareWaitNanos() - longest;
    }

    void tick(long now) {
        waitEnd.expire(now);
    }

    /** Returns the time until messages beyond a share have waited long enough, or {@code Long.MAX_VALUE}. */
    long untilDue(long now) {
        return waitEnd.remaining(now);
    }

    /** Returns whether this invocation must not start now. */
    boolean exceedsShare(Invocation<M> first, int concurrency, long now) {
        int half = (concurrency + 1) / 2;
        if (!first.prefetched || !prefetch.isAutomatic() || tasks.running().size() < half) {
            return false;
        }
        String tenant = first.tenant;
        if (tenant != null && first.messages.size() == 1 && exceedsJointShare(tenant, half, now)) {
            return true;
        }
        // The queue passes over a tenant that holds leases, so only a later request shows that it has no backlog.
        boolean competes = activity.hasOtherSince(tenant, first.requestedAt);
        return (isUnproven(tenant) || (competes && first.messages.size() == 1)) // a batch may mix tenants
                && count(running -> Objects.equals(tenant, running.tenant)) >= half;
    }

    /** Whether this tenant may be slow, such tenants occupy half of the handlers, and one of them already has two. */
    private boolean exceedsJointShare(String tenant, int half, long now) {
        if (count(running -> tenant.equals(running.tenant) && mayBeSlow(running, now)) == 0) {
            return false;
        }
        Set<String> holders = new HashSet<>();
        for (Task<M> task : tasks.running()) {
            Invocation<M> running = task.invocation();
            if (running.tenant != null && running.state != Invocation.State.RETURNED && mayBeSlow(running, now)) {
                holders.add(running.tenant);
            }
        }
        int occupied = count(running -> holders.contains(running.tenant));
        return occupied >= half && occupied > holders.size();
    }

    private boolean mayBeSlow(Invocation<M> running, long now) {
        return isUnproven(running.tenant) || prefetch.isOutlier(now - running.startedAt);
    }

    private boolean isUnproven(@Nullable String tenant) {
        return tenant != null && !quick.contains(tenant);
    }

    /** Counts the handlers that have not returned. */
    private int count(Predicate<Invocation<M>> filter) {
        int count = 0;
        for (Task<M> task : tasks.running()) {
            count += task.invocation().state != Invocation.State.RETURNED && filter.test(task.invocation()) ? 1 : 0;
        }
        return count;
    }
}
