package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
import java.util.function.LongConsumer;

/**
 * Evicts the oldest of the records that make retries safe, as if their tables were full. The leader proposes it when the
 * smallest heap cannot hold them. Idempotency keys are not affected. The result is {@link Result.Done}.
 *
 * @param queue any queue; it need not exist
 * @param acks the number of records of settled deliveries
 * @param sends the number of records of sends with a retry id
 */
public record ForgetRecords(String queue, int acks, int sends) implements Command {
    /** The limit for each kind, which bounds the work of one entry. */
    public static final int MAX_RECORDS = 5_000;

    public ForgetRecords {
        if (Math.min(acks, sends) < 0 || Math.max(acks, sends) > MAX_RECORDS) {
            throw new IllegalArgumentException(
                    "one command forgets 0 to " + MAX_RECORDS + " records of a kind, not " + acks + " and " + sends);
        }
    }

    static Command read(String queue, WireReader in, Bodies bodies) {
        return new ForgetRecords(queue, in.getSmallNumber("records of acks"), in.getSmallNumber("records of sends"));
    }

    @Override
    public CommandTag tag() {
        return CommandTag.FORGET_RECORDS;
    }

    @Override
    public boolean isInternal() {
        return true;
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(acks);
        out.accept(sends);
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
