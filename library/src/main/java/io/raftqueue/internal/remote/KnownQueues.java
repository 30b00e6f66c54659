package io.raftqueue.internal.remote;

import io.raftqueue.internal.queue.QueueFigures;
import io.raftqueue.internal.remote.Servers.Told;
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
final class KnownQueues {
    /** More entries than there can be queues, so some of them must be stale. */
    private static final int MANY = 2 * ClientRequest.MOST_QUEUES;

    private static final long LONG_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * @param requestedAt the {@link System#nanoTime()} of the request
     */
    private record Known(@Nullable QueueFigures figures, long asked) {}

    private final Map<String, Known> known = new ConcurrentHashMap<>();

    final List<Consumer<String>> listeners = new CopyOnWriteArrayList<>();

    @Nullable
    QueueFigures figures(String queue) {
        Known last = known.get(queue);
        return last == null ? null : last.figures();
    }

    List<QueueFigures> all() {
        return known.values().stream()
                .map(Known::figures)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Returns whether the cached stats are older than the given time. */
    boolean isOlder(String queue, long than) {
        Known last = known.get(queue);
        return last == null || last.asked() - than < 0;
    }

    /** Replaces the cache with the stats of all existing queues. */
    void toldAll(Told told) {
        known.entrySet()
                .removeIf(each -> each.getValue().asked() - told.asked() < 0
                        && !told.answer().queues().containsKey(each.getKey()));
        told(told);
    }

    /** Caches the stats in a response, and notifies the listeners of queues that have more messages than before. */
    void told(Told told) {
        told.answer().queues().forEach((queue, figures) -> {
            Known next = new Known(figures, told.asked());
            Known[] before = new Known[1];
            known.compute(queue, (name, last) -> {
                before[0] = last;
                return last == null || next.asked() - last.asked() >= 0 ? next : last;
            });
            if (figures != null && figures.offersMore(before[0] == null ? null : before[0].figures())) {
                tell(queue);
            }
        });
        if (known.size() > MANY) {
            known.values().removeIf(each -> told.asked() - each.asked() > LONG_NANOS);
        }
    }

    /**
     * Handles a long-poll response. Its stats are accepted if they show messages, even though that server may lag
     * behind another.
     */
    void arrived(Told told) {
        told.answer().queues().forEach((queue, figures) -> {
            if (figures != null && figures.available(false) > 0) {
                known.put(queue, new Known(figures, told.asked()));
            }
            tell(queue);
        });
    }

    void tell(String queue) {
        listeners.forEach(listener -> listener.accept(queue));
    }
}
