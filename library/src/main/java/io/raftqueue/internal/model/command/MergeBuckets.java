package io.raftqueue.internal.model.command;

import java.util.function.LongConsumer;

/**
 * Frees heap by keeping the sizes and send times of waiting messages less exactly, as totals of adjacent ones, called
 * buckets. The leader proposes it when the smallest heap is nearly full. No message is affected. The result is
 * {@link Result.Done}.
 *
 * @param queue any queue; it need not exist
 * @param limit the number of buckets above which those of a queue are merged
 */
public record MergeBuckets(String queue, int limit) implements Command {
    /** So few buckets in each of 10,000 queues fit into the heap's reserve. */
    public static final int MIN_LIMIT = 4;

    public MergeBuckets {
        if (limit < MIN_LIMIT) {
            throw new IllegalArgumentException("a queue may keep at least " + MIN_LIMIT + " buckets, not " + limit);
        }
    }

    @Override
    public CommandTag tag() {
        return CommandTag.MERGE_BUCKETS;
    }

    @Override
    public boolean isInternal() {
        return true;
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(limit);
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
