package io.raftqueue.internal.queue;

import io.raftqueue.internal.queue.CommandCodec.Bodies;
import io.raftqueue.internal.wire.WireReader;
import java.util.function.LongConsumer;

/**
 * Applies a longer {@link Setting#TIME_TO_LIVE} to stored messages, except dead letters and those with their own TTL. One
 * command covers a bounded number of them; its {@link Result.Progress} says where the next one continues.
 *
 * @param millis how much later the messages expire
 * @param timeToLive the new TTL. No expiry moves further than this from now, which limits the effect of a repeated
 *     change. 0 lets the messages never expire
 * @param fromId the first message
 */
public record ExtendExpiry(String queue, long millis, long timeToLive, long fromId) implements Command {
    private static final int MAX_TRACKED_MESSAGES = 2_000;

    private static final long LIVE = MessageTable.tag(StoredState.READY)
            | MessageTable.tag(StoredState.DELAYED)
            | MessageTable.tag(StoredState.LEASED);

    public ExtendExpiry {
        if (Math.min(millis, timeToLive) < 0
                || Math.max(millis, timeToLive) > Setting.TIME_TO_LIVE.max()
                || fromId < 0) {
            throw new IllegalArgumentException("the TTL in queue " + queue + " cannot grow by " + millis + " ms to "
                    + timeToLive + " ms from message " + fromId);
        }
    }

    static ExtendExpiry read(String queue, WireReader in, Bodies bodies) {
        return new ExtendExpiry(
                queue, in.getNumber("milliseconds"), in.getNumber("time to live"), in.getNumber("first id"));
    }

    @Override
    public CommandTag tag() {
        return CommandTag.EXTEND_EXPIRY;
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(millis);
        out.accept(timeToLive);
        out.accept(fromId);
    }

    @Override
    public Result apply(QueueData data, BatchContext batch) {
        long end = data.nextId();
        int visited = 0;
        for (TrackedMessage message : data.tracked.from(LIVE, fromId)) {
            if (visited++ == MAX_TRACKED_MESSAGES) {
                end = message.id;
                break;
            }
            if (message.timeToLive < 0 && message.expires > 0) {
                message.expires = extended(message.expires, batch.time);
                data.tracked.update(message);
            }
        }
        data.range().changeExpiry(fromId, end, expires -> extended(expires, batch.time));
        return new Result.Progress(end, end == data.nextId());
    }

    private long extended(long expires, long time) {
        return timeToLive == 0 ? 0 : Math.max(expires, Math.min(expires + millis, time + timeToLive));
    }
}
