package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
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
final class LastTaken {
    /** Enough for several maximum-size takes. A queue keeps at least this many records if few other queues are busy. */
    static final int MOST_OF_QUEUE = 5_000;

    /**
     * @param deliveries the delivery count before the take
     * @param expires see {@link TrackedMessage#expires}
     * @param timeToLive see {@link TrackedMessage#timeToLive}
     */
    private record Known(int deliveries, long expires, long timeToLive) {}

    /** Consecutive messages with equal metadata; always a single message before level 6. */
    private record Run(long count, Known what) {}

    /**
     * By queue uid, least recently used first; then by first id, in take order before level 6 and in id order from
     * level 6 on. No inner map is empty.
     */
    private final LinkedHashMap<Long, Map<Long, Run>> known = new LinkedHashMap<>(16, 0.75f, true);

    /** Whether consecutive messages are merged into runs, as they are from level 6 on. */
    private final boolean inRuns;

    private final int most;

    /** The number of runs. */
    private int size;

    LastTaken(Rules rules) {
        this.inRuns = rules.countsInRuns();
        this.most = rules.limits().taken();
    }

    /** Returns these records converted to the rules of another level. */
    LastTaken by(Rules rules) {
        if (rules.countsInRuns() == inRuns) {
            return this;
        }
        LastTaken joined = new LastTaken(rules);
        known.forEach((queue, messages) -> messages.forEach((id, run) -> joined.add(queue, id, run.what())));
        return joined;
    }

    int size() {
        return size;
    }

    void taken(long queue, Tracked message) {
        if (message.deliveries > 0 || message.expires > 0 || message.timeToLive >= 0) {
            add(queue, message.id, new Known(message.deliveries, message.expires, message.timeToLive));
        }
    }

    /** Records messages taken from a range, which may have a TTL. */
    void taken(long queue, long firstId, int count, LongUnaryOperator expires) {
        for (long id = firstId + Math.max(0, count - most); id < firstId + count; id++) {
            long end = expires.applyAsLong(id);
            if (end > 0) {
                add(queue, id, new Known(0, end, -1));
            }
        }
    }

    private void add(long queue, long id, Known what) {
        Map<Long, Run> ofQueue = known.computeIfAbsent(queue, uid -> inRuns ? new TreeMap<>() : new LinkedHashMap<>());
        long from = id;
        long count = 1;
        Map.Entry<Long, Run> before = runBefore(ofQueue, id + 1);
        if (before != null && id < before.getKey() + before.getValue().count()) {
            remove(ofQueue, id);
            before = runBefore(ofQueue, id);
        }
        if (before != null
                && before.getKey() + before.getValue().count() == id
                && before.getValue().what().equals(what)) {
            from = before.getKey();
            count += before.getValue().count();
        }
        Run behind = inRuns ? ofQueue.get(id + 1) : null;
        if (behind != null && behind.what().equals(what)) {
            ofQueue.remove(id + 1);
            size--;
            count += behind.count();
        }
        put(ofQueue, from, new Run(count, what));
        if (size > most) {
            Iterator<Map<Long, Run>> longestUnused = known.values().iterator();
            Map<Long, Run> shorter = ofQueue.size() > MOST_OF_QUEUE ? ofQueue : longestUnused.next();
            Iterator<Long> oldestFirst = shorter.keySet().iterator();
            oldestFirst.next();
            oldestFirst.remove();
            size--;
            if (shorter.isEmpty()) {
                longestUnused.remove();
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
    private @Nullable Known remove(Map<Long, Run> ofQueue, long id) {
        Map.Entry<Long, Run> entry = runBefore(ofQueue, id + 1);
        long from = entry == null ? id : entry.getKey();
        Run run = ofQueue.get(from);
        if (run == null || id >= from + run.count()) {
            return null;
        }
        ofQueue.remove(from);
        size--;
        if (from < id) {
            put(ofQueue, from, new Run(id - from, run.what()));
        }
        if (id + 1 < from + run.count()) {
            put(ofQueue, id + 1, new Run(from + run.count() - id - 1, run.what()));
        }
        return run.what();
    }

    /** Restores the metadata that the message had when it was taken. */
    void cameBack(long queue, Tracked message) {
        Map<Long, Run> ofQueue = known.get(queue);
        Known before = ofQueue == null ? null : remove(ofQueue, message.id);
        if (ofQueue != null && before != null) {
            if (ofQueue.isEmpty()) {
                known.remove(queue);
            }
            message.deliveries = before.deliveries();
            message.expires = before.expires();
            message.timeToLive = before.timeToLive();
        }
    }

    /** Discards a queue's records, once none of the messages taken so far can be returned. */
    void drop(long queue) {
        Map<Long, Run> ofQueue = known.remove(queue);
        size -= ofQueue == null ? 0 : ofQueue.size();
    }

    /**
     * Writes a varint count, then for each: varint queue uid, id, length minus 1 (from level 6 on), deliveries,
     * expires, TTL plus 1. The records of a queue are contiguous.
     */
    void write(WireWriter out) {
        out.putVarint(size);
        known.forEach((queue, messages) -> messages.forEach((id, run) -> {
            out.putVarint(queue);
            out.putVarint(id);
            if (inRuns) {
                out.putVarint(run.count() - 1);
            }
            out.putVarint(run.what().deliveries());
            out.putVarint(run.what().expires());
            out.putVarint(run.what().timeToLive() + 1);
        }));
    }

    /**
     * @param ofQueue the queue uid at {@link InterimLevels}, where it is not written; otherwise 0
     */
    void read(WireReader in, long ofQueue) {
        int count = in.getCount(0, most, 4, "number of messages that were taken");
        long queue = ofQueue;
        long end = 0;
        for (int i = 0; i < count; i++) {
            long previous = queue;
            queue = ofQueue > 0 ? ofQueue : in.getVarint(1, Long.MAX_VALUE, "queue uid");
            long id = in.getVarint(1, Long.MAX_VALUE, "id");
            long more = inRuns ? in.getVarint(0, Long.MAX_VALUE - id, "length of a run") : 0;
            Known what = new Known(
                    (int) in.getVarint(0, Integer.MAX_VALUE, "number of deliveries"),
                    in.getVarint(0, Long.MAX_VALUE, "expiry time"),
                    in.getVarint(0, Setting.TIME_TO_LIVE.max() + 1, "time to live") - 1);
            boolean apart = queue != previous && known.containsKey(queue);
            boolean disordered = inRuns && queue == previous && id < end;
            if (!apart && !disordered) {
                add(queue, id, what);
                Map<Long, Run> messages = known.get(queue);
                if (more > 0 && messages != null) {
                    messages.put(id, new Run(more + 1, what));
                }
            }
            end = id + more + 1;
            if (apart || disordered || (ofQueue == 0 && size == i)) {
                throw in.malformed(
                        "message " + id + " was taken twice, or is separated from the other records of its queue");
            }
        }
    }
}
