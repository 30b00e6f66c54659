package io.raftqueue.internal.engine.clients;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.model.backend.Incoming;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.protocol.ClientRequest.Watch;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Long-polling clients, in arrival order. Each message wakes only one client, to avoid a thundering herd: the woken
 * client gets a {@link Turn}, and others are woken only for the messages that it will not fetch. Thread-safe and
 * non-blocking.
 */
final class WaitingClients {
    /** How long a client that was only signalled has to fetch. */
    private static final long SIGNAL_TURN_MILLIS = 10;

    /** Serves the turns of waiters. It is called without the lock of {@link WaitingClients}. */
    interface Recipient {
        /** Called for a turn whose queue has messages. */
        void onTurn(Turn turn);

        /** Returns the leases for turns that were started early, which the caller must submit; null if there are none. */
        @Nullable
        PendingLeases onEarlyTurns(List<Turn> turns);
    }

    /** One demand, or one waiting request of a client before 0.6.0. It gets one turn, unless {@link #leave} succeeds first. */
    static final class Waiter {
        final Recipient recipient;

        /** Tells the waiters of one recipient apart. */
        final long id;

        private final List<Watch> queues;

        /** The lease to apply for it, or null if it only wants a signal. */
        private final @Nullable Lease lease;

        /** Accessed under the lock of {@link WaitingClients}. */
        private boolean done;

        Waiter(Recipient recipient, long id, List<Watch> queues, @Nullable Lease lease) {
            this.recipient = recipient;
            this.id = id;
            this.queues = queues;
            this.lease = lease;
        }
    }

    /** A woken client's claim on messages of a queue. */
    static final class Turn {
        final Waiter waiter;
        final String queue;

        /** The lease to apply now, after which {@link #end} must be called; null if the client is only signalled. */
        final @Nullable Lease lease;

        /** For a turn that was started early, the size of the sends that precede its lease. */
        long incomingBytes;

        private Turn(Waiter waiter, String queue, @Nullable Lease lease) {
            this.waiter = waiter;
            this.queue = queue;
            this.lease = lease;
        }

        private long messages() {
            return lease == null ? 1 : lease.max();
        }
    }

    /** The clients of one queue. Accessed under the lock of {@link WaitingClients}. */
    private static final class WaitQueue {
        /** The value is {@link Watch#leases}. */
        final Map<Waiter, Boolean> waiting = new LinkedHashMap<>();

        final Set<Turn> turns = new LinkedHashSet<>(2);
        long claimed;

        /** Whether {@link #waiting} has an entry. Read without the lock. */
        volatile boolean hasWaiter;
    }

    private final QueueBackend backend;
    private final ScheduledExecutorService timer;

    /** Modified under the lock. Concurrent, so that queues without waiters never take the lock. */
    private final Map<String, WaitQueue> waitQueues = new ConcurrentHashMap<>();

    WaitingClients(QueueBackend backend, ScheduledExecutorService timer) {
        this.backend = backend;
        this.timer = timer;
        backend.onArrival(this::wake);
    }

    boolean waitsFor(String queue) {
        return waitQueues.containsKey(queue);
    }

    /** Whether a client waits for the queue and has no turn. */
    boolean hasWaiter(String queue) {
        WaitQueue waitQueue = waitQueues.get(queue);
        return waitQueue != null && waitQueue.hasWaiter;
    }

    synchronized int count(String queue) {
        WaitQueue waitQueue = waitQueues.get(queue);
        return waitQueue == null ? 0 : waitQueue.waiting.size();
    }

    /** Adds a waiter, unless it has already left. */
    void enter(Waiter waiter) {
        List<Turn> started = new ArrayList<>(1);
        synchronized (this) {
            for (int i = 0; i < waiter.queues.size() && !waiter.done; i++) {
                Watch watch = waiter.queues.get(i);
                WaitQueue waitQueue = waitQueues.computeIfAbsent(watch.queue(), name -> new WaitQueue());
                waitQueue.waiting.put(waiter, watch.leases());
                waitQueue.hasWaiter = true;
                startTurns(watch.queue(), waitQueue, started);
            }
        }
        announce(started);
    }

    /** Removes a waiter. Returns false if it already has its turn, or has left. */
    synchronized boolean leave(Waiter waiter) {
        if (waiter.done) {
            return false;
        }
        waiter.done = true;
        for (Watch watch : waiter.queues) {
            WaitQueue waitQueue = waitQueues.get(watch.queue());
            if (waitQueue != null) {
                waitQueue.waiting.remove(waiter);
                waitQueue.hasWaiter = !waitQueue.waiting.isEmpty();
                dropIfUnused(watch.queue(), waitQueue);
            }
        }
        return true;
    }

    /**
     * Starts the turn of the first waiter before sends are applied, so that its lease can be in the same log entry. Does
     * nothing unless that waiter wants a lease.
     *
     * @param started receives the turn. The caller passes it to {@link Recipient#onEarlyTurns}
     */
    synchronized void startTurnBehindSends(Incoming incoming, List<Turn> started) {
        Turn turn = startTurnEarly(incoming.queue(), lease -> true);
        if (turn != null) {
            turn.incomingBytes = incoming.bytes();
            started.add(turn);
        }
    }

    /** Like {@link #startTurnBehindSends}, for an ack, which may unblock a group. */
    void startTurnBehindAck(String queue, List<Turn> started) {
        ReplicatedQueueStats stats = hasWaiter(queue) ? backend.queueStats(queue) : null;
        if (stats != null && stats.deliveries().blocked() > 0 && Incoming.allowsEarlyLease(stats)) {
            // Most acks of a run leave its group blocked.
            Turn turn = startTurnEarly(queue, lease -> !lease.pipelining().isEnabled());
            if (turn != null) {
                started.add(turn);
            }
        }
    }

    private synchronized @Nullable Turn startTurnEarly(String queue, Predicate<Lease> isUseful) {
        WaitQueue waitQueue = waitQueues.get(queue);
        if (waitQueue == null || waitQueue.waiting.isEmpty()) {
            return null;
        }
        Waiter first = waitQueue.waiting.keySet().iterator().next();
        return first.lease != null && isUseful.test(first.lease)
                ? startTurn(new Turn(first, queue, first.lease), waitQueue)
                : null;
    }

    /**
     * Behind a proxy, a node cannot always tell that a waiting client has died, and a lease for it counts as a delivery.
     * With a low delivery limit that could dead-letter a message, so the client is only signalled.
     */
    private static boolean mayLease(ReplicatedQueueStats stats) {
        return !Setting.isLowDeliveryLimit(stats.settings().get(Setting.MAX_DELIVERIES));
    }

    /** Ends a turn, and wakes the next clients if messages remain. Idempotent. */
    void end(Turn turn) {
        List<Turn> started = new ArrayList<>(1);
        synchronized (this) {
            WaitQueue waitQueue = waitQueues.get(turn.queue);
            if (waitQueue != null && waitQueue.turns.remove(turn)) {
                waitQueue.claimed -= turn.messages();
                startTurns(turn.queue, waitQueue, started);
                dropIfUnused(turn.queue, waitQueue);
            }
        }
        announce(started);
    }

    /** Ends a turn when its client has had the time to fetch. */
    void endAfterSignal(Turn turn) {
        var unused = timer.schedule(() -> end(turn), SIGNAL_TURN_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Called when a client's own take or lease has been applied. Ends the oldest turn of a signalled client. */
    void onFetched(String queue) {
        Turn oldest = waitQueues.containsKey(queue) ? oldestSignal(queue) : null;
        if (oldest != null) {
            end(oldest);
        }
    }

    private synchronized @Nullable Turn oldestSignal(String queue) {
        WaitQueue waitQueue = waitQueues.get(queue);
        return waitQueue == null
                ? null
                : waitQueue.turns.stream()
                        .filter(turn -> turn.lease == null)
                        .findFirst()
                        .orElse(null);
    }

    private void wake(String queue) {
        if (!waitQueues.containsKey(queue)) {
            return;
        }
        List<Turn> started = new ArrayList<>(1);
        synchronized (this) {
            WaitQueue waitQueue = waitQueues.get(queue);
            if (waitQueue != null) {
                startTurns(queue, waitQueue, started);
            }
        }
        announce(started);
    }

    @GuardedBy("this")
    private void startTurns(String queue, WaitQueue waitQueue, List<Turn> started) {
        ReplicatedQueueStats stats = waitQueue.waiting.isEmpty() ? null : backend.queueStats(queue);
        while (stats != null && !waitQueue.waiting.isEmpty()) {
            Map.Entry<Waiter, Boolean> first =
                    waitQueue.waiting.entrySet().iterator().next();
            if (stats.available(first.getValue()) <= waitQueue.claimed) {
                return;
            }
            Waiter waiter = first.getKey();
            started.add(startTurn(new Turn(waiter, queue, mayLease(stats) ? waiter.lease : null), waitQueue));
        }
    }

    @GuardedBy("this")
    private Turn startTurn(Turn turn, WaitQueue waitQueue) {
        waitQueue.turns.add(turn);
        waitQueue.claimed += turn.messages();
        leave(turn.waiter);
        return turn;
    }

    @GuardedBy("this")
    private void dropIfUnused(String queue, WaitQueue waitQueue) {
        if (waitQueue.waiting.isEmpty() && waitQueue.turns.isEmpty()) {
            waitQueues.remove(queue);
        }
    }

    private void announce(List<Turn> started) {
        for (Turn turn : started) {
            if (turn.lease == null) {
                endAfterSignal(turn);
            }
            turn.waiter.recipient.onTurn(turn);
        }
    }
}
