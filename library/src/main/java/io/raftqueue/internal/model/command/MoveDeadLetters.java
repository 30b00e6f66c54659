package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Stores failed and rejected dead letters in the queue's dead-letter queue and removes them here, in one step. The
 * leader proposes it, because the state machine has no bodies. A message is skipped unless it is still that dead letter,
 * and none is moved past one for which the target has no capacity. One that a redrive has yet to examine stays.
 *
 * @param readAtIndex the applied index at which the dead letters were read
 * @param moved at least one; each with its body's current location, and the body to store in the target
 */
public record MoveDeadLetters(String queue, long queueUid, String target, long readAtIndex, List<Rewritten> moved)
        implements Command {
    public MoveDeadLetters {
        moved = List.copyOf(moved);
        if (moved.isEmpty()) {
            throw new IllegalArgumentException("a move from queue " + queue + " carries no message");
        }
    }

    @Override
    public CommandTag tag() {
        return CommandTag.MOVE_DEAD_LETTERS;
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(queueUid);
        out.accept(readAtIndex);
        Rewritten.writeAll(moved, out);
    }

    @Override
    public void forEachOtherQueue(Consumer<String> out) {
        out.accept(target);
    }

    static Command read(String queue, WireReader in, Bodies bodies) {
        long uid = CommandCodec.readUid(in);
        long readAtIndex = in.getNumber("index of a move");
        List<Rewritten> moved = Rewritten.readAll(in, bodies);
        return new MoveDeadLetters(
                queue,
                uid,
                Name.checked("queue name", in.getString(Name.MAX_LENGTH, "queue name")),
                readAtIndex,
                moved);
    }

    @Override
    public int bodies() {
        return moved.size();
    }

    @Override
    public MessageBody body(int index) {
        return moved.get(index).content();
    }

    @Override
    public boolean isInternal() {
        return true;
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
