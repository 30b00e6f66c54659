package io.raftqueue.internal.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.queue.QueueFigures;
import io.raftqueue.internal.replica.QueueBackend;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * Long-polling clients, in arrival order. Each message wakes only one client, to avoid a thundering herd. A woken
 * client has a short time to fetch, and then the next one is woken for any remaining messages.
 */
final class WaitingClients {
    private static final long TURN_MILLIS = 10;

    /** One client. */
    private static final class Waiting {
        private final CompletableFuture<Void> woken;
        private final boolean leases;

        Waiting(CompletableFuture<Void> woken, boolean leases) {
            this.woken = woken;
            this.leases = leases;
        }
    }

    /** The clients that wait for one queue. */
    private final class Line {
        @GuardedBy("this")
        private final Set<Waiting> waiting = new LinkedHashSet<>();

        @GuardedBy("this")
        private int woken;

        @GuardedBy("this")
        private boolean gone;

        @GuardedBy("this")
        void dropIfUnused(String queue) {
            gone = waiting.isEmpty() && woken == 0;
            if (gone) {
                lines.remove(queue, this);
            }
        }
    }

    private final QueueBackend backend;
    private final ScheduledExecutorService timer;
    private final Map<String, Line> lines = new ConcurrentHashMap<>();

    WaitingClients(QueueBackend backend, ScheduledExecutorService timer) {
        this.backend = backend;
        this.timer = timer;
        backend.onArrival(this::wake);
    }

    /** Completes {@code woken} when messages may be available for this client, or on timeout. */
    void await(CompletableFuture<Void> woken, String queue, boolean leases, long millis) {
        var client = new Waiting(woken, leases);
        while (true) {
            Line line = lines.computeIfAbsent(queue, name -> new Line());
            synchronized (line) {
                if (line.gone) {
                    continue;
                }
                line.waiting.add(client);
            }
            ScheduledFuture<?> end = timer.schedule(() -> client.woken.complete(null), millis, TimeUnit.MILLISECONDS);
            var unused = client.woken.whenComplete((done, failure) -> {
                end.cancel(false);
                leave(queue, line, client);
            });
            wake(queue);
            return;
        }
    }

    private void leave(String queue, Line line, Waiting client) {
        synchronized (line) {
            line.waiting.remove(client);
            line.dropIfUnused(queue);
        }
    }

    /** Wakes as many clients as there are messages. Never blocks. */
    private void wake(String queue) {
        Line line = lines.get(queue);
        if (line == null) {
            return;
        }
        List<Waiting> next = new ArrayList<>(1);
        synchronized (line) {
            QueueFigures figures = line.waiting.isEmpty() ? null : backend.figures(queue);
            Iterator<Waiting> waiting = line.waiting.iterator();
            while (figures != null && waiting.hasNext()) {
                Waiting first = waiting.next();
                if (figures.available(first.leases) <= line.woken) {
                    break;
                }
                waiting.remove();
                line.woken++;
                next.add(first);
            }
        }
        if (!next.isEmpty()) {
            var unused = timer.schedule(
                    () -> {
                        synchronized (line) {
                            line.woken -= next.size();
                            line.dropIfUnused(queue);
                        }
                        wake(queue);
                    },
                    TURN_MILLIS,
                    TimeUnit.MILLISECONDS);
            next.forEach(client -> client.woken.complete(null));
        }
    }
}
