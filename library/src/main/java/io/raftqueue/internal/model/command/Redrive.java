package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Removes messages from a queue and stores them in another, each in one step. There they have new ids and no names, are
 * ready whatever their keys, and have that queue's TTL. Messages that are gone or in another state are skipped, so
 * repeating the command moves nothing twice.
 *
 * <p>The result is {@link Result.Requeued}. To keep the order, the command stops at a message for which the target has
 * no capacity, and at one whose body was edited or rewritten since it was read. It is refused if it moves nothing for lack
 * of capacity, if the target is missing, and if only one of the queues is {@link Setting#FIFO}.
 *
 * @param dead whether it moves the queue's own dead letters; otherwise ready and delayed messages, as which dead letters
 *     wait in a dead-letter queue
 * @param messages at least one; each with its body's current location, and the body to store in the target
 */
public record Redrive(String queue, long queueUid, boolean dead, String target, List<Rewritten> messages)
        implements Command {

    public Redrive {
        messages = List.copyOf(messages);
        if (messages.isEmpty() || messages.size() > DeliveryCommand.MAX_DEAD_LETTERS) {
            throw new IllegalArgumentException(
                    "a redrive from queue " + queue + " has " + messages.size() + " messages");
        }
        if (target.equals(queue)) {
            throw new IllegalArgumentException("a redrive from queue " + queue + " must lead to another queue");
        }
    }

    @Override
    public CommandTag tag() {
        return CommandTag.REDRIVE;
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(queueUid);
        out.accept(dead ? 1 : 0);
        Rewritten.writeAll(messages, out);
    }

    @Override
    public void forEachOtherQueue(Consumer<String> out) {
        out.accept(target);
    }

    static Command read(String queue, WireReader in, Bodies bodies) {
        long uid = CommandCodec.readUid(in);
        boolean dead = in.getFlag();
        List<Rewritten> messages = Rewritten.readAll(in, bodies);
        String target = Name.checked("queue name", in.getString(Name.MAX_LENGTH, "queue name"));
        return new Redrive(queue, uid, dead, target, messages);
    }

    @Override
    public int bodies() {
        return messages.size();
    }

    @Override
    public MessageBody body(int index) {
        return messages.get(index).content();
    }

    /** It removes as many messages as it adds, and their send times are those of the original sends. */
    @Override
    public boolean needsDiskSpace() {
        return false;
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }

    /** Returns a dead letter in the form in which it is redriven. */
    public static MessageBody withoutHistory(MessageBody body) {
        var headers = new TreeMap<>(body.headers());
        ReservedHeaders.HISTORY.forEach(headers::remove);
        headers.remove(ReservedHeaders.NAME);
        return body.withHeaders(headers);
    }
}
