package io.raftqueue.internal.model.command;

import java.util.function.LongConsumer;

/**
 * Removes a waiting message, or marks a leased one so that it is never delivered again. The result is
 * {@link Result.Cancelled}, or {@link Result.Refusal#IS_DEAD_LETTER}.
 */
public record CancelMessage(String queue, long id) implements Command {

    public CancelMessage {
        if (id < 1) {
            throw new IllegalArgumentException("no message of queue " + queue + " has id " + id);
        }
    }

    @Override
    public CommandTag tag() {
        return CommandTag.CANCEL_MESSAGE;
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(id);
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
