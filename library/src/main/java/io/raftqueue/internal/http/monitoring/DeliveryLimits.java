package io.raftqueue.internal.http.monitoring;

import io.raftqueue.QueueSettings;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.internal.queue.ReplicatedQueueStats;
import io.raftqueue.internal.spi.NodeInternals;
import io.raftqueue.internal.spi.RawQueues;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Tells whether a queue's own limits are why its ready messages wait. Thread-safe. */
final class DeliveryLimits {
    /** A busy queue has tokens for a moment after each refill, which must not make the answer flicker. */
    private static final long RATE_MEMORY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final RaftNode node;
    private final LongSupplier nanoTime;
    private final Map<String, Long> exhaustedAt = new ConcurrentHashMap<>();

    DeliveryLimits(RaftNode node, LongSupplier nanoTime) {
        this.node = node;
        this.nanoTime = nanoTime;
    }

    /** Notes which queues have exhausted their rate. Call every second. */
    void observe(List<QueueStats> queues) {
        long now = nanoTime.getAsLong();
        exhaustedAt.values().removeIf(at -> now - at > RATE_MEMORY_NANOS);
        queues.stream().filter(this::isRateExhausted).forEach(queue -> exhaustedAt.put(queue.name(), now));
    }

    /** Returns the setting that holds messages back, with its value, or null. */
    @Nullable
    String heldBackBy(QueueStats queue) {
        QueueSettings settings = queue.settings();
        if (queue.depth() <= queue.blocked() || settings.paused()) {
            return null;
        } else if (settings.maxLeased() > 0 && queue.leased() >= settings.maxLeased()) {
            return "maxLeased=" + settings.maxLeased();
        } else if (settings.rateLimit() != null && (isRateExhausted(queue) || exhaustedAt.containsKey(queue.name()))) {
            return "rateLimit=" + settings.rateLimit();
        }
        return null;
    }

    private boolean isRateExhausted(QueueStats queue) {
        RawQueues raw = queue.settings().rateLimit() == null
                ? null
                : NodeInternals.of(node).rawQueues();
        ReplicatedQueueStats stats = raw == null ? null : raw.stats(queue.name());
        return stats != null && stats.deliveries().tokens() == 0;
    }
}
