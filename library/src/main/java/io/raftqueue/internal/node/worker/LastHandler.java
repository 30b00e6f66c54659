package io.raftqueue.internal.node.worker;

import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link SlowTenants} that keeps the last free handler from the tenants whose slow jobs hold up all other
 * handlers. The queue cannot do that alone, because it does not know how many handlers there are.
 *
 * <p>The tenant's messages are released once. If the queue offers them again before those of another tenant, they start.
 *
 * @param <M> the message type
 */
final class LastHandler<M extends HeldMessage> {
    /** A handler is held up once this many later invocations in a row have returned. */
    private static final int OVERTAKERS = 3;

    private final HandlerTasks<M> tasks;

    /** When the last invocations that have returned were started, as a ring. */
    private final long[] starts = new long[OVERTAKERS];

    private long returned;

    /** The tenants of the last invocation that has returned, and those whose messages were released since. */
    private final Set<@Nullable String> served = new HashSet<>();

    private final Set<@Nullable String> released = new HashSet<>();

    LastHandler(HandlerTasks<M> tasks) {
        this.tasks = tasks;
    }

    void onHandled(Invocation<M> invocation) {
        starts[(int) (returned++ % OVERTAKERS)] = invocation.startedAt;
        served.clear();
        invocation.messages.forEach(message -> served.add(message.tenant()));
        released.clear();
    }

    /** Returns which invocations the caller must release instead of starting this one, or null if it may start. */
    @Nullable
    Predicate<Invocation<M>> refuse(Invocation<M> first, int concurrency) {
        if (!isOnlyOneLeft(concurrency)) {
            return null;
        }
        Set<@Nullable String> occupying = new HashSet<>();
        for (Task<M> task : tasks.running()) {
            if (task.invocation().state != Invocation.State.RETURNED) {
                occupying.addAll(tenantsOf(task.invocation()));
            }
        }
        occupying.retainAll(tenantsOf(first));
        occupying.removeAll(served); // they have just been quick
        return released.addAll(occupying) ? each -> !Collections.disjoint(occupying, tenantsOf(each)) : null;
    }

    /** Whether one handler is free, and all others are held up. */
    private boolean isOnlyOneLeft(int concurrency) {
        if (concurrency == 1 || returned < OVERTAKERS || tasks.running().size() < concurrency - 1) {
            return false;
        }
        int heldUp = 0;
        for (Task<M> task : tasks.running()) {
            if (task.invocation().state != Invocation.State.RETURNED) {
                if (!isOvertaken(task.invocation())) {
                    return false;
                }
                heldUp++;
            }
        }
        return heldUp == concurrency - 1;
    }

    private boolean isOvertaken(Invocation<M> running) {
        for (long start : starts) {
            if (start - running.startedAt <= 0) {
                return false;
            }
        }
        return true;
    }

    private Set<@Nullable String> tenantsOf(Invocation<M> invocation) {
        Set<@Nullable String> tenants = new HashSet<>();
        invocation.messages.forEach(message -> tenants.add(message.tenant()));
        return tenants;
    }
}
