package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.engine.replica.call.OutcomeWatches;
import io.raftqueue.internal.engine.replica.status.QueueStatsTable;
import io.raftqueue.internal.model.backend.HeaderSizes;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Observes state changes: updates the log's body index, maintains queue stats that any thread may read, and reports new
 * messages.
 */
final class StateWatcher extends BodyIndexUpdater {
    private final ReplicaEvents events;
    private final TakeLedger takes;
    private final QueueStatsTable table = new QueueStatsTable();
    final HeaderSizes headerSizes =
            new HeaderSizes(table::get, MemoryLimits.ofThisProcess().heap());

    final OutcomeWatches outcomes = new OutcomeWatches();
    final SettingsChanges settings;

    private volatile long secret;

    StateWatcher(SegmentedLog log, ReplicaEvents events, TakeLedger takes, SettingsChanges settings) {
        super(log.messages());
        this.settings = settings;
        this.takes = takes;
        this.events = events;
    }

    @Override
    public void queueDropped(long queueUid, String queue) {
        super.queueDropped(queueUid, queue);
        remove(queue);
        outcomes.onDeleted(queue);
        headerSizes.onDeleted(queue);
        takes.onQueueDeleted(queueUid);
        events.queuesChanged();
    }

    @Override
    public void ended(String queue, long fromId, long toId) {
        outcomes.onEnded(queue, fromId, toId);
    }

    @Override
    public void configured(Command.Configure command, @Nullable Settings previous) {
        settings.onConfigured(command, previous);
    }

    @Override
    public void secret(long now) {
        secret = now;
    }

    /** See {@link QueueBackend#secret}. Thread-safe. */
    long secret() {
        return secret;
    }

    @Override
    public void stats(ReplicatedQueueStats now) {
        ReplicatedQueueStats before = put(now);
        headerSizes.onChanged(before, now);
        if (before == null
                || !before.topic().hasSubscribersOf(now.topic())
                || before.keepsOutcomes() != now.keepsOutcomes()) {
            events.queuesChanged();
        }
        if (now.refused() > (before == null ? 0 : before.refused())) {
            events.queueFull(now.name());
        }
        if (now.hasMoreAvailableThan(before)) {
            events.messagesAvailable(now.name());
        }
    }

    /**
     * Called after a snapshot has replaced the state. Other threads read concurrently and treat a queue without stats
     * as empty, so every queue of the state must have stats at all times.
     */
    void reset(QueueState state) {
        secret = state.secret();
        List<ReplicatedQueueStats> all = state.allStats();
        takes.reset(all);
        outcomes.onReplaced();
        outcomes.wake(state);
        all.forEach(this::put);
        Set<String> names = all.stream().map(ReplicatedQueueStats::name).collect(Collectors.toSet());
        table.all().stream()
                .map(ReplicatedQueueStats::name)
                .filter(name -> !names.contains(name))
                .forEach(this::remove);
        settings.publish();
        for (ReplicatedQueueStats f : all) {
            if (f.depth() > 0) {
                events.messagesAvailable(f.name());
            }
        }
        events.queuesChanged();
    }

    private @Nullable ReplicatedQueueStats put(ReplicatedQueueStats now) {
        ReplicatedQueueStats before = table.put(now);
        settings.onStats(before, now);
        return before;
    }

    private void remove(String queue) {
        table.remove(queue);
        settings.onDeleted(queue);
    }

    @Nullable
    ReplicatedQueueStats of(String queue) {
        return table.get(queue);
    }

    List<ReplicatedQueueStats> all() {
        return table.all();
    }

    QueueStatsTable table() {
        return table;
    }
}
