package io.raftqueue.internal.engine.replica.call;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.StoredOutcome;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The calls on this member that wait for outcomes, by queue and id. The state says which messages have ended, so an entry
 * costs nothing for the other calls. Owned by the Raft thread, but any thread may complete a call, which removes it.
 */
public final class OutcomeWatches {
    /** Compared by identity. */
    private static final class Watch {
        final List<OutcomeLookup> lookups;
        final CompletableFuture<List<StoredOutcome>> caller;

        Watch(List<OutcomeLookup> lookups, CompletableFuture<List<StoredOutcome>> caller) {
            this.lookups = lookups;
            this.caller = caller;
        }
    }

    @GuardedBy("this")
    private final Map<String, NavigableMap<Long, Set<Watch>>> byQueue = new HashMap<>();

    /** Those that {@link #wake} has to examine. */
    private final Set<Watch> concerned = new LinkedHashSet<>();

    /** Completes the call with the outcomes of all these messages, as soon as one is not pending. */
    public void add(List<OutcomeLookup> lookups, CompletableFuture<List<StoredOutcome>> caller, QueueState state) {
        var watch = new Watch(lookups, caller);
        List<StoredOutcome> pending = examine(watch, state);
        if (pending != null) {
            index(watch, pending);
            var unused = caller.whenComplete((outcomes, failure) -> remove(watch, pending));
        }
    }

    /** Returns the outcomes if all are pending. Otherwise completes the call, and returns null. */
    private @Nullable List<StoredOutcome> examine(Watch watch, QueueState state) {
        List<StoredOutcome> outcomes =
                watch.lookups.stream().map(state::outcome).toList();
        if (outcomes.stream().allMatch(outcome -> outcome.kind().isPending())) {
            return outcomes;
        }
        watch.caller.complete(outcomes);
        return null;
    }

    private synchronized void index(Watch watch, List<StoredOutcome> pending) {
        for (int i = 0; i < pending.size(); i++) {
            byQueue.computeIfAbsent(watch.lookups.get(i).queue(), queue -> new TreeMap<>())
                    .computeIfAbsent(pending.get(i).id(), id -> new LinkedHashSet<>(2))
                    .add(watch);
        }
    }

    private synchronized void remove(Watch watch, List<StoredOutcome> pending) {
        for (int i = 0; i < pending.size(); i++) {
            long id = pending.get(i).id();
            byQueue.computeIfPresent(watch.lookups.get(i).queue(), (queue, byId) -> {
                byId.computeIfPresent(
                        id, (key, watches) -> watches.remove(watch) && watches.isEmpty() ? null : watches);
                return byId.isEmpty() ? null : byId;
            });
        }
    }

    /** See {@link io.raftqueue.internal.engine.queue.Changes#ended}. */
    public synchronized void onEnded(String queue, long fromId, long toId) {
        NavigableMap<Long, Set<Watch>> byId = byQueue.get(queue);
        if (byId != null) {
            byId.subMap(fromId, toId).values().forEach(concerned::addAll);
        }
    }

    public void onDeleted(String queue) {
        onEnded(queue, 0, Long.MAX_VALUE);
    }

    /** Called when a snapshot has replaced the state. */
    public synchronized void onReplaced() {
        byQueue.keySet().forEach(this::onDeleted);
    }

    /** Completes the calls whose messages have ended. Call it after each entry. */
    public void wake(QueueState state) {
        if (!concerned.isEmpty()) {
            concerned.forEach(watch -> examine(watch, state));
            concerned.clear();
        }
    }
}
