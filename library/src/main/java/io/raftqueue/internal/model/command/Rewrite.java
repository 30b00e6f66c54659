package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Rewrites bodies that prevent the log from deleting many others. The messages are unchanged.
 *
 * @param rewritten at least one
 */
public record Rewrite(String queue, long queueUid, List<Rewritten> rewritten) implements Command {
    public Rewrite {
        rewritten = List.copyOf(rewritten);
        if (rewritten.isEmpty()) {
            throw new IllegalArgumentException("a Rewrite in queue " + queue + " carries no body");
        }
    }

    @Override
    public CommandTag tag() {
        return CommandTag.REWRITE;
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(queueUid);
        Rewritten.writeAll(rewritten, out);
    }

    static Command read(String queue, WireReader in, Bodies bodies) {
        return new Rewrite(queue, CommandCodec.readUid(in), Rewritten.readAll(in, bodies));
    }

    @Override
    public boolean isInternal() {
        return true;
    }

    @Override
    public int bodies() {
        return rewritten.size();
    }

    @Override
    public MessageBody body(int index) {
        return rewritten.get(index).content();
    }

    @Override
    public boolean needsDiskSpace() {
        return false;
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
