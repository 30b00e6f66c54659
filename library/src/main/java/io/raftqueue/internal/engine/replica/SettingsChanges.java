package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.queue.BatchResult;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.model.command.Result;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects how a batch or a snapshot changes the set of queues and their settings, for the node's
 * {@code ReplicatedStateMachine}. A batch that only moves messages reports nothing. Owned by the Raft thread.
 */
final class SettingsChanges {
    private final Consumer<Map<String, @Nullable Settings>> target;
    private Map<String, @Nullable Settings> changed = new LinkedHashMap<>();

    /** By identity, because a batch may have equal commands. */
    private final IdentityHashMap<Command, Result> configured = new IdentityHashMap<>();

    SettingsChanges(Consumer<Map<String, @Nullable Settings>> target) {
        this.target = target;
    }

    /** Equal settings in a new object are reported too, or the map would keep the old object on the heap. */
    @SuppressWarnings("ReferenceEquality")
    void onStats(@Nullable ReplicatedQueueStats before, ReplicatedQueueStats now) {
        if (before == null || before.settings() != now.settings()) {
            changed.put(now.name(), now.settings());
        }
    }

    void onDeleted(String queue) {
        changed.put(queue, null);
    }

    void onConfigured(Command.Configure command, @Nullable Settings previous) {
        configured.put(command, new Result.Configured(new Result.Configured.Previous(previous)));
    }

    /** Reports the changes. Called before any caller learns of them, so that it finds them in the map. */
    void publish() {
        if (!changed.isEmpty()) {
            target.accept(changed);
            changed = new LinkedHashMap<>();
        }
    }

    /** Returns a copy of the outcome of the batch that was just applied, with the settings that its commands replaced. */
    BatchResult withPrevious(CommandBatch batch, BatchResult outcome) {
        if (configured.isEmpty() || !(outcome instanceof BatchResult.Applied applied)) {
            return outcome;
        }
        List<Result> results = new ArrayList<>(applied.results());
        for (int i = 0; i < results.size(); i++) {
            results.set(i, configured.getOrDefault(batch.commands().get(i), results.get(i)));
        }
        configured.clear();
        return new BatchResult.Applied(results);
    }
}
