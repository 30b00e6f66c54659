package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * The subscriptions of a queue, and its counts of messages since it got the first of them.
 *
 * @param published the messages that it accepted and did not store, without duplicates
 * @param unmatched those of them that matched no filter
 * @param subscribers sorted by queue; empty unless the queue is a topic
 * @param isTopic whether the queue has subscriptions, even if they are {@link #unlisted}
 * @param groupsSkipDelay whether an unlisted subscriber has a delay that does not apply to groups
 */
public record TopicStats(
        long published, long unmatched, List<SubscriberStats> subscribers, boolean isTopic, boolean groupsSkipDelay) {
    /** Of a queue that is no topic. */
    public static final TopicStats NONE = new TopicStats(0, 0, List.of());

    /** Of a topic as a client sees it. The subscriptions are too large to be part of every response. */
    public static TopicStats unlisted(boolean groupsSkipDelay) {
        return new TopicStats(0, 0, List.of(), true, groupsSkipDelay);
    }

    public TopicStats(long published, long unmatched, List<SubscriberStats> subscribers) {
        this(published, unmatched, subscribers, !subscribers.isEmpty(), false);
    }

    public TopicStats {
        subscribers = List.copyOf(subscribers);
    }

    /** Returns the names of the subscribers. */
    public List<String> queues() {
        return subscribers.stream().map(SubscriberStats::queue).toList();
    }

    /** Whether both have subscriptions of the same queues. */
    public boolean hasSubscribersOf(TopicStats other) {
        boolean same = subscribers.size() == other.subscribers.size();
        for (int i = 0; same && i < subscribers.size(); i++) {
            same = subscribers.get(i).queue().equals(other.subscribers.get(i).queue());
        }
        return same;
    }

    /** Writes the number of subscribers and, if there are any, each of them and then the two counts. */
    public void write(WireWriter out) {
        out.putVarint(subscribers.size());
        subscribers.forEach(subscriber -> subscriber.write(out));
        if (!subscribers.isEmpty()) {
            out.putVarint(published).putVarint(unmatched);
        }
    }

    public static TopicStats read(WireReader in) {
        List<SubscriberStats> subscribers = new ArrayList<>();
        String previous = "";
        for (int left = in.getCount(0, Subscriber.MAX_SUBSCRIBERS, 8, "number of subscriptions"); left > 0; left--) {
            SubscriberStats subscriber = SubscriberStats.read(in);
            if (subscriber.queue().compareTo(previous) <= 0) {
                throw in.malformed("subscriber " + subscriber.queue() + " out of order");
            }
            subscribers.add(subscriber);
            previous = subscriber.queue();
        }
        return subscribers.isEmpty()
                ? NONE
                : new TopicStats(in.getNumber("published"), in.getNumber("unmatched"), subscribers);
    }
}
