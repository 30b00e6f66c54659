package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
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
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
