package io.raftqueue.internal.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.queue.ReplicatedQueueStats;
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
    private static final class Waiter {
        private final CompletableFuture<Void> woken;
        private final boolean leases;

        Waiter(CompletableFuture<Void> woken, boolean leases) {
            this.woken = woken;
            this.leases = leases;
        }
    }

    /** The clients that wait for one queue. */
    private final class ClientWaitQueue {
        @GuardedBy("this")
        private final Set<Waiter> waiting = new LinkedHashSet<>();

        @GuardedBy("this")
        private int woken;

        @GuardedBy("this")
        private boolean retired;

        @GuardedBy("this")
        void dropIfUnused(String queue) {
            retired = waiting.isEmpty() && woken == 0;
            if (retired) {
                waitQueues.remove(queue, this);
            }
        }
    }

    private final QueueBackend backend;
    private final ScheduledExecutorService timer;
    private final Map<String, ClientWaitQueue> waitQueues = new ConcurrentHashMap<>();

    WaitingClients(QueueBackend backend, ScheduledExecutorService timer) {
        this.backend = backend;
        this.timer = timer;
        backend.onArrival(this::wake);
    }

    /** Completes {@code woken} when messages may be available for this client, or on timeout. */
    void await(CompletableFuture<Void> woken, String queue, boolean leases, long millis) {
        var client = new Waiter(woken, leases);
        while (true) {
            ClientWaitQueue waitQueue = waitQueues.computeIfAbsent(queue, name -> new ClientWaitQueue());
            synchronized (waitQueue) {
                if (waitQueue.retired) {
                    continue;
                }
                waitQueue.waiting.add(client);
            }
            ScheduledFuture<?> end = timer.schedule(() -> client.woken.complete(null), millis, TimeUnit.MILLISECONDS);
            var unused = client.woken.whenComplete((done, failure) -> {
                end.cancel(false);
                leave(queue, waitQueue, client);
            });
            wake(queue);
            return;
        }
    }

    private void leave(String queue, ClientWaitQueue waitQueue, Waiter client) {
        synchronized (waitQueue) {
            waitQueue.waiting.remove(client);
            waitQueue.dropIfUnused(queue);
        }
    }

    /** Wakes as many clients as there are messages. Never blocks. */
    private void wake(String queue) {
        ClientWaitQueue waitQueue = waitQueues.get(queue);
        if (waitQueue == null) {
            return;
        }
        List<Waiter> next = new ArrayList<>(1);
        synchronized (waitQueue) {
            ReplicatedQueueStats stats = waitQueue.waiting.isEmpty() ? null : backend.queueStats(queue);
            Iterator<Waiter> waiting = waitQueue.waiting.iterator();
            while (stats != null && waiting.hasNext()) {
                Waiter first = waiting.next();
                if (stats.available(first.leases) <= waitQueue.woken) {
                    break;
                }
                waiting.remove();
                waitQueue.woken++;
                next.add(first);
            }
        }
        if (!next.isEmpty()) {
            var unused = timer.schedule(
                    () -> {
                        synchronized (waitQueue) {
                            waitQueue.woken -= next.size();
                            waitQueue.dropIfUnused(queue);
                        }
                        wake(queue);
                    },
                    TURN_MILLIS,
                    TimeUnit.MILLISECONDS);
            next.forEach(client -> client.woken.complete(null));
        }
    }
}
