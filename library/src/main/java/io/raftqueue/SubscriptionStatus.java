package io.raftqueue;

/**
 * One subscription of a topic at one moment. Immutable: {@link RaftQueue#subscriptions} returns the current ones. The
 * counts are those since the queue subscribed.
 *
 * @since 0.5.0
 */
public interface SubscriptionStatus {
    /** Returns the subscriber's queue and what it has subscribed to. */
    Subscription subscription();

    /** Returns the number of ready, leased and delayed messages in the subscriber's queue, from whatever source. */
    long backlog();

    /** Returns the number of messages that the topic has forwarded to it. */
    long forwarded();

    /** Returns the number of messages that it has missed because of {@link Subscription#dropWhenFull(boolean)}. */
    long dropped();

    /** Returns the number of messages that its settings have refused, and that therefore no subscriber got. */
    long refused();

    /** Returns whether it refuses sends now: it is full, or has used up its share of the heap of the node that answered. */
    boolean isBlocking();

    /** Returns whether it misses sends now, because it is full. */
    boolean isDropping();
}
