package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.Setting;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the delivery counts and expiry times of recently taken messages, so that they can be restored if a message
 * is returned. A message returned after its record was evicted loses them. All queues share one instance, so empty
 * queues use no memory, however many there are.
 *
 * <p>At capacity, a queue with more than {@link #PER_QUEUE_SHARE} records evicts its own oldest, so that a busy queue
 * cannot crowd out others. A queue with fewer evicts the oldest record of the least recently used queue.
 */
final class RecentTakes {
    private static final int RUN_BYTES = 130;

    /** Enough for several maximum-size takes. A queue keeps at least this many records if few other queues are busy. */
    static final int PER_QUEUE_SHARE = 5_000;

    /**
     * @param deliveries the delivery count before the take
     * @param expires see {@link TrackedMessage#expires}
     * @param timeToLive see {@link TrackedMessage#timeToLive}
     * @param lostName see {@link TrackedMessage#lostName}; the body still has the name
     */
    private record Metadata(int deliveries, long expires, long timeToLive, boolean lostName) {}

    /** Consecutive messages with equal metadata; always a single message before level 6. */
    private record Run(long count, Metadata metadata) {}

    /**
     * By queue uid, least recently used first; then by first id, in take order before level 6 and in id order from
     * level 6 on. No inner map is empty.
     */
    private final LinkedHashMap<Long, Map<Long, Run>> byQueue = new LinkedHashMap<>(16, 0.75f, true);

    /** Whether consecutive messages are merged into runs, as they are from level 6 on. */
    private final boolean useRuns;

    /** Whether messages have names, as they do from level 7 on. */
    private boolean hasNames;

    private final int maxSize;

    /** The number of runs. */
    private int size;

    RecentTakes(Rules rules) {
        this.useRuns = rules.has(Rule.USES_RUNS);
        this.hasNames = rules.has(Rule.HAS_PRIORITIES_AND_NAMES);
        this.maxSize = rules.limits().maxRecentTakes();
    }

    /** Returns these records converted to the rules of another level. */
    RecentTakes withRules(Rules rules) {
        if (rules.has(Rule.USES_RUNS) == useRuns) {
            hasNames = rules.has(Rule.HAS_PRIORITIES_AND_NAMES);
            return this;
        }
        RecentTakes converted = new RecentTakes(rules);
        byQueue.forEach((queue, messages) -> messages.forEach((id, run) -> converted.add(queue, id, run.metadata())));
        return converted;
    }

    long heapBytes() {
        return (long) RUN_BYTES * size;
    }

    void recordTake(long queue, TrackedMessage message) {
        if (message.deliveries > 0 || message.expires > 0 || message.timeToLive >= 0 || message.lostName) {
            add(
                    queue,
                    message.id,
                    new Metadata(message.deliveries, message.expires, message.timeToLive, message.lostName));
        }
    }

    /** Records messages taken from a range, which may have a TTL. */
    void recordTake(long queue, long firstId, int count, LongUnaryOperator expires) {
        for (long id = firstId + Math.max(0, count - maxSize); id < firstId + count; id++) {
            long end = expires.applyAsLong(id);
            if (end > 0) {
                add(queue, id, new Metadata(0, end, -1, false));
            }
        }
    }

    private void add(long queue, long id, Metadata metadata) {
        Map<Long, Run> ofQueue =
                byQueue.computeIfAbsent(queue, uid -> useRuns ? new TreeMap<>() : new LinkedHashMap<>());
        long from = id;
        long count = 1;
        Map.Entry<Long, Run> before = runBefore(ofQueue, id + 1);
        if (before != null && id < before.getKey() + before.getValue().count()) {
            remove(ofQueue, id);
            before = runBefore(ofQueue, id);
        }
        if (before != null
                && before.getKey() + before.getValue().count() == id
                && before.getValue().metadata().equals(metadata)) {
            from = before.getKey();
            count += before.getValue().count();
        }
        Run following = useRuns ? ofQueue.get(id + 1) : null;
        if (following != null && following.metadata().equals(metadata)) {
            ofQueue.remove(id + 1);
            size--;
            count += following.count();
        }
        put(ofQueue, from, new Run(count, metadata));
        if (size > maxSize) {
            Iterator<Map<Long, Run>> leastRecentlyUsed = byQueue.values().iterator();
            Map<Long, Run> victim = ofQueue.size() > PER_QUEUE_SHARE ? ofQueue : leastRecentlyUsed.next();
            Iterator<Long> oldestFirst = victim.keySet().iterator();
            oldestFirst.next();
            oldestFirst.remove();
            size--;
            if (victim.isEmpty()) {
                leastRecentlyUsed.remove();
            }
        }
    }

    private void put(Map<Long, Run> ofQueue, long id, Run run) {
        size += ofQueue.put(id, run) == null ? 1 : 0;
    }

    /** Returns the last run that starts before this id; null if there is none, and always before level 6. */
    private static Map.@Nullable Entry<Long, Run> runBefore(Map<Long, Run> ofQueue, long id) {
        return ofQueue instanceof TreeMap<Long, Run> runs ? runs.lowerEntry(id) : null;
    }

    /** Removes and returns the metadata of one message, or returns null. */
    private @Nullable Metadata remove(Map<Long, Run> ofQueue, long id) {
        Map.Entry<Long, Run> entry = runBefore(ofQueue, id + 1);
        long from = entry == null ? id : entry.getKey();
        Run run = ofQueue.get(from);
        if (run == null || id >= from + run.count()) {
            return null;
        }
        ofQueue.remove(from);
        size--;
        if (from < id) {
            put(ofQueue, from, new Run(id - from, run.metadata()));
        }
        if (id + 1 < from + run.count()) {
            put(ofQueue, id + 1, new Run(from + run.count() - id - 1, run.metadata()));
        }
        return run.metadata();
    }

    /** Restores the metadata that the message had when it was taken. */
    void restore(long queue, TrackedMessage message) {
        Map<Long, Run> ofQueue = byQueue.get(queue);
        Metadata before = ofQueue == null ? null : remove(ofQueue, message.id);
        if (ofQueue != null && before != null) {
            if (ofQueue.isEmpty()) {
                byQueue.remove(queue);
            }
            message.deliveries = before.deliveries();
            message.expires = before.expires();
            message.timeToLive = before.timeToLive();
            if (before.lostName()) {
                message.lostName = true;
            }
        }
    }

    /** Discards a queue's records, once none of the messages taken so far can be returned. */
    void drop(long queue) {
        Map<Long, Run> ofQueue = byQueue.remove(queue);
        size -= ofQueue == null ? 0 : ofQueue.size();
    }

    /**
     * Writes a varint count, then for each: varint queue uid, id, length minus 1 (from level 6 on), deliveries,
     * expires, TTL plus 1; from level 7 on, a flag for a lost name. The records of a queue are contiguous.
     */
    void write(WireWriter out) {
        out.putVarint(size);
        byQueue.forEach((queue, messages) -> messages.forEach((id, run) -> {
            out.putVarint(queue);
            out.putVarint(id);
            if (useRuns) {
                out.putVarint(run.count() - 1);
            }
            out.putVarint(run.metadata().deliveries());
            out.putVarint(run.metadata().expires());
            out.putVarint(run.metadata().timeToLive() + 1);
            if (hasNames) {
                out.putFlag(run.metadata().lostName());
            }
        }));
    }

    /**
     * @param ofQueue the queue uid at {@link InterimLevels}, where it is not written; otherwise 0
     */
    void read(WireReader in, long ofQueue) {
        int count = in.getCount(0, maxSize, 4, "number of messages that were taken");
        long queue = ofQueue;
        long end = 0;
        for (int i = 0; i < count; i++) {
            long previous = queue;
            queue = ofQueue > 0 ? ofQueue : in.getVarint(1, Long.MAX_VALUE, "queue uid");
            long id = in.getVarint(1, Long.MAX_VALUE, "id");
            long more = useRuns ? in.getVarint(0, Long.MAX_VALUE - id, "length of a run") : 0;
            Metadata metadata = new Metadata(
                    in.getSmallNumber("number of deliveries"),
                    in.getNumber("expiry time"),
                    in.getVarint(0, Setting.TIME_TO_LIVE.max() + 1, "time to live") - 1,
                    hasNames && in.getFlag());
            boolean separated = queue != previous && byQueue.containsKey(queue);
            boolean outOfOrder = useRuns && queue == previous && id < end;
            if (!separated && !outOfOrder) {
                add(queue, id, metadata);
                Map<Long, Run> messages = byQueue.get(queue);
                if (more > 0 && messages != null) {
                    messages.put(id, new Run(more + 1, metadata));
                }
            }
            end = id + more + 1;
            if (separated || outOfOrder || (ofQueue == 0 && size == i)) {
                throw in.malformed(
                        "message " + id + " was taken twice, or is separated from the other records of its queue");
            }
        }
    }
}
