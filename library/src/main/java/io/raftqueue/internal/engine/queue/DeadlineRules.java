package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.ExtendExpiry;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.ShortenDelays;
import io.raftqueue.internal.model.command.StoredState;

/** Applies the commands that move the deadlines of stored messages: {@link ExtendExpiry} and {@link ShortenDelays}. */
final class DeadlineRules {
    private static final int MAX_TRACKED_MESSAGES = 2_000;

    private static final long LIVE = MessageTable.tag(StoredState.READY)
            | MessageTable.tag(StoredState.DELAYED)
            | MessageTable.tag(StoredState.LEASED);

    private DeadlineRules() {}

    static Result extendExpiry(ExtendExpiry command, QueueData queue, BatchContext batch) {
        long end = queue.nextId();
        int visited = 0;
        for (TrackedMessage message : queue.tracked.from(LIVE, command.fromId())) {
            if (visited++ == MAX_TRACKED_MESSAGES) {
                end = message.id;
                break;
            }
            if (message.timeToLive < 0 && message.expires > 0) {
                message.expires = extended(command, message.expires, batch.time);
                queue.tracked.update(message);
            }
        }
        queue.range().changeExpiry(command.fromId(), end, expires -> extended(command, expires, batch.time));
        return new Result.Progress(end, end == queue.nextId());
    }

    private static long extended(ExtendExpiry command, long expires, long time) {
        return command.timeToLive() == 0
                ? 0
                : Math.max(expires, Math.min(expires + command.millis(), time + command.timeToLive()));
    }

    static Result shortenDelays(ShortenDelays command, QueueData queue, BatchContext batch) {
        for (TrackedMessage message : queue.tracked.from(MessageTable.tag(StoredState.DELAYED), command.fromId())) {
            if (message.id >= command.belowId()) {
                break;
            }
            if (message.entry < command.belowEntry()) {
                long until = message.until - command.millis();
                if (until > batch.time) {
                    queue.tracked.setState(message, StoredState.DELAYED, until);
                } else {
                    queue.tracked.setState(message, StoredState.READY, 0);
                }
            }
        }
        return new Result.Done();
    }
}
