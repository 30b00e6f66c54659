package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.queue.OutcomeBudget;
import io.raftqueue.internal.engine.replica.call.ClientSession;
import io.raftqueue.internal.engine.replica.capacity.HeapCapacity;
import io.raftqueue.internal.model.command.LimitOutcomes;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Records in the log how much heap this member can spare for outcomes, whenever that has changed. Every member does so, and
 * only once a queue keeps outcomes. Owned by the Raft thread.
 */
final class OutcomeLimit {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final UUID self;
    private final CurrentState state;
    private final HeapCapacity heap;
    private final ClientSession session;
    private final OwnCommand recording;
    private long checkedAt;

    OutcomeLimit(UUID self, CurrentState state, HeapCapacity heap, ClientSession session, OwnCommand recording) {
        this.self = self;
        this.state = state;
        this.heap = heap;
        this.session = session;
        this.recording = recording;
    }

    void tick(long now) {
        OutcomeBudget budget = state.get().outcomeBudget();
        String queue = budget.largestQueue();
        boolean due = checkedAt == 0 || now - checkedAt >= INTERVAL_NANOS;
        if (queue == null || !due || !recording.isDone() || !state.hasReplayedLog() || !session.canSend()) {
            return;
        }
        checkedAt = now;
        long limit = heap.outcomeLimit(budget.countedBytes());
        if (limit != budget.limits().getOrDefault(self, 0L)) {
            recording.submit(new LimitOutcomes(queue, limit), now);
        }
    }
}
