package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
import java.util.function.Consumer;

/**
 * Removes a subscription. The subscriber keeps its messages. The result is {@link Result.Deleted}.
 *
 * @param queue the topic
 */
public record Unsubscribe(String queue, String subscriber) implements Command {
    public Unsubscribe {
        Name.checked("queue name", subscriber);
    }

    static Unsubscribe read(String queue, WireReader in, Bodies bodies) {
        return new Unsubscribe(queue, in.getString(Name.MAX_LENGTH, "queue name"));
    }

    @Override
    public CommandTag tag() {
        return CommandTag.UNSUBSCRIBE;
    }

    @Override
    public void forEachOtherQueue(Consumer<String> out) {
        out.accept(subscriber);
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
