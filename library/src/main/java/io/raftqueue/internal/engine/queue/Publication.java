package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.engine.queue.Topic.Subscription;
import io.raftqueue.internal.model.command.MessageBody;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** The messages of one {@link AtomicSend} to one topic: which subscriber gets which, and what the topic counts. */
final class Publication {
    /** The messages that one subscription selects. */
    static final class Route {
        private final Subscription subscription;

        /** Their positions in the command. */
        final BitSet positions = new BitSet();

        /** Those of them that the subscriber misses. */
        final BitSet missed = new BitSet();

        private int firstSize;
        private boolean dropped;

        private Route(Subscription subscription) {
            this.subscription = subscription;
        }

        String queue() {
            return subscription.subscriber.queue();
        }

        boolean mayDrop() {
            return subscription.subscriber.dropWhenFull();
        }

        /** Skips the subscriber for the whole command, because its queue is full. */
        void dropAll() {
            dropped = true;
            drop(positions);
        }

        /** Skips the subscriber for those of these positions that it selects. */
        void drop(BitSet unwanted) {
            missed.or(unwanted);
            missed.and(positions);
        }

        boolean isDropped() {
            return dropped;
        }

        boolean delivers(int position) {
            return positions.get(position) && !missed.get(position);
        }

        /** Counts that the subscriber has refused the command. */
        void onRefused(boolean full) {
            subscription.refused += positions.cardinality();
            subscription.missingBytes = full ? firstSize : subscription.missingBytes;
        }
    }

    private final Topic topic;
    final List<Route> routes = new ArrayList<>();
    private int messages;
    private int unmatched;

    Publication(Topic topic) {
        this.topic = topic;
        topic.subscriptions().forEach(subscription -> routes.add(new Route(subscription)));
    }

    /** Adds a message that is no duplicate to the routes whose filter it matches. */
    void add(int position, MessageBody message) {
        boolean matched = false;
        for (Route route : routes) {
            if (route.subscription.subscriber.filter().matches(message.headers())) {
                route.firstSize = route.positions.isEmpty() ? message.size() : route.firstSize;
                route.positions.set(position);
                matched = true;
            }
        }
        messages++;
        unmatched += matched ? 0 : 1;
    }

    /** Counts the messages, once they are stored. */
    void onStored() {
        topic.published += messages;
        topic.unmatched += unmatched;
        for (Route route : routes) {
            int forwarded = route.positions.cardinality() - route.missed.cardinality();
            route.subscription.forwarded += forwarded;
            route.subscription.dropped += route.missed.cardinality();
            if (route.dropped) {
                route.subscription.missingBytes = route.firstSize;
            } else if (forwarded > 0) {
                route.subscription.missingBytes = 0;
            }
        }
    }
}
