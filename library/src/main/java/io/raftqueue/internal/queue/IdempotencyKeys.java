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
final class IdempotencyKeys {
    /** The maximum number of keys, which take 64 MiB. */
    static final int MAX_KEYS = 1_200_000;

    /**
     * A send with an idempotency key.
     *
     * @param fingerprint a hash of its content
     */
    record Sent(long id, long fingerprint) {}

    private record Hashed(long queueUid, String key, UUID hash) {}

    /**
     * The latest hash of a plain key, and of a quoted one. A send needs each several times in a row: to validate, to
     * deduplicate and to add.
     */
    private final @Nullable Hashed[] lastHashed = new Hashed[2];

    private final Queues queues;
    final KeyArena arena = new KeyArena();

    /**
     * Keys written at interim level 2. Each stores the end of its window and lasts until then, even if its queue is
     * deleted.
     */
    private KeyTable legacyKeys = new KeyTable(arena);

    /** All other keys, by queue uid, each with its send time. No table is empty. */
    final TreeMap<Long, KeyTable> byQueue = new TreeMap<>();

    private int size;

    /** No key expires before this time. Not part of the replicated state: it only avoids a scan. */
    long nextExpiry;

    IdempotencyKeys(Queues queues) {
        this.queues = queues;
    }

    /** Hashes queue and key to 128 bits, enough to distinguish the keys of all queues. */
    static UUID hash(long queueUid, String key) {
        return UUID.nameUUIDFromBytes((queueUid + " " + key).getBytes(StandardCharsets.UTF_8));
    }

    private UUID fingerprint(QueueData queue, String key) {
        int slot = key.startsWith("\"") ? 1 : 0;
        Hashed last = lastHashed[slot];
        if (last == null || last.queueUid() != queue.uid() || !last.key().equals(key)) {
            last = new Hashed(queue.uid(), key, hash(queue.uid(), key));
            lastHashed[slot] = last;
        }
        return last.hash();
    }

    int size() {
        return size;
    }

    /** Returns the send with this key, or null if there is none within the window. */
    @Nullable
    Sent find(QueueData queue, String key, long time) {
        UUID fingerprint = fingerprint(queue, key);
        KeyTable table = byQueue.get(queue.uid());
        Sent sent = table == null
                ? null
                : find(table, fingerprint, expiredUpTo(table, queue.setting(Setting.DEDUPLICATION_WINDOW), time));
        return sent != null ? sent : find(legacyKeys, fingerprint, time);
    }

    /**
     * @param expiredUpTo keys with a time up to this one are ignored
     */
    private @Nullable Sent find(KeyTable table, UUID fingerprint, long expiredUpTo) {
        int slot = table.find(fingerprint);
        return slot < 0 || arena.get(slot, KeyArena.TIME) <= expiredUpTo
                ? null
                : new Sent(arena.get(slot, KeyArena.ID), arena.get(slot, KeyArena.CONTENT));
    }

    /** Returns the time up to which keys have expired. */
    private static long expiredUpTo(KeyTable table, long window, long time) {
        return Math.max(table.expiredUpTo, time - window);
    }

    /** Evicts expired keys even when no new ones arrive; otherwise every snapshot would contain them. */
    void evictExpired(long time) {
        evict(queues.rules().limits().maxKeyEvictions(), time);
    }

    /** Whether there is capacity for {@code more} keys, after evicting expired ones as needed. */
    boolean hasCapacityFor(int more, long time) {
        evict(size + more - MAX_KEYS, time);
        return size + more <= MAX_KEYS;
    }

    /** Evicts up to {@code limit} expired keys. */
    private void evict(int limit, long time) {
        if (limit <= 0 || time < nextExpiry) {
            return;
        }
        nextExpiry = Long.MAX_VALUE;
        int remaining = limit - evict(legacyKeys, 0, limit, time);
        for (QueueData queue : queues.all()) {
            KeyTable table = byQueue.get(queue.uid());
            if (table != null) {
                remaining -= evict(table, queue.setting(Setting.DEDUPLICATION_WINDOW), remaining, time);
                if (table.size() == 0) {
                    byQueue.remove(queue.uid());
                }
            }
        }
        if (size == 0) {
            arena.clear();
        }
    }

    private int evict(KeyTable table, long window, int limit, long time) {
        int evicted = 0;
        long expiredUpTo = expiredUpTo(table, window, time);
        while (table.size() > 0) {
            int first = table.first();
            long sent = arena.get(first, KeyArena.TIME);
            if (evicted == limit || sent > expiredUpTo) {
                nextExpiry = Math.min(nextExpiry, sent > expiredUpTo ? sent + window : time);
                break;
            }
            table.remove(first);
            size--;
            evicted++;
        }
        return evicted;
    }

    /**
     * Adds a key that {@link #find} does not find. It replaces an expired entry that has not been evicted yet.
     *
     * @param content see {@link MessageBody#fingerprint}
     */
    void add(QueueData queue, String key, long content, long id, long time) {
        long until = time + queue.setting(Setting.DEDUPLICATION_WINDOW);
        KeyTable table = byQueue.computeIfAbsent(queue.uid(), uid -> new KeyTable(arena));
        UUID fingerprint = fingerprint(queue, key);
        int before = table.find(fingerprint);
        if (before >= 0) {
            table.remove(before);
            size--;
        }
        table.add(fingerprint, id, content, time);
        size++;
        nextExpiry = Math.min(nextExpiry, until);
    }

    /** Called when a queue's deduplication window may have changed. */
    void windowChanged(QueueData queue, long before, long time) {
        KeyTable table = byQueue.get(queue.uid());
        if (table != null && queues.rules().keysStayExpired()) {
            table.expiredUpTo =
                    expiredUpTo(table, Math.max(1, before), time); // keys sent at this instant use the new window
        }
        nextExpiry = 0;
    }

    /** Removes the keys of a deleted queue. */
    void drop(QueueData queue) {
        KeyTable table = byQueue.remove(queue.uid());
        if (table != null) {
            size -= table.size();
            table.drop();
        }
    }

    void write(WireWriter out, int level) {
        legacyKeys.write(out);
        out.putVarint(byQueue.size());
        for (Map.Entry<Long, KeyTable> entry : byQueue.entrySet()) {
            out.putVarint(entry.getKey());
            entry.getValue().write(out);
            if (level >= CommandCodec.LEVEL_6) {
                out.putVarint(entry.getValue().expiredUpTo + 1);
            }
        }
    }

    /**
     * @param version the snapshot version
     */
    static IdempotencyKeys read(WireReader in, Queues queues, int version) {
        IdempotencyKeys keys = new IdempotencyKeys(queues);
        keys.legacyKeys = KeyTable.read(in, keys.arena, 0, MAX_KEYS);
        keys.size = keys.legacyKeys.size();
        int count = version > 2 ? in.getCount(0, Integer.MAX_VALUE, 28, "number of queues with keys") : 0;
        long previous = 0;
        for (int i = 0; i < count; i++) {
            long uid = in.getVarint(previous + 1, Long.MAX_VALUE, "queue uid");
            KeyTable table = KeyTable.read(in, keys.arena, 1, MAX_KEYS - keys.size);
            table.expiredUpTo =
                    version >= CommandCodec.LEVEL_6 ? in.getNumber("time up to which keys have expired") - 1 : -1;
            keys.byQueue.put(uid, table);
            keys.size += table.size();
            previous = uid;
        }
        return keys;
    }
}
