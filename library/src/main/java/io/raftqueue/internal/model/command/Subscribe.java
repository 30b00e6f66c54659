package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.model.command.CommandCodec.Bodies;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Adds subscriptions to a topic or changes them, all or none, and creates the queues that do not exist. The result is
 * {@link Result.Configured}.
 *
 * @param queue the topic
 * @param converts whether a queue may become a topic although messages were received from it
 * @param epochMillis see {@link QueueMetadata#createdAtMillis}
 */
public record Subscribe(String queue, List<Subscriber> subscribers, boolean converts, long epochMillis)
        implements Command {
    public Subscribe {
        subscribers = List.copyOf(subscribers);
        if (subscribers.isEmpty() || subscribers.size() > Subscriber.MAX_SUBSCRIBERS) {
            throw new IllegalArgumentException("topic " + queue + " needs 1 to " + Subscriber.MAX_SUBSCRIBERS
                    + " subscriptions, not " + subscribers.size());
        }
        Set<String> names = new TreeSet<>();
        for (Subscriber subscriber : subscribers) {
            if (subscriber.queue().equals(queue)) {
                throw new IllegalArgumentException(
                        "queue " + queue + " cannot subscribe to itself, which would be a cycle: name another queue");
            } else if (!names.add(subscriber.queue())) {
                throw new IllegalArgumentException("queue " + subscriber.queue() + " subscribes to topic " + queue
                        + " twice: give it one subscription, whose filter may have several values");
            }
        }
    }

    static Subscribe read(String queue, WireReader in, Bodies bodies) {
        boolean converts = in.getFlag();
        long epochMillis = in.getNumber("time of a subscription");
        int count = in.getCount(1, Subscriber.MAX_SUBSCRIBERS, 4, "number of subscriptions");
        return new Subscribe(queue, Subscriber.readAll(in, count), converts, epochMillis);
    }

    @Override
    public CommandTag tag() {
        return CommandTag.SUBSCRIBE;
    }

    @Override
    public void writeNumbers(LongConsumer out) {
        out.accept(converts ? 1 : 0);
        out.accept(epochMillis);
        out.accept(subscribers.size());
        subscribers.forEach(subscriber -> subscriber.writeNumbers(out));
    }

    @Override
    public void forEachOtherQueue(Consumer<String> out) {
        subscribers.forEach(subscriber -> out.accept(subscriber.queue()));
    }

    @Override
    public void writeTexts(Consumer<String> out) {
        subscribers.forEach(subscriber -> subscriber.writeTexts(out));
    }

    @Override
    public <C> Result accept(CommandVisitor<C> visitor, C context) {
        return visitor.visit(this, context);
    }
}
