package io.raftqueue.spring.internal.declaration;

import io.raftqueue.Subscription;
import io.raftqueue.spring.QueueListener;

/**
 * The subscription that a {@link QueueListener} declares.
 *
 * @param listener the class and the method
 */
public record ListenerSubscription(String listener, String topic, Subscription subscription) {
    /** Returns what identifies it in the cluster: the queue and the topic. */
    public String name() {
        return "queue " + subscription.queue() + " to topic " + topic;
    }

    @Override
    public String toString() {
        return "the subscription of " + name() + " by " + listener;
    }
}
