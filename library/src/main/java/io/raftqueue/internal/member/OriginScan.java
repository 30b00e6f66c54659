package io.raftqueue.internal.member;

import io.raftqueue.MessageState;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.command.Origin;
import io.raftqueue.internal.command.ReplicatedQueueStats;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the {@link OriginCounts} of one dead-letter queue current. New messages are read once, and all are read again after
 * some have left. One thread at a time may call {@link #advance}; the other methods are thread-safe.
 */
final class OriginScan {
    /** Includes leased messages, because they return without a trace in the stats. */
    private static final Set<MessageState> LIVE = Set.of(MessageState.READY, MessageState.DELAYED, MessageState.LEASED);

    /** Changes whenever a message leaves the {@link #LIVE} states, or returns to them. */
    private record Removals(long removed, long deadLettered, long putBack) {
        static Removals of(ReplicatedQueueStats queue) {
            long removed =
                    queue.sent() - queue.totalMessages() + queue.deliveries().dead();
            return new Removals(removed, queue.deliveries().deadLettered(), queue.putBack());
        }
    }

    private final MemberNode node;
    private final String queue;

    /** Of the queue when this scan was created; 0 if it did not exist. */
    private final long uid;

    private final Set<String> sources = ConcurrentHashMap.newKeySet();

    /** Of the last complete scan. */
    private volatile OriginCounts counts = OriginCounts.NONE;

    /** Of the messages that the running scan has read. Imported ones would otherwise be missed until it ends. */
    private volatile OriginCounts partial = OriginCounts.NONE;

    /** When the first message was read; null before that. */
    private @Nullable Removals scanned;

    private final Map<String, Long> bySource = new HashMap<>();
    private Map<Long, Long> departedBefore = Map.of();
    private long sent;
    private long nextId;
    private long endId;

    OriginScan(MemberNode node, String queue) {
        this.node = node;
        this.queue = queue;
        this.uid = currentUid();
    }

    private long currentUid() {
        ReplicatedQueueStats stats = node.replica.queueStats(queue);
        return stats == null ? 0 : stats.uid();
    }

    /** Returns this scan, or a new one with the same sources if the queue was deleted or created since. */
    OriginScan current() {
        if (uid == currentUid()) {
            return this;
        }
        var next = new OriginScan(node, queue);
        next.sources.addAll(sources);
        return next;
    }

    void addSource(String source) {
        sources.add(source);
    }

    /** Whether the queue is missing, and no other names it. */
    boolean isObsolete() {
        return uid == 0 && sources.isEmpty();
    }

    long estimate(ReplicatedQueueStats source, ReplicatedQueueStats holder) {
        return Math.max(partial.estimate(source, holder), counts.estimate(source, holder));
    }

    /** Reads messages until the counts are current or the time is up. Reads none while the queue has no source. */
    void advance(BooleanSupplier hasTime) {
        Map<Long, Long> departed = readSources(); // first, so that a concurrent move is not missed
        if (departed.isEmpty() || (nextId >= endId && !begin(departed))) {
            return;
        }
        boolean exhausted = node.scan(node.queue(queue, PayloadCodec.raw()), LIVE, nextId, status -> {
            long id = status.message().id();
            Origin origin = Origin.of(status.message().headers());
            if (id < endId && origin != null) {
                count(origin.source());
            }
            nextId = Math.min(endId, id + 1);
            return nextId < endId && hasTime.getAsBoolean();
        });
        partial = new OriginCounts(sent, Map.copyOf(bySource), departedBefore);
        if (exhausted || nextId == endId) {
            nextId = endId;
            counts = partial;
        }
    }

    /** An import can store any origin, so their number needs a limit. */
    private void count(String source) {
        if (bySource.size() < ReplicatedQueueStats.MAX_QUEUES || sources.contains(source)) {
            bySource.merge(source, 1L, Long::sum);
        }
    }

    /** Returns false if nothing has changed. */
    private boolean begin(Map<Long, Long> departed) {
        ReplicatedQueueStats stats = node.replica.queueStats(queue);
        if (stats == null) {
            return false;
        }
        Removals seen = Removals.of(stats);
        if (seen.equals(scanned) && stats.nextId() == endId && departed.equals(departedBefore)) {
            return false;
        }
        if (!seen.equals(scanned)) {
            scanned = seen;
            bySource.clear();
            nextId = 0;
        }
        departedBefore = departed;
        sent = stats.sent();
        endId = stats.nextId();
        return true;
    }

    private Map<Long, Long> readSources() {
        Map<Long, Long> departed = new HashMap<>();
        for (String source : Set.copyOf(sources)) {
            ReplicatedQueueStats stats = node.replica.queueStats(source);
            if (stats == null || !queue.equals(stats.settings().deadLetterQueue())) {
                sources.remove(source);
            } else {
                departed.put(stats.uid(), OriginCounts.departed(stats));
            }
        }
        return departed;
    }
}
