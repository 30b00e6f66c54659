package io.raftqueue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.model.spi.InternalNode;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.DoubleSupplier;
import java.util.function.ToDoubleFunction;

/**
 * The values from which {@link Metric#follow} counts. A queue's counters are replicated and survive restarts, but metrics
 * libraries assume that a counter starts at 0, and would report the history as new. Thread-safe.
 */
final class CounterBaselines {
    private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final InternalNode node;

    @GuardedBy("this")
    private final Map<String, QueueStats> baselines = new HashMap<>();

    /** By the ID of the series. */
    @GuardedBy("this")
    private final Map<String, Double> ofOptional = new HashMap<>();

    /** Whether the node has caught up. Until then, replaying its log raises the counters. */
    @GuardedBy("this")
    private boolean started;

    private volatile boolean closed;

    CounterBaselines(InternalNode node) {
        this.node = node;
    }

    /** Takes the baselines now, or in the background when the node is ready. Listeners have no event for that. */
    void start() {
        if (!tryStart()) {
            DaemonThreads.create("raftqueue-" + node.id() + "-metrics", this::awaitStart)
                    .start();
        }
    }

    private void awaitStart() {
        while (!closed && !tryStart() && node.status().role() != Role.SHUTDOWN) {
            LockSupport.parkNanos(POLL_INTERVAL_NANOS);
        }
    }

    /** Takes the baselines if the node is ready, and returns whether they have been taken. */
    synchronized boolean tryStart() {
        if (!started && node.status().ready()) {
            for (QueueStats queue : node.queues()) {
                baselines.put(queue.name(), queue);
                ofOptional.putAll(Metric.optionalValues(node, queue.name()));
            }
            started = true;
        }
        return started;
    }

    /** Called for a queue that has appeared. On a member it is new, but a client may only now have learned of it. */
    synchronized void onAdded(QueueStats queue) {
        if (started && node.status().members().isEmpty()) {
            baselines.putIfAbsent(queue.name(), queue);
        }
    }

    synchronized void onRemoved(String queue) {
        baselines.remove(queue);
    }

    /** Returns how much a counter has grown since its baseline, or NaN if the queue no longer exists. */
    synchronized double increase(String queue, ToDoubleFunction<QueueStats> counter) {
        if (!tryStart()) {
            return 0;
        }
        QueueStats now = node.queueStats(queue);
        if (now == null) {
            return Double.NaN;
        }
        QueueStats baseline = baselines.get(queue);
        if (baseline != null && now.sent() < baseline.sent()) { // deleted and created again
            baselines.remove(queue);
            baseline = null;
        }
        return Math.max(0, counter.applyAsDouble(now) - (baseline == null ? 0 : counter.applyAsDouble(baseline)));
    }

    /** Returns how much an optional counter has grown since its baseline, or NaN if it no longer exists. */
    synchronized double increaseOfSeries(String id, DoubleSupplier counter) {
        if (!tryStart()) {
            return 0;
        }
        double now = counter.getAsDouble();
        if (now < ofOptional.getOrDefault(id, 0.0)) { // unsubscribed and subscribed again
            ofOptional.remove(id);
        }
        return now - ofOptional.getOrDefault(id, 0.0);
    }

    synchronized void onSeriesRemoved(String id) {
        ofOptional.remove(id);
    }

    void close() {
        closed = true;
    }
}
