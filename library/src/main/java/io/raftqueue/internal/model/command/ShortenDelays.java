package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
import java.util.function.LongConsumer;

/**
 * Credits time that the cluster wall clock has missed to the delays that were running then. It leaves TTLs, keys and
 * leases alone, because the clock that measured this time may be wrong.
 *
 * @param millis how much earlier the delays end
 * @param fromId the first message; {@code RunningDelays} chooses the ids
 * @param belowId the exclusive end of the messages
 * @param belowEntry deliveries from this log entry on may have failed later
 */
public record ShortenDelays(String queue, long millis, long fromId, long belowId, long belowEntry) implements Command {
    static ShortenDelays read(String queue, WireReader in, Bodies bodies) {
        return new ShortenDelays(
                queue,
                in.getNumber("milliseconds"),
                in.getNumber("first id"),
                in.getNumber("id"),
                in.getNumber("entry"));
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
        out.accept(fromId);
        out.accept(belowId);
        out.accept(belowEntry);
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
