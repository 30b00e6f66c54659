package io.raftqueue.internal.replica;

import io.raftqueue.internal.log.SegmentedLog;
import io.raftqueue.internal.queue.QueueFigures;
import io.raftqueue.internal.queue.QueueState;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Observes state changes: updates the log's body index, maintains queue stats that any thread may read, and reports new
 * messages.
 */
final class StateWatcher extends BodyPlaces {
    private final ReplicaEvents events;
    private final Map<String, QueueFigures> figures = new ConcurrentSkipListMap<>();

    private volatile long secret;

    StateWatcher(SegmentedLog log, ReplicaEvents events) {
        super(log.messages());
        this.events = events;
    }

    @Override
    public void queueDropped(long queueUid, String queue) {
        super.queueDropped(queueUid, queue);
        figures.remove(queue);
        events.queuesChanged();
    }

    @Override
    public void secret(long now) {
        secret = now;
    }

    /** See {@link QueueBackend#secret}. Thread-safe. */
    long secret() {
        return secret;
    }

    @Override
    public void figures(QueueFigures now) {
        QueueFigures before = figures.put(now.name(), now);
        if (before == null) {
            events.queuesChanged();
        }
        if (now.refused() > (before == null ? 0 : before.refused())) {
            events.queueFull(now.name());
        }
        if (now.offersMore(before)) {
            events.arrived(now.name());
        }
    }

    /**
     * Called after a snapshot has replaced the state. Other threads read concurrently and treat a queue without stats
     * as empty, so every queue of the state must have stats at all times.
     */
    void reset(QueueState state) {
        secret = state.secret();
        List<QueueFigures> all = state.allFigures();
        all.forEach(f -> figures.put(f.name(), f));
        figures.keySet().retainAll(all.stream().map(QueueFigures::name).collect(Collectors.toSet()));
        for (QueueFigures f : all) {
            if (f.depth() > 0) {
                events.arrived(f.name());
            }
        }
        events.queuesChanged();
    }

    @Nullable
    QueueFigures of(String queue) {
        return figures.get(queue);
    }

    List<QueueFigures> all() {
        return List.copyOf(figures.values());
    }
}
