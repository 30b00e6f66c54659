package io.raftqueue.internal.base.lifecycle;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches events to listeners, in order. Each listener has its own thread, so a blocked listener delays neither the
 * source of the events nor the other listeners. Thread-safe.
 */
public final class Listeners<L> {
    private static final Logger LOG = LoggerFactory.getLogger(Listeners.class);

    /**
     * @param pending the keys of coalesced events that are queued for this listener
     */
    private record Registration<L>(L listener, ThreadPoolExecutor thread, Set<String> pending) {}

    private final List<Registration<L>> registrations = new CopyOnWriteArrayList<>();
    private final ThreadFactory threads;
    private volatile boolean closed;

    public Listeners(ThreadFactory threads) {
        this.threads = threads;
    }

    public void add(L listener) {
        var thread = new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads);
        // Start the thread now. If creating it failed on the first event, that would kill the event's thread.
        thread.prestartCoreThread();
        registrations.add(new Registration<>(listener, thread, ConcurrentHashMap.newKeySet()));
        if (closed) {
            thread.shutdown();
        }
    }

    /** Events that are already queued are still delivered. */
    public void remove(L listener) {
        for (Registration<L> registration : registrations) {
            if (registration.listener().equals(listener)) {
                registrations.remove(registration);
                registration.thread().shutdown();
                return;
            }
        }
    }

    /** Events that are already queued are still delivered. */
    public void close() {
        closed = true;
        registrations.forEach(registration -> registration.thread().shutdown());
    }

    /** Like {@link #dispatch}, but skips each listener for which an event with this key is still queued. */
    public void dispatchCoalesced(String key, Consumer<L> event) {
        for (Registration<L> registration : registrations) {
            if (registration.pending().add(key)) {
                enqueue(registration, listener -> {
                    registration.pending().remove(key); // first, so that a change during the callback is reported again
                    event.accept(listener);
                });
            }
        }
    }

    public void dispatch(Consumer<L> event) {
        registrations.forEach(registration -> enqueue(registration, event));
    }

    private void enqueue(Registration<L> registration, Consumer<L> event) {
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
}
