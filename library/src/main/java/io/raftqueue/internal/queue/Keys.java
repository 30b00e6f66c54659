package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The idempotency keys of all queues. Within a queue's deduplication window, the same key means the same message. Keys
 * are never evicted early: when there are too many, new ones are rejected.
 */
final class Keys {
    /** The maximum number of keys, which take 64 MiB. */
    static final int MOST = 1_200_000;

    /**
     * A send with an idempotency key.
     *
     * @param fingerprint a hash of its content
     */
    record Sent(long id, long mark) {}

    private final Queues queues;
    final KeyPlaces places = new KeyPlaces();

    /**
     * Keys written at interim level 2. Each stores the end of its window and lasts until then, even if its queue is
     * deleted.
     */
    private KeyTable untilTheirEnd = new KeyTable(places);

    /** All other keys, by queue uid, each with its send time. No table is empty. */
    final TreeMap<Long, KeyTable> byQueue = new TreeMap<>();

    private int size;

    /** No key expires before this time. Not part of the replicated state: it only avoids a scan. */
    long noneOverBefore;

    Keys(Queues queues) {
        this.queues = queues;
    }

    /** Hashes queue and key to 128 bits, enough to distinguish the keys of all queues. */
    private static UUID mark(Queue queue, String key) {
        return UUID.nameUUIDFromBytes((queue.uid() + " " + key).getBytes(StandardCharsets.UTF_8));
    }

    int size() {
        return size;
    }

    /** Returns the send with this key, or null if there is none within the window. */
    @Nullable
    Sent find(Queue queue, String key, long time) {
        UUID mark = mark(queue, key);
        KeyTable own = byQueue.get(queue.uid());
        Sent sent = own == null ? null : find(own, mark, over(own, queue.setting(Setting.DEDUPLICATION_WINDOW), time));
        return sent != null ? sent : find(untilTheirEnd, mark, time);
    }

    /**
     * @param expiredUpTo keys with a time up to this one are ignored
     */
    private @Nullable Sent find(KeyTable table, UUID mark, long over) {
        int place = table.find(mark);
        return place < 0 || places.get(place, KeyPlaces.TIME) <= over
                ? null
                : new Sent(places.get(place, KeyPlaces.ID), places.get(place, KeyPlaces.CONTENT));
    }

    /** Returns the time up to which keys have expired. */
    private static long over(KeyTable table, long window, long time) {
        return Math.max(table.over, time - window);
    }

    /** Evicts expired keys even when no new ones arrive; otherwise every snapshot would contain them. */
    void pass(long time) {
        forget(queues.rules().limits().keysLeaving(), time);
    }

    /** Whether there is capacity for {@code more} keys, after evicting expired ones as needed. */
    boolean hasRoomFor(int more, long time) {
        forget(size + more - MOST, time);
        return size + more <= MOST;
    }

    /** Evicts up to {@code limit} expired keys. */
    private void forget(int most, long time) {
        if (most <= 0 || time < noneOverBefore) {
            return;
        }
        noneOverBefore = Long.MAX_VALUE;
        int left = most - forget(untilTheirEnd, 0, most, time);
        for (Queue queue : queues.all()) {
            KeyTable table = byQueue.get(queue.uid());
            if (table != null) {
                left -= forget(table, queue.setting(Setting.DEDUPLICATION_WINDOW), left, time);
                if (table.size() == 0) {
                    byQueue.remove(queue.uid());
                }
            }
        }
        if (size == 0) {
            places.clear();
        }
    }

    private int forget(KeyTable table, long window, int most, long time) {
        int forgotten = 0;
        long over = over(table, window, time);
        while (table.size() > 0) {
            int first = table.first();
            long sent = places.get(first, KeyPlaces.TIME);
            if (forgotten == most || sent > over) {
                noneOverBefore = Math.min(noneOverBefore, sent > over ? sent + window : time);
                break;
            }
            table.remove(first);
            size--;
            forgotten++;
        }
        return forgotten;
    }

    /**
     * Adds a key that {@link #find} does not find. It replaces an expired entry that has not been evicted yet.
     *
     * @param content see {@link MessageBody#fingerprint}
     */
    void add(Queue queue, String key, long content, long id, long time) {
        long until = time + queue.setting(Setting.DEDUPLICATION_WINDOW);
        KeyTable table = byQueue.computeIfAbsent(queue.uid(), uid -> new KeyTable(places));
        UUID mark = mark(queue, key);
        int before = table.find(mark);
        if (before >= 0) {
            table.remove(before);
            size--;
        }
        table.add(mark, id, content, time);
        size++;
        noneOverBefore = Math.min(noneOverBefore, until);
    }

    /** Called when a queue's deduplication window may have changed. */
    void windowChanged(Queue queue, long before, long time) {
        KeyTable table = byQueue.get(queue.uid());
        if (table != null && queues.rules().keysEndOnce()) {
            table.over = over(table, Math.max(1, before), time); // keys sent at this instant use the new window
        }
        noneOverBefore = 0;
    }

    /** Removes the keys of a deleted queue. */
    void drop(Queue queue) {
        KeyTable table = byQueue.remove(queue.uid());
        if (table != null) {
            size -= table.size();
            table.drop();
        }
    }

    void write(WireWriter out, int level) {
        untilTheirEnd.write(out);
        out.putVarint(byQueue.size());
        for (Map.Entry<Long, KeyTable> each : byQueue.entrySet()) {
            out.putVarint(each.getKey());
            each.getValue().write(out);
            if (level >= CommandCodec.THIRD_LEVEL) {
                out.putVarint(each.getValue().over + 1);
            }
        }
    }

    /**
     * @param version the snapshot version
     */
    static Keys read(WireReader in, Queues queues, int version) {
        Keys keys = new Keys(queues);
        keys.untilTheirEnd = KeyTable.read(in, keys.places, 0, MOST);
        keys.size = keys.untilTheirEnd.size();
        int count = version > 2 ? in.getCount(0, Integer.MAX_VALUE, 28, "number of queues with keys") : 0;
        long previous = 0;
        for (int i = 0; i < count; i++) {
            long uid = in.getVarint(previous + 1, Long.MAX_VALUE, "queue uid");
            KeyTable table = KeyTable.read(in, keys.places, 1, MOST - keys.size);
            table.over =
                    version >= CommandCodec.THIRD_LEVEL ? in.getNumber("time up to which keys have expired") - 1 : -1;
            keys.byQueue.put(uid, table);
            keys.size += table.size();
            previous = uid;
        }
        return keys;
    }
}
