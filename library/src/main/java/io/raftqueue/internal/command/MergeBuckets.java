package io.raftqueue.internal.command;

/**
 * Frees heap by keeping the sizes and send times of waiting messages less exactly, in the queues that keep the most of them.
 * The leader proposes it when the smallest heap is nearly full. No message is affected. The result is {@link Result.Done}.
 *
 * @param queue any queue; it need not exist
 */
public record MergeBuckets(String queue) implements Command {
    @Override
    public CommandTag tag() {
        return CommandTag.MERGE_BUCKETS;
    }

    @Override
    public boolean isInternal() {
        return true;
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
