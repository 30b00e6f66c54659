package io.raftqueue.internal.node;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeListener;
import io.raftqueue.Role;
import io.raftqueue.internal.base.lifecycle.Listeners;
import io.raftqueue.internal.base.time.Clock;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes events from the backend's threads to the {@link Listeners}. Pure change notifications are coalesced, which
 * bounds the backlog of a slow listener.
 */
final class ListenerRelay implements NodeListener {

    private static final long QUEUE_FULL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Listeners<NodeListener> listeners;
    private final Clock clock;
    private final Consumer<Throwable> whenFailed;
    private final ConcurrentMap<String, Long> lastQueueFullNanos = new ConcurrentHashMap<>();
    private volatile long sweptNanos;

    /** Calls {@code whenFailed} on the backend's thread before any listener is notified of a failure. */
    ListenerRelay(List<NodeListener> listeners, ThreadFactory threads, Clock clock, Consumer<Throwable> whenFailed) {
        this.listeners = new Listeners<>(threads);
        this.clock = clock;
        this.sweptNanos = clock.nanoTime();
        this.whenFailed = whenFailed;
        listeners.forEach(this::add);
    }

    void add(NodeListener listener) {
        listeners.add(listener);
    }

    void remove(NodeListener listener) {
        listeners.remove(listener);
    }

    void close() {
        listeners.close();
    }

    @Override
    public void roleChanged(Role from, Role to, long term) {
        listeners.dispatch(listener -> listener.roleChanged(from, to, term));
    }

    @Override
    public void leaderChanged(@Nullable String leaderId, long term) {
        listeners.dispatch(listener -> listener.leaderChanged(leaderId, term));
    }

    @Override
    public void membersChanged(List<MemberStatus> members) {
        listeners.dispatch(listener -> listener.membersChanged(members));
    }

    @Override
    public void queuesChanged() {
        listeners.dispatchCoalesced("queues", NodeListener::queuesChanged);
    }

    @Override
    public void queueFull(String queue) {
        long now = clock.nanoTime();
        Long last = lastQueueFullNanos.get(queue);
        if (last == null || now - last >= QUEUE_FULL_INTERVAL_NANOS) {
            if (now - sweptNanos >= QUEUE_FULL_INTERVAL_NANOS) { // do not leak entries for deleted queues
                sweptNanos = now;
                lastQueueFullNanos.values().removeIf(reportedAt -> now - reportedAt >= QUEUE_FULL_INTERVAL_NANOS);
            }
            lastQueueFullNanos.put(queue, now);
            listeners.dispatchCoalesced("full " + queue, listener -> listener.queueFull(queue));
        }
    }

    @Override
    public void diskTrouble(String description) {
        listeners.dispatch(listener -> listener.diskTrouble(description));
    }

    @Override
    public void failed(Throwable cause) {
        whenFailed.accept(cause);
        listeners.dispatch(listener -> listener.failed(cause));
    }
}
