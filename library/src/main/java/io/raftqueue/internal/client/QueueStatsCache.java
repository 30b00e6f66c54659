package io.raftqueue.internal.client;

import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Caches the queue stats last reported by servers. A response is at least as fresh as the time of its request, so the
 * response to the later request wins. Thread-safe.
 */
final class QueueStatsCache {
    /** More entries than there can be queues, so some of them must be stale. */
    private static final int EVICTION_THRESHOLD = 2 * ReplicatedQueueStats.MAX_QUEUES;

    private static final long MAX_AGE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * @param requestedAt the time of the request
     */
    private record CachedStats(@Nullable ReplicatedQueueStats stats, long requestedAt) {}

    private final Map<String, CachedStats> cache = new ConcurrentHashMap<>();

    /** Grows with the entries that an eviction leaves, so that not every response scans them. */
    private volatile int evictAt = EVICTION_THRESHOLD;

    final List<Consumer<String>> listeners = new CopyOnWriteArrayList<>();

    @Nullable
    ReplicatedQueueStats stats(String queue) {
        CachedStats last = cache.get(queue);
        return last == null ? null : last.stats();
    }

    List<ReplicatedQueueStats> all() {
        return cache.values().stream()
                .map(CachedStats::stats)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Returns whether the cached stats are older than the given time. */
    boolean isOlder(String queue, long than) {
        CachedStats last = cache.get(queue);
        return last == null || last.requestedAt() - than < 0;
    }

    /** Replaces the cache with the stats of all existing queues. */
    void replaceAll(ServerReply reply) {
        cache.entrySet()
                .removeIf(entry -> entry.getValue().requestedAt() - reply.requestedAt() < 0
                        && !reply.response().queues().containsKey(entry.getKey()));
        update(reply);
    }

    /** Caches the stats in a response, and notifies the listeners of queues that have more messages than before. */
    void update(ServerReply reply) {
        reply.response().queues().forEach((queue, stats) -> {
            CachedStats next = new CachedStats(stats, reply.requestedAt());
            CachedStats[] before = new CachedStats[1];
            cache.compute(queue, (name, last) -> {
                before[0] = last;
                return last == null || next.requestedAt() - last.requestedAt() >= 0 ? next : last;
            });
            // The first stats come with the format level, which a waiting lease needs.
            if (before[0] == null || (stats != null && stats.hasMoreAvailableThan(before[0].stats()))) {
                notifyListeners(queue);
            }
        });
        if (cache.size() > evictAt) {
            cache.values().removeIf(entry -> reply.requestedAt() - entry.requestedAt() > MAX_AGE_NANOS);
            evictAt = Math.max(EVICTION_THRESHOLD, 2 * cache.size());
        }
    }

    /**
     * Handles a long-poll response. The stats of queues with messages are accepted even though that server may lag behind
     * another.
     */
    void acceptArrivals(ServerReply reply) {
        reply.response().queues().forEach((queue, stats) -> {
            if (stats != null && stats.available(false) > 0) {
                cache.put(queue, new CachedStats(stats, reply.requestedAt()));
            }
        });
    }

    /** Forgets everything, because the client has moved to another cluster. */
    void clear() {
        cache.clear();
    }

    void notifyListeners(String queue) {
        listeners.forEach(listener -> listener.accept(queue));
    }
}
