package io.raftqueue.internal.base.lifecycle;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Work in progress by the component that started it, so that closing one component does not scan the work of all. Each
 * HTTP request that waits has a queue handle of its own. Thread-safe.
 *
 * @param <T> the type of the work
 */
public final class ByOwner<T> {
    /** A set is accessed only inside the map's atomic operations. */
    private final Map<Lifecycle, Set<T>> items = new ConcurrentHashMap<>();

    public void add(Lifecycle owner, T item) {
        items.compute(owner, (key, known) -> {
            Set<T> owned = known == null ? new LinkedHashSet<>(2) : known;
            owned.add(item);
            return owned;
        });
    }

    public void remove(Lifecycle owner, T item) {
        items.computeIfPresent(owner, (key, owned) -> owned.remove(item) && owned.isEmpty() ? null : owned);
    }

    /** Returns a copy of one owner's work, oldest first. */
    public List<T> of(Lifecycle owner) {
        List<T> copy = new ArrayList<>();
        items.computeIfPresent(owner, (key, owned) -> {
            copy.addAll(owned);
            return owned;
        });
        return copy;
    }

    /** Returns a copy of the work of all owners. */
    public List<T> all() {
        return items.keySet().stream().flatMap(owner -> of(owner).stream()).toList();
    }
}
