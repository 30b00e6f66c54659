package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.Subscriber;
import io.raftqueue.internal.model.command.SubscriberStats;
import io.raftqueue.internal.model.command.TopicStats;
import java.util.Collection;
import java.util.Set;
import java.util.TreeMap;

/** The subscriptions of a queue that has any. {@link TopicStats} describes the counts, and has the snapshot format. */
final class Topic {
    static final class Subscription {
        Subscriber subscriber;
        long forwarded;
        long dropped;
        long refused;
        int missingBytes;

        private Subscription(Subscriber subscriber) {
            this.subscriber = subscriber;
        }
    }

    private final TreeMap<String, Subscription> byQueue = new TreeMap<>();
    private long heapBytes;

    long published;
    long unmatched;

    static Topic of(TopicStats stats) {
        var topic = new Topic();
        topic.published = stats.published();
        topic.unmatched = stats.unmatched();
        for (SubscriberStats stored : stats.subscribers()) {
            Subscription subscription = topic.put(stored.subscriber());
            subscription.forwarded = stored.forwarded();
            subscription.dropped = stored.dropped();
            subscription.refused = stored.refused();
            subscription.missingBytes = stored.missingBytes();
        }
        return topic;
    }

    /** Adds a subscription, or changes one and keeps its counts. */
    Subscription put(Subscriber subscriber) {
        Subscription subscription = byQueue.get(subscriber.queue());
        heapBytes += subscriber.heapBytes() - (subscription == null ? 0 : subscription.subscriber.heapBytes());
        if (subscription == null) {
            subscription = new Subscription(subscriber);
            byQueue.put(subscriber.queue(), subscription);
        }
        subscription.subscriber = subscriber;
        return subscription;
    }

    /** Returns whether the queue was a subscriber. */
    boolean remove(String queue) {
        Subscription removed = byQueue.remove(queue);
        heapBytes -= removed == null ? 0 : removed.subscriber.heapBytes();
        return removed != null;
    }

    /** Returns the names of the subscribers, in order. */
    Set<String> queues() {
        return byQueue.keySet();
    }

    /** In the order of {@link #queues}. */
    Collection<Subscription> subscriptions() {
        return byQueue.values();
    }

    /** Returns how many subscribers have stored an average message that any of them got, rounded down. */
    long copiesPerMessage() {
        long forwarded =
                byQueue.values().stream().mapToLong(each -> each.forwarded).sum();
        return forwarded / Math.max(1, published - unmatched);
    }

    long heapBytes() {
        return heapBytes;
    }

    TopicStats stats() {
        return new TopicStats(
                published,
                unmatched,
                byQueue.values().stream()
                        .map(each -> new SubscriberStats(
                                each.subscriber, each.forwarded, each.dropped, each.refused, each.missingBytes))
                        .toList());
    }
}
