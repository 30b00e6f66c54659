package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap that the outcomes of all queues take. Heaps differ, so each member records in the log what it can spare,
 * and the lowest limit applies. Rows count by a fixed size, because their real size differs between members. Beyond the
 * limit, the queue with the most {@linkplain OutcomeKeys keys} forgets its oldest. Once no keys are left, the queue with the
 * most rows does.
 */
public final class OutcomeBudget {
    /** About what a row takes, with the log's index of its body. */
    static final int ROW_BYTES = 12;

    /** The limit until a member has recorded one. */
    private static final long INITIAL_BYTES = 4 << 20;

    private final TreeMap<UUID, Long> byMember = new TreeMap<>();

    /** Outlasts its members, or a cluster would forget outcomes when it is restored with new ones. */
    private long limit = INITIAL_BYTES;

    /** The queues that have a table, the next to forget last. Like the totals, up to date after each batch. */
    private final TreeSet<QueueData> bySize =
            new TreeSet<>(Comparator.comparingLong((QueueData queue) -> table(queue).indexedKeys)
                    .thenComparingLong(queue -> table(queue).indexedSize)
                    .thenComparing(QueueData::name));

    private long rows;
    private long heapBytes;

    OutcomeBudget() {}

    private static OutcomeTable table(QueueData queue) {
        return Objects.requireNonNull(queue.outcomes);
    }

    /** Returns the bytes that count towards the limit. */
    public long countedBytes() {
        return rows * ROW_BYTES;
    }

    /** Returns what the outcomes really take on this member. Not replicated. */
    public long heapBytes() {
        return heapBytes;
    }

    /** Returns a view of the limits that the members have recorded, by incarnation. */
    public Map<UUID, Long> limits() {
        return Collections.unmodifiableMap(byMember);
    }

    /** Returns the queue with the most keys or else rows, or null if none has ever kept outcomes. */
    public @Nullable String largestQueue() {
        return bySize.isEmpty() ? null : bySize.last().name();
    }

    /** Returns the queue that has to forget outcomes, or null. */
    @Nullable
    QueueData excessive() {
        return countedBytes() > limit ? bySize.last() : null;
    }

    void setLimit(UUID member, long bytes) {
        byMember.put(member, bytes);
        limit = Collections.min(byMember.values());
    }

    void retainMembers(Set<UUID> members) {
        byMember.keySet().retainAll(members);
        limit = byMember.isEmpty() ? limit : Collections.min(byMember.values());
    }

    /** Updates the totals after a queue has changed. */
    void reindex(QueueData queue) {
        OutcomeTable table = queue.outcomes;
        if (table != null) {
            remove(queue);
            table.indexedSize = table.size();
            table.indexedKeys = table.keys().size();
            table.indexedBytes = table.heapBytes();
            rows += table.indexedSize;
            heapBytes += table.indexedBytes;
            bySize.add(queue);
        }
    }

    void remove(QueueData queue) {
        if (queue.outcomes != null && bySize.remove(queue)) {
            rows -= table(queue).indexedSize;
            heapBytes -= table(queue).indexedBytes;
        }
    }

    /**
     * Forgets outcomes at the end of a batch, while there are too many: as many rows as the batch has added, and a bounded
     * number more. Later entries forget the rest.
     */
    void enforce(Queues queues, ChangeRuns runs) {
        long before = rows;
        queues.touched.forEach(this::reindex);
        long steps = Math.max(0, rows - before) + queues.rules().limits().maxExpirations();
        for (QueueData largest = excessive(); largest != null && steps-- > 0; largest = excessive()) {
            table(largest).forgetOldest(runs);
            queues.touched.add(largest);
            reindex(largest);
        }
    }

    /** Writes varints for the limit and the number of members, then each member, ascending, with its limit. */
    void write(WireWriter out) {
        out.putVarint(limit).putVarint(byMember.size());
        byMember.forEach((member, bytes) -> out.putUuid(member).putVarint(bytes));
    }

    void read(WireReader in) {
        limit = in.getVarint(1, Long.MAX_VALUE, "limit for outcomes");
        for (int left = in.getCount(0, Integer.MAX_VALUE, 17, "number of limits for outcomes"); left > 0; left--) {
            UUID member = in.getUuid();
            if (byMember.ceilingKey(member) != null) {
                throw in.malformed("member " + member + " out of order");
            }
            byMember.put(member, in.getVarint(limit, Long.MAX_VALUE, "limit of a member"));
        }
    }
}
