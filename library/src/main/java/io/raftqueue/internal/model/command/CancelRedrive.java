package io.raftqueue.internal.model.command;

import java.util.function.LongConsumer;

/** Ends a redrive if it is running. The result is {@link Result.Redrives}, which is empty if the id is unknown. */
public record CancelRedrive(String queue, long id) implements Command {
    public CancelRedrive {
        if (id < 1) {
            throw new IllegalArgumentException(id + " is not the id of a redrive: ids start at 1");
        }
    }

    @Override
    public CommandTag tag() {
        return CommandTag.CANCEL_REDRIVE;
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
