package io.raftqueue;

import io.raftqueue.internal.base.text.FilterText;
import io.raftqueue.internal.base.text.HeaderFilter;
import io.raftqueue.internal.base.text.HeaderFilter.Match;
import io.raftqueue.internal.base.text.HeaderFilter.Term;
import io.raftqueue.internal.base.text.Name;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says which sends a topic forwards to a queue: see {@link RaftQueue#addSubscription}. Immutable: each method returns a
 * changed copy.
 *
 * <pre>{@code
 * orders.addSubscription(Subscription.of("billing").where("type", "paid", "refunded"));
 * }</pre>
 *
 * <p>A message matches if every header that the filter names meets one of the conditions for that header. Names and values
 * are case-sensitive. A filter has up to 100 values, with 8,192 characters in them and their header names. The methods
 * throw {@link IllegalArgumentException} beyond that, and for an empty name or value.
 *
 * <p>The topic checks the idempotency key, and issues the id that a send returns. Each copy has an id of its own
 * queue, and its retries and redrives reach no other subscriber.
 *
 * <p>A name replaces or keeps a message in each subscriber, and cancelling it on the topic cancels it in all
 * subscribers, whatever their filters and whoever sent it. So prefix the names if a queue also gets messages from
 * elsewhere. A name also replaces a message that the topic still holds, if a subscriber gets the new one. A send is
 * reported as kept if the subscribers kept their messages and none stored it.
 *
 * @since 0.5.0
 */
public final class Subscription {
    private final String queue;
    private final HeaderFilter filter;
    private final boolean dropWhenFull;

    private Subscription(String queue, HeaderFilter filter, boolean dropWhenFull) {
        this.queue = queue;
        this.filter = filter;
        this.dropWhenFull = dropWhenFull;
    }

    /**
     * Returns a subscription by which this queue gets every message.
     *
     * @throws IllegalArgumentException if the name is invalid
     */
    public static Subscription of(String queue) {
        return new Subscription(Name.checked("queue name", queue), HeaderFilter.ALL, false);
    }

    /** Adds the condition that the header has one of these values. */
    public Subscription where(String header, String value, String... others) {
        return with(Stream.concat(Stream.of(value), Stream.of(others))
                .map(each -> new Term(header, Match.EQUALS, each))
                .toList());
    }

    /** Adds the condition that the header starts with this prefix. An empty one requires only that the header exists. */
    public Subscription wherePrefix(String header, String prefix) {
        return with(List.of(new Term(header, Match.PREFIX, prefix)));
    }

    /** Adds the condition that the message does not have this header. */
    public Subscription whereAbsent(String header) {
        return with(List.of(new Term(header, Match.ABSENT, "")));
    }

    /**
     * Adds conditions from a configuration: {@code type=paid,refunded}, {@code region=eu-*} for a prefix, or {@code !test}
     * for a missing header. Put a backslash before a literal {@code \ = , * !}.
     *
     * @throws IllegalArgumentException if a condition is malformed
     */
    public Subscription filter(List<String> conditions) {
        return with(conditions.stream()
                .flatMap(condition -> FilterText.parse(condition).stream())
                .toList());
    }

    private Subscription with(List<Term> terms) {
        return new Subscription(queue, filter.with(terms), dropWhenFull);
    }

    /**
     * Sets whether the queue misses the sends that do not fit within its limits. By default it refuses them, and then no
     * subscriber gets them.
     *
     * <p>The queue misses a batch as a whole, or only a tenant's part if that exceeds {@code tenantMaxMessages}. It
     * still refuses a message that exceeds its {@code maxMessageBytes}, would expire before its delay ends, or would
     * take heap while the queue has used up its share.
     */
    public Subscription dropWhenFull(boolean drop) {
        return new Subscription(queue, filter, drop);
    }

    /** Returns the name of the queue that gets the messages. */
    public String queue() {
        return queue;
    }

    /** Returns the conditions in the form of {@link #filter(List)}, sorted by header; empty if every message matches. */
    public List<String> filter() {
        return FilterText.format(filter);
    }

    /** Returns whether the queue misses the sends that do not fit, instead of refusing them. */
    public boolean dropWhenFull() {
        return dropWhenFull;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Subscription that
                && queue.equals(that.queue)
                && filter.equals(that.filter)
                && dropWhenFull == that.dropWhenFull;
    }

    @Override
    public int hashCode() {
        return Objects.hash(queue, filter, dropWhenFull);
    }

    @Override
    public String toString() {
        return queue + (filter.terms().isEmpty() ? "" : " " + filter()) + (dropWhenFull ? ", dropWhenFull" : "");
    }
}
