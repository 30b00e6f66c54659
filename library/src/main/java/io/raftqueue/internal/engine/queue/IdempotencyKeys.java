package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Setting;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The idempotency keys of all queues. Within a queue's deduplication window, the same key means the same message. Keys
 * are never evicted early: when there are too many, new ones are rejected.
 */
final class IdempotencyKeys {
    /** The number of keys that any queue may fill. They take 1.4 GB of a snapshot, and need a heap of more than 5 GB. */
    static final int MAX_KEYS = 40_000_000;

    /** The same without {@link Rule#KEYS_FOLLOW_HEAP}. */
    static final int MAX_KEYS_BEFORE_LEVEL_9 = 1_200_000;

    /** From level 8 on, the keys above the maximum that only queues with few keys may use. */
    static final int RESERVE = 200_000;

    /** A queue may use the reserve while it has at most this many times as many keys as remain. */
    private static final int RESERVE_FACTOR = 4;

    /** Keys that expired less long ago are left to the entries that a busy cluster writes anyway. */
    private static final long OVERDUE_MILLIS = 1_000;

    /** The objects that hold the keys of one queue. */
    private static final int TABLE_BYTES = 320;

    private record Hashed(long queueUid, String key, UUID hash) {}

    /** The keys of one queue, each with its send time. */
    private static final class QueueKeys {
        private final long uid;
        private final KeyTable table;

        /** Keys with a time up to this one stay expired, even if the window grows. A key may have time 0. */
        private long expiredUpTo = -1;

        /** Empty until {@link #onSettings} has been called. */
        private String queue = "";

        private long window;

        /** When the oldest key expires. Changes only while this is not in {@link #byExpiry}. */
        private long nextExpiry;

        /** Null while no key has a tenant. */
        private @Nullable TenantKeys tenants;

        /** Its part of {@link IdempotencyKeys#heapBytes}. */
        private long measuredBytes;

        QueueKeys(long uid, KeyTable table) {
            this.uid = uid;
            this.table = table;
        }

        void onRemoved(int keys) {
            if (tenants != null) {
                tenants.removeOldest(keys);
                tenants = tenants.hasTenants() ? tenants : null;
            }
        }

        long heapBytes() {
            return table.size() == 0
                    ? 0
                    : TABLE_BYTES + table.heapBytes() + (tenants == null ? 0 : tenants.heapBytes());
        }

        /** Returns the time up to which keys have expired. */
        long expiredUpTo(long time) {
            return Math.max(expiredUpTo, time - window);
        }
    }

    /**
     * The latest hash of a plain key, and of a quoted one. A send needs each several times in a row: to validate, to
     * deduplicate and to add.
     */
    private final @Nullable Hashed[] lastHashed = new Hashed[2];

    private final Queues queues;

    /**
     * Keys written at interim level 2. Each stores the end of its window and lasts until then, even if its queue is
     * deleted.
     */
    private KeyTable legacyKeys = new KeyTable();

    /** All other keys, by queue uid. No table is empty. */
    private final TreeMap<Long, QueueKeys> byQueue = new TreeMap<>();

    private final TreeSet<QueueKeys> byExpiry = new TreeSet<>(
            Comparator.comparingLong((QueueKeys keys) -> keys.nextExpiry).thenComparingLong(keys -> keys.uid));

    private int size;
    private long heapBytes;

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

    /** Returns the heap bytes of the keys of all queues. */
    long heapBytes() {
        return heapBytes + legacyKeys.heapBytes();
    }

    long heapBytes(QueueData queue) {
        QueueKeys keys = byQueue.get(queue.uid());
        return keys == null ? 0 : keys.measuredBytes;
    }

    /** Returns a tenant's part of the heap bytes of a queue's keys. */
    long heapBytes(QueueData queue, String tenant) {
        QueueKeys keys = byQueue.get(queue.uid());
        if (keys == null || keys.tenants == null) {
            return tenant.equals(TenantRules.NO_NAME) ? heapBytes(queue) : 0;
        }
        return keys.measuredBytes * keys.tenants.count(tenant) / keys.table.size();
    }

    /** Returns null if no key of the queue has a tenant. */
    @Nullable
    TenantKeys tenants(QueueData queue) {
        QueueKeys keys = byQueue.get(queue.uid());
        return keys == null ? null : keys.tenants;
    }

    private void measure(QueueKeys keys) {
        long bytes = keys.heapBytes();
        if (bytes != keys.measuredBytes) {
            heapBytes += bytes - keys.measuredBytes;
            keys.measuredBytes = bytes;
            queues.onUsageChanged(keys.queue);
        }
    }

    /** Returns the send with this key, or null if there is none within the window. */
    KeyTable.@Nullable Key find(QueueData queue, String key, long time) {
        UUID fingerprint = fingerprint(queue, key);
        QueueKeys keys = byQueue.get(queue.uid());
        KeyTable.Key sent = keys == null ? null : find(keys.table, fingerprint, keys.expiredUpTo(time));
        return sent != null ? sent : find(legacyKeys, fingerprint, time);
    }

    /**
     * @param expiredUpTo keys with a time up to this one are ignored
     */
    private static KeyTable.@Nullable Key find(KeyTable table, UUID fingerprint, long expiredUpTo) {
        KeyTable.Key key = table.find(fingerprint);
        return key == null || key.time() <= expiredUpTo ? null : key;
    }

    /** Returns when the next key expires, or {@link Long#MAX_VALUE}. */
    long nextExpiry() {
        return Math.min(
                legacyKeys.size() == 0 ? Long.MAX_VALUE : legacyKeys.firstTime(),
                byExpiry.isEmpty() ? Long.MAX_VALUE : byExpiry.first().nextExpiry);
    }

    /** See {@link QueueState#findQueueWithExpiredKeys}. */
    @Nullable
    String findQueueWithExpired(long time) {
        boolean many = size > queues.rules().limits().maxKeyEvictions();
        return many && !byExpiry.isEmpty() && byExpiry.first().nextExpiry <= time - OVERDUE_MILLIS
                ? byExpiry.first().queue
                : null;
    }

    /** Evicts expired keys even when no new ones arrive; otherwise every snapshot would contain them. */
    void evictExpired(long time) {
        evict(queues.rules().limits().maxKeyEvictions(), time);
    }

    /** Whether any queue may add {@code more} keys, after evicting expired ones as needed. */
    boolean hasCapacityFor(int more, long time) {
        evict(size + more - maxKeys(queues), time);
        return size + more <= maxKeys(queues);
    }

    private static int maxKeys(Queues queues) {
        return queues.rules().has(Rule.KEYS_FOLLOW_HEAP) ? MAX_KEYS : MAX_KEYS_BEFORE_LEVEL_9;
    }

    /**
     * Whether a queue has so few keys that it may add some beyond {@link #hasCapacityFor}.
     *
     * @param queue null if it does not exist yet
     * @param own the new keys of this queue
     * @param all the new keys of the whole command
     */
    boolean hasReserveFor(@Nullable QueueData queue, int own, int all) {
        QueueKeys keys = queue == null ? null : byQueue.get(queue.uid());
        long remaining = (long) maxKeys(queues) + RESERVE - size - all;
        return queues.rules().has(Rule.ISOLATES_QUEUES)
                && (keys == null ? 0 : keys.table.size()) + own <= RESERVE_FACTOR * remaining;
    }

    /** Evicts up to {@code limit} expired keys, from the queues in the order of their names. */
    private void evict(int limit, long time) {
        if (limit <= 0 || time < nextExpiry()) {
            return;
        }
        int remaining = limit - evict(legacyKeys, time, limit);
        List<QueueKeys> due = new ArrayList<>();
        for (QueueKeys keys : byExpiry) {
            if (keys.nextExpiry > time) {
                break;
            }
            due.add(keys);
        }
        due.sort(Comparator.comparing(keys -> keys.queue));
        for (int i = 0; i < due.size() && remaining > 0; i++) {
            QueueKeys keys = due.get(i);
            int evicted = evict(keys.table, keys.expiredUpTo(time), remaining);
            keys.onRemoved(evicted);
            remaining -= evicted;
            reindex(keys);
        }
    }

    private int evict(KeyTable table, long expiredUpTo, int limit) {
        int evicted = 0;
        while (evicted < limit && table.size() > 0 && table.firstTime() <= expiredUpTo) {
            table.removeFirst();
            evicted++;
        }
        size -= evicted;
        return evicted;
    }

    private void reindex(QueueKeys keys) {
        measure(keys);
        byExpiry.remove(keys);
        if (keys.table.size() == 0) {
            byQueue.remove(keys.uid);
        } else {
            long oldest = keys.table.firstTime();
            keys.nextExpiry = oldest <= keys.expiredUpTo ? 0 : oldest + keys.window;
            byExpiry.add(keys);
        }
    }

    /**
     * Adds a key that {@link #find} does not find. It replaces an expired entry that has not been evicted yet.
     *
     * @param content see {@link MessageBody#fingerprint}
     */
    void add(QueueData queue, String key, String tenant, long content, long id, long time) {
        QueueKeys keys = byQueue.computeIfAbsent(queue.uid(), uid -> new QueueKeys(uid, new KeyTable()));
        int before = keys.table.size();
        keys.table.put(fingerprint(queue, key), id, content, time);
        size += keys.table.size() - before;
        if (keys.tenants == null
                && !tenant.equals(TenantRules.NO_NAME)
                && queues.rules().has(Rule.COUNTS_KEYS_OF_TENANTS)) {
            keys.tenants = new TenantKeys(before);
        }
        if (keys.tenants != null) {
            keys.tenants.add(tenant);
        }
        if (keys.table.size() == before) {
            keys.onRemoved(1);
        }
        if (before == 0) {
            onSettings(queue);
        }
        measure(keys);
    }

    /** Called when a queue's deduplication window may have changed. */
    void windowChanged(QueueData queue, long before, long time) {
        QueueKeys keys = byQueue.get(queue.uid());
        if (keys != null && queues.rules().has(Rule.KEYS_STAY_EXPIRED)) {
            // Keys sent at this instant use the new window.
            keys.expiredUpTo = Math.max(keys.expiredUpTo, time - Math.max(1, before));
        }
        onSettings(queue);
    }

    /** Adopts the window of a queue. Must be called for each queue after {@link #read}. */
    void onSettings(QueueData queue) {
        QueueKeys keys = byQueue.get(queue.uid());
        if (keys != null) {
            keys.queue = queue.name();
            keys.window = queue.setting(Setting.DEDUPLICATION_WINDOW);
            reindex(keys);
        }
    }

    /** Removes the keys of a queue. */
    void drop(QueueData queue) {
        QueueKeys keys = byQueue.remove(queue.uid());
        if (keys != null) {
            byExpiry.remove(keys);
            size -= keys.table.size();
            heapBytes -= keys.measuredBytes;
        }
    }

    void write(Image image, int level) {
        legacyKeys.write(image);
        image.out().putVarint(byQueue.size());
        for (QueueKeys keys : byQueue.values()) {
            image.out().putVarint(keys.uid);
            keys.table.write(image);
            if (level >= CommandCodec.LEVEL_6) {
                image.out().putVarint(keys.expiredUpTo + 1);
            }
            if (level >= CommandCodec.LEVEL_10) {
                image.out().putFlag(keys.tenants != null);
                if (keys.tenants != null) {
                    keys.tenants.write(image);
                }
            }
        }
    }

    /**
     * @param version the snapshot version
     */
    static IdempotencyKeys read(WireReader in, Queues queues, int version) {
        int max = maxKeys(queues) + (queues.rules().has(Rule.ISOLATES_QUEUES) ? RESERVE : 0);
        IdempotencyKeys all = new IdempotencyKeys(queues);
        all.legacyKeys = KeyTable.read(in, 0, MAX_KEYS_BEFORE_LEVEL_9);
        all.size = all.legacyKeys.size();
        int count = version > 2 ? in.getCount(0, Integer.MAX_VALUE, 28, "number of queues with keys") : 0;
        long previous = 0;
        for (int i = 0; i < count; i++) {
            long uid = in.getVarint(previous + 1, Long.MAX_VALUE, "queue uid");
            QueueKeys keys = new QueueKeys(uid, KeyTable.read(in, 1, max - all.size));
            keys.expiredUpTo =
                    version >= CommandCodec.LEVEL_6 ? in.getNumber("time up to which keys have expired") - 1 : -1;
            if (version >= CommandCodec.LEVEL_10 && in.getFlag()) {
                keys.tenants = TenantKeys.read(in, keys.table.size());
            }
            all.byQueue.put(uid, keys);
            all.size += keys.table.size();
            previous = uid;
        }
        return all;
    }
}
