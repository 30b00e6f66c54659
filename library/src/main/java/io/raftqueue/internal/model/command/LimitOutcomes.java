package io.raftqueue.internal.model.command;

import java.util.function.LongConsumer;

/**
 * Records how much heap the member that proposes it can spare for outcomes. The lowest limit of all members applies. The
 * result is {@link Result.Done}.
 *
 * @param queue any queue; it need not exist
 */
public record LimitOutcomes(String queue, long bytes) implements Command {
    public LimitOutcomes {
        if (bytes < 1) {
            throw new IllegalArgumentException("outcomes cannot be limited to " + bytes + " bytes");
        }
    }

    @Override
    public CommandTag tag() {
        return CommandTag.LIMIT_OUTCOMES;
    }

    @Override
    public boolean isInternal() {
        return true;
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(bytes);
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
