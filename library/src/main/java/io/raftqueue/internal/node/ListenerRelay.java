package io.raftqueue.internal.node;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeListener;
import io.raftqueue.Role;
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
    private static final long SAME_QUEUE_AGAIN_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * @param pending the keys of coalesced events that are queued for this listener
     */
    private record Told(NodeListener listener, ThreadPoolExecutor thread, Set<String> waiting) {}

    private final List<Told> listeners = new CopyOnWriteArrayList<>();
    private final ThreadFactory threads;
    private final Consumer<Throwable> whenFailed;
    private final ConcurrentMap<String, Long> toldFull = new ConcurrentHashMap<>();

    /** Calls {@code whenFailed} on the backend's thread before any listener is notified of a failure. */
    ListenerRelay(List<NodeListener> listeners, ThreadFactory threads, Consumer<Throwable> whenFailed) {
        this.threads = threads;
        this.whenFailed = whenFailed;
        listeners.forEach(this::add);
    }

    void add(NodeListener listener) {
        var thread = new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads);
        // Start the thread now. If creating it failed on the first event, that would kill the backend's thread.
        thread.prestartCoreThread();
        listeners.add(new Told(listener, thread, ConcurrentHashMap.newKeySet()));
    }

    void remove(NodeListener listener) {
        for (Told told : listeners) {
            if (told.listener().equals(listener)) {
                listeners.remove(told);
                told.thread().shutdown();
                return;
            }
        }
    }

    /** Events that are already queued are still delivered. */
    void close() {
        listeners.forEach(told -> told.thread().shutdown());
    }

    /**
     * @param key identifies the event for coalescing
     */
    private void tellOnce(String once, Consumer<NodeListener> event) {
        for (Told told : listeners) {
            if (told.waiting().add(once)) {
                tell(told, listener -> {
                    told.waiting().remove(once); // first, so that a change during the callback is reported again
                    event.accept(listener);
                });
            }
        }
    }

    private void tell(Consumer<NodeListener> event) {
        listeners.forEach(told -> tell(told, event));
    }

    private static void tell(Told told, Consumer<NodeListener> event) {
        try {
            told.thread().execute(() -> {
                try {
                    event.accept(told.listener());
                } catch (RuntimeException | Error e) {
                    LOG.warn("{} threw an exception; it still gets later events", told.listener(), e);
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("an event arrived after the node was closed", e);
        }
    }

    @Override
    public void roleChanged(Role from, Role to, long term) {
        tell(listener -> listener.roleChanged(from, to, term));
    }

    @Override
    public void leaderChanged(@Nullable String leaderId, long term) {
        tell(listener -> listener.leaderChanged(leaderId, term));
    }

    @Override
    public void membersChanged(List<MemberStatus> members) {
        tell(listener -> listener.membersChanged(members));
    }

    @Override
    public void queuesChanged() {
        tellOnce("queues", NodeListener::queuesChanged);
    }

    @Override
    public void queueFull(String queue) {
        long now = System.nanoTime();
        Long last = toldFull.get(queue);
        if (last == null || now - last >= SAME_QUEUE_AGAIN_NANOS) {
            toldFull.values()
                    .removeIf(reportedAt ->
                            now - reportedAt >= SAME_QUEUE_AGAIN_NANOS); // do not leak entries for deleted queues
            toldFull.put(queue, now);
            tellOnce("full " + queue, listener -> listener.queueFull(queue));
        }
    }

    @Override
    public void diskTrouble(String what) {
        tell(listener -> listener.diskTrouble(what));
    }

    @Override
    public void failed(Throwable cause) {
        whenFailed.accept(cause);
        tell(listener -> listener.failed(cause));
    }
}
