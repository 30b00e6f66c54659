package io.raftqueue.internal.node;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeListener;
import io.raftqueue.Role;
import io.raftqueue.internal.time.Clock;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches events from the backend's threads to the listeners, in order. Each listener has its own thread, so a
 * blocked listener does not delay the others. Pure change notifications are coalesced, which bounds the backlog of a
 * slow listener.
 */
final class ListenerRelay implements NodeListener {
    private static final Logger LOG = LoggerFactory.getLogger(ListenerRelay.class);
    private static final long QUEUE_FULL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * @param pending the keys of coalesced events that are queued for this listener
     */
    private record Registration(NodeListener listener, ThreadPoolExecutor thread, Set<String> pending) {}

    private final List<Registration> listeners = new CopyOnWriteArrayList<>();
    private final ThreadFactory threads;
    private final Clock clock;
    private final Consumer<Throwable> whenFailed;
    private final ConcurrentMap<String, Long> lastQueueFullNanos = new ConcurrentHashMap<>();
    private volatile long sweptNanos;

    /** Calls {@code whenFailed} on the backend's thread before any listener is notified of a failure. */
    ListenerRelay(List<NodeListener> listeners, ThreadFactory threads, Clock clock, Consumer<Throwable> whenFailed) {
        this.threads = threads;
        this.clock = clock;
        this.sweptNanos = clock.nanoTime();
        this.whenFailed = whenFailed;
        listeners.forEach(this::add);
    }

    void add(NodeListener listener) {
        var thread = new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads);
        // Start the thread now. If creating it failed on the first event, that would kill the backend's thread.
        thread.prestartCoreThread();
        listeners.add(new Registration(listener, thread, ConcurrentHashMap.newKeySet()));
    }

    void remove(NodeListener listener) {
        for (Registration registration : listeners) {
            if (registration.listener().equals(listener)) {
                listeners.remove(registration);
                registration.thread().shutdown();
                return;
            }
        }
    }

    /** Events that are already queued are still delivered. */
    void close() {
        listeners.forEach(registration -> registration.thread().shutdown());
    }

    /**
     * @param key identifies the event for coalescing
     */
    private void dispatchCoalesced(String key, Consumer<NodeListener> event) {
        for (Registration registration : listeners) {
            if (registration.pending().add(key)) {
                dispatch(registration, listener -> {
                    registration.pending().remove(key); // first, so that a change during the callback is reported again
                    event.accept(listener);
                });
            }
        }
    }

    private void dispatch(Consumer<NodeListener> event) {
        listeners.forEach(registration -> dispatch(registration, event));
    }

    private static void dispatch(Registration registration, Consumer<NodeListener> event) {
        try {
            registration.thread().execute(() -> {
                try {
                    event.accept(registration.listener());
                } catch (RuntimeException | Error e) {
                    LOG.warn("{} threw an exception; it still gets later events", registration.listener(), e);
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("an event arrived after the node was closed", e);
        }
    }

    @Override
    public void roleChanged(Role from, Role to, long term) {
        dispatch(listener -> listener.roleChanged(from, to, term));
    }

    @Override
    public void leaderChanged(@Nullable String leaderId, long term) {
        dispatch(listener -> listener.leaderChanged(leaderId, term));
    }

    @Override
    public void membersChanged(List<MemberStatus> members) {
        dispatch(listener -> listener.membersChanged(members));
    }

    @Override
    public void queuesChanged() {
        dispatchCoalesced("queues", NodeListener::queuesChanged);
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
            dispatchCoalesced("full " + queue, listener -> listener.queueFull(queue));
        }
    }

    @Override
    public void diskTrouble(String description) {
        dispatch(listener -> listener.diskTrouble(description));
    }

    @Override
    public void failed(Throwable cause) {
        whenFailed.accept(cause);
        dispatch(listener -> listener.failed(cause));
    }
}
