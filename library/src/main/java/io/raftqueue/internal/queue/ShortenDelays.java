package io.raftqueue.internal.queue;

import io.raftqueue.internal.queue.CommandCodec.Bodies;
import io.raftqueue.internal.wire.WireReader;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Credits time that the cluster wall clock has missed to the delays that were running then. It leaves TTLs, keys and
 * leases alone, because the clock that measured this time may be wrong.
 *
 * @param millis how much earlier the delays end
 * @param belowId messages from this id on were sent later
 * @param belowEntry deliveries from this log entry on may have failed later
 */
public record ShortenDelays(String queue, long millis, long belowId, long belowEntry) implements Command {
    /** Returns the command for the delays that are running in this queue now. */
    static ShortenDelays of(QueueData queue, long millis, long appliedIndex) {
        long belowEntry = appliedIndex + 1;
        for (TrackedMessage message : queue.tracked.inOrder()) {
            // A delivery can still fail after its lease has expired.
            if (message.state == StoredState.LEASED || (message.entry > 0 && !message.fenced)) {
                belowEntry = Math.min(belowEntry, message.entry);
            }
        }
        return new ShortenDelays(queue.name(), millis, queue.nextId(), belowEntry);
    }

    static ShortenDelays read(String queue, WireReader in, Bodies bodies) {
        return new ShortenDelays(queue, in.getNumber("milliseconds"), in.getNumber("id"), in.getNumber("entry"));
    }

    /** Returns the command for the same delays and another time. */
    public ShortenDelays by(long otherMillis) {
        return new ShortenDelays(queue, otherMillis, belowId, belowEntry);
    }

    @Override
    public CommandTag tag() {
        return CommandTag.SHORTEN_DELAYS;
    }

    @Override
    public boolean isInternal() {
        return true;
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(millis);
        out.accept(belowId);
        out.accept(belowEntry);
    }

    @Override
    public Result apply(QueueData data, BatchContext batch) {
        for (TrackedMessage message : List.copyOf(data.tracked.inOrder())) {
            if (message.state == StoredState.DELAYED && message.id < belowId && message.entry < belowEntry) {
                long until = message.until - millis;
                if (until > batch.time) {
                    data.tracked.setState(message, StoredState.DELAYED, until);
                } else {
                    data.tracked.setState(message, StoredState.READY, 0);
                }
            }
        }
        return new Result.Done();
    }
}
