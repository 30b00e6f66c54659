package io.raftqueue;

import java.util.List;

/**
 * A batch of messages that were leased together, in queue order.
 *
 * @param <T> the payload type
 */
public interface Deliveries<T> extends Iterable<Delivery<T>>, AutoCloseable {
    /** Returns all deliveries in order, or an empty list if no message arrived in time. */
    List<Delivery<T>> all();

    /**
     * Atomically acknowledges all deliveries that are not yet settled. Safe to retry. If their
     * {@linkplain Delivery#setResult results} exceed 256 KiB together, they are acknowledged in several steps, in order.
     *
     * <p>In a {@linkplain RaftQueue#pipelined pipelined} batch, the messages behind a nacked or released one of their run return to the
     * queue instead, and count as stale.
     *
     * @return the stale deliveries, which were skipped; see {@link StaleDeliveryException}
     */
    List<Delivery<T>> ackAll();

    /**
     * Returns the unsettled messages to the queue for redelivery. Those whose payload was read fail as if by
     * {@link Delivery#nack()}, and the others are released. If no payload was read, all of them fail.
     */
    @Override
    void close();
}
