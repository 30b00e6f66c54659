package io.raftqueue.spring;

import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedPayload;

/**
 * Stores the messages of {@link QueueTemplate#sendOnCommit} in the application's database, and relays them after the
 * commit. The starter provides one for PostgreSQL, MySQL, MariaDB and H2. Define a bean of this type to support
 * another database.
 *
 * @since 0.3.0
 */
@FunctionalInterface
public interface Outbox {
    /**
     * Stores a message in the current transaction.
     *
     * @param options the options to send it with, including an idempotency key and all headers
     * @throws org.springframework.transaction.IllegalTransactionStateException if the message would not be part of a
     *     transaction
     */
    void add(String queue, EncodedPayload payload, SendOptions options);
}
