package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.ShortenDelays;
import io.raftqueue.internal.model.command.StoredState;
import org.jspecify.annotations.Nullable;

/** The delays that were running in one queue at some moment. Divides them into {@link ShortenDelays} of bounded size. */
public final class RunningDelays {
    private static final int MAX_MESSAGES_PER_COMMAND = 2_000;

    private final String queue;
    private final long belowId;
    private final long belowEntry;

    /** The messages whose delivery was open. If one is delayed now, it has failed since. */
    private final IdRuns open = new IdRuns();

    private long nextId;

    RunningDelays(QueueData data, long appliedIndex) {
        queue = data.name();
        belowId = data.nextId();
        belowEntry = appliedIndex + 1;
        data.tracked.from(MessageTable.OPEN_DELIVERY, 0).forEach(message -> open.add(message.id, 1));
    }

    /** Returns the command for the next of these delays, or null if all have had theirs. */
    public @Nullable ShortenDelays next(QueueState state, long millis) {
        QueueData data = state.queues().find(queue);
        if (data == null) {
            return null;
        }
        long delayed = MessageTable.tag(StoredState.DELAYED);
        TrackedMessage first = data.tracked.first(delayed, nextId);
        while (first != null && open.nextAbsent(first.id) > first.id) {
            first = data.tracked.first(delayed, open.nextAbsent(first.id));
        }
        if (first == null || first.id >= belowId) {
            return null;
        }
        nextId = Math.min(belowId, open.nextPresent(first.id));
        int count = 0;
        for (TrackedMessage message : data.tracked.from(delayed, first.id)) {
            if (message.id >= nextId || count++ == MAX_MESSAGES_PER_COMMAND) {
                nextId = Math.min(nextId, message.id);
                break;
            }
        }
        return new ShortenDelays(queue, millis, first.id, nextId, belowEntry);
    }
}
