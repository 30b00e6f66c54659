package io.raftqueue.internal.model.health;

import io.raftqueue.QueueSettings;
import io.raftqueue.QueueStats;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.spi.InternalNode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Tells whether a queue's own limits are why its ready messages wait. Thread-safe. */
final class DeliveryLimits {
    /** A busy queue has tokens for a moment after each refill, which must not make the answer flicker. */
    static final long RATE_MEMORY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final InternalNode node;
    private final LongSupplier nanoTime;
    private final Map<String, Long> exhaustedAt = new ConcurrentHashMap<>();

    DeliveryLimits(InternalNode node, LongSupplier nanoTime) {
        this.node = node;
        this.nanoTime = nanoTime;
    }

    /**
     * Notes which queues have exhausted their rate. Call every second.
     *
     * @param changed at least the queues that changed since the previous call
     */
    void observe(List<QueueStats> changed) {
        long now = nanoTime.getAsLong();
        exhaustedAt.replaceAll((queue, at) -> isRateExhausted(queue) ? Long.valueOf(now) : at);
        exhaustedAt.values().removeIf(at -> now - at > RATE_MEMORY_NANOS);
        changed.stream()
                .filter(queue -> queue.settings().rateLimit() != null && isRateExhausted(queue.name()))
                .forEach(queue -> exhaustedAt.put(queue.name(), now));
    }

    /** Returns the setting that holds messages back, with its value, or null. */
    @Nullable
    String heldBackBy(QueueStats queue) {
        QueueSettings settings = queue.settings();
        if (queue.depth() <= queue.blocked() || settings.paused()) {
            return null;
        } else if (settings.maxLeased() > 0 && queue.leased() >= settings.maxLeased()) {
            return "maxLeased=" + settings.maxLeased();
        } else if (settings.rateLimit() != null
                && (isRateExhausted(queue.name()) || exhaustedAt.containsKey(queue.name()))) {
            return "rateLimit=" + settings.rateLimit();
        }
        return null;
    }

    private boolean isRateExhausted(String queue) {
        ReplicatedQueueStats stats = node.replicatedStats(queue);
        return stats != null
                && stats.settings().get(Setting.RATE_MESSAGES) > 0
                && stats.deliveries().tokens() == 0;
    }
}
