package io.raftqueue.internal.replica;

import io.raftqueue.internal.command.LimitOutcomes;
import io.raftqueue.internal.queue.OutcomeBudget;
import java.util.concurrent.TimeUnit;

/**
 * Records in the log how much heap this member can spare for outcomes, whenever that has changed. Every member does so, and
 * only once a queue keeps outcomes. Owned by the Raft thread.
 */
final class OutcomeLimit {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ReplicaCore core;
    private final OwnCommand recording;
    private long checkedAt;

    OutcomeLimit(ReplicaCore core) {
        this.core = core;
        this.recording = new OwnCommand(core);
    }

    void tick(long now) {
        OutcomeBudget budget = core.state().outcomeBudget();
        String queue = budget.largestQueue();
        boolean due = checkedAt == 0 || now - checkedAt >= INTERVAL_NANOS;
        if (queue == null || !due || !recording.isDone() || !core.applier.hasReplayedLog() || !core.session.canSend()) {
            return;
        }
        checkedAt = now;
        long limit = core.heap.outcomeLimit(budget.countedBytes());
        if (limit != budget.limits().getOrDefault(core.self(), 0L)) {
            recording.submit(new LimitOutcomes(queue, limit), now);
        }
    }
}
