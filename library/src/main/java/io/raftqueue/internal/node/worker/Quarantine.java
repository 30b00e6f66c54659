package io.raftqueue.internal.node.worker;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Lets one worker of a node or client at a time run a round of {@link Suspects}, because a crash ends the handlers of all
 * queues. Thread-safe.
 */
final class Quarantine {
    private final AtomicReference<@Nullable Suspects<?>> occupant = new AtomicReference<>();

    /** Fails also for the occupant itself. */
    boolean tryEnter(Suspects<?> worker) {
        return occupant.compareAndSet(null, worker);
    }

    /** Does nothing if the worker has not entered. */
    void leave(Suspects<?> worker) {
        occupant.compareAndSet(worker, null);
    }

    boolean isOccupiedBy(Suspects<?> worker) {
        return occupant.get() == worker;
    }

    boolean isFree() {
        return occupant.get() == null;
    }
}
