package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.StoredState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Forms the runs of one pipelined lease. A run is messages that one consumer starts in order: those of a group, or those
 * of one tenant without a group. Its messages have the same {@link TrackedMessage#entry} and {@link TrackedMessage#runEnd}.
 *
 * <p>Each group gets its whole run before the next one starts, so that a lease takes no more groups than it needs.
 */
final class LeasedRuns {
    private final QueueData queue;
    private final DeliveryCommand.Pipelining pipelining;
    private final DeliveryMode mode;
    private final long time;

    /** The last id of each run, by {@link #key}. */
    private final Map<Long, Long> ends = new TreeMap<>();

    /** The group of the latest message, its id, and the length of its run. */
    private long group;

    private long tenant;
    private long lastId;
    private int length;

    LeasedRuns(QueueData queue, DeliveryCommand.Lease lease, long time) {
        this.queue = queue;
        this.pipelining = lease.pipelining();
        this.mode = DeliveryMode.of(lease);
        this.time = time;
    }

    /** Returns the message that continues the run of the latest group, or null if that run is complete. */
    @Nullable
    HeadRun continuation() {
        TrackedMessage next =
                group == 0 || length >= pipelining.runLength() ? null : queue.tracked.nextInGroup(group, lastId);
        boolean deliverable = next != null
                && next.state == StoredState.READY
                && next.tenant == tenant
                && queue.tracked.allowance(tenant, time) > 0
                && !next.hasExpired(time)
                && !DeliveryRules.isExhausted(queue, next);
        return next != null && deliverable ? new HeadRun(List.of(next), 1, next.fetchBytes()) : null;
    }

    /** Returns the first messages of the head that belong together: one with a group, or several without. */
    HeadRun head(int max, long maxBytes) {
        TrackedMessage first = queue.trackedHead(mode);
        if (first != null && first.group != 0) {
            return queue.headRun(1, maxBytes, time, mode);
        }
        long end = ends.getOrDefault(first == null ? Tenants.NONE : key(first), 0L);
        if ((first == null ? queue.range().firstId() : first.id) < end) {
            return HeadRun.NONE; // a lower priority, and the ids of a run must ascend
        }
        // The limit doubles, so that a grouped message after a few others does not cost a look at all that follow it.
        for (int limit = first == null ? max : Math.min(max, 2); ; limit = Math.min(max, 2 * limit)) {
            HeadRun head = queue.headRun(limit, maxBytes, time, mode);
            int ungrouped = (int)
                    head.tracked().stream().takeWhile(each -> each.group == 0).count();
            if (ungrouped < head.tracked().size()) {
                return queue.headRun(ungrouped, maxBytes, time, mode);
            } else if (ungrouped < limit || limit == max) {
                return head;
            }
        }
    }

    /**
     * Adds messages from {@link #continuation} or {@link #head} to their run, and returns whether they must be stored now,
     * to leave the head of the queue. A continuation is blocked by its group anyway, so it waits for {@link #finish},
     * unless it counts towards the leases of a tenant.
     */
    boolean add(List<TrackedMessage> part) {
        TrackedMessage last = part.get(part.size() - 1);
        boolean continues = group != 0 && last.group == group;
        length = continues ? length + 1 : 1;
        group = last.group;
        tenant = last.tenant;
        lastId = last.id;
        if (group != 0 || pipelining.sequential()) {
            ends.put(key(last), last.id);
            part.forEach(message -> message.runEnd = continues ? 0 : last.id);
        }
        return !continues || queue.tracked.competingTenants() != null;
    }

    /** Identifies the run of a message. The hash of a group is odd. */
    private static long key(TrackedMessage message) {
        return message.group != 0 ? message.group : 2 * message.tenant;
    }

    /** Stores these messages with the end of their run, unless they already are. Call it once the lease is complete. */
    void finish(List<TrackedMessage> part) {
        long end = ends.getOrDefault(key(part.get(0)), 0L);
        if (part.get(0).runEnd != end) {
            for (TrackedMessage message : part) {
                message.runEnd = end;
                queue.tracked.update(message);
            }
        }
    }

    /** Returns the messages after this one in its run whose deliveries can still be settled. */
    static List<TrackedMessage> after(QueueData queue, long id, long entry, long runEnd) {
        List<TrackedMessage> later = new ArrayList<>();
        for (long next = id; next < runEnd; ) {
            next = queue.tracked.nextInRun(runEnd, next);
            TrackedMessage message = queue.tracked.find(next);
            if (message != null && message.hasOpenDelivery() && message.entry == entry && message.runEnd == runEnd) {
                later.add(message);
            }
        }
        return later;
    }

    /** Whether a message whose lease has expired is next behind the leased part of its group's run. */
    static boolean isNextInRun(QueueData queue, TrackedMessage message) {
        TrackedMessage previous = message.runEnd == 0 ? null : queue.tracked.find(queue.tracked.blockedBy(message));
        if (previous == null || previous.state != StoredState.LEASED || previous.entry != message.entry) {
            return false;
        }
        TrackedMessage next = queue.tracked.nextInGroup(message.group, 0);
        return next != null && next.id == message.id;
    }
}
