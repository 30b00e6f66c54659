package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;

/**
 * One subscription of a topic, with its counts of messages since it was added.
 *
 * @param forwarded the messages that the subscriber got
 * @param dropped those that it missed because it was full
 * @param refused those of the sends that it refused, for any reason
 * @param missingBytes the size of the last message for which it had no capacity; 0 if it has got one since
 */
public record SubscriberStats(Subscriber subscriber, long forwarded, long dropped, long refused, int missingBytes) {
    public String queue() {
        return subscriber.queue();
    }

    /** Whether the subscriber's queue has no capacity for the next message, as far as its size can be guessed. */
    public boolean isFull(ReplicatedQueueStats queue) {
        return queue.isFull() || (queue.maxBytes() > 0 && missingBytes > queue.maxBytes() - queue.bytes());
    }

    void write(WireWriter out) {
        subscriber.write(out);
        out.putVarint(forwarded).putVarint(dropped).putVarint(refused).putVarint(missingBytes);
    }

    static SubscriberStats read(WireReader in) {
        return new SubscriberStats(
                Subscriber.read(in),
                in.getNumber("forwarded"),
                in.getNumber("dropped"),
                in.getNumber("refused"),
                in.getSmallNumber("size of a message"));
    }
}
