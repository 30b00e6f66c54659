package io.raftqueue.spring;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The {@code raftqueue.*} properties. An unknown property fails the startup, so that a misspelled limit is noticed.
 * These records gain no components, so they lack the properties that were added after 0.3.0.
 *
 * @param servers HTTP addresses of the cluster's nodes. Makes the application a client.
 * @param token Bearer token of a client.
 * @param tokenFile File with the bearer token of a client. It is read again when it changes.
 * @param directory Data directory. Makes the application an embedded node.
 * @param id Unique name of the embedded node. Required with members.
 * @param members All nodes as id=host:port, the same on every instance. Without members, the node runs alone.
 * @param bindAddress Host and port that the embedded node listens on, if they differ from its entry in members.
 * @param temporary Whether to run a node with a temporary directory, for tests. Overrides servers and directory.
 * @param sslBundle Name of the SSL bundle for connections to the servers, or between the members.
 * @param timeout How long a call waits for the cluster.
 * @param maxMessageSize Maximum size of a payload.
 * @param drain How long running listeners may take to finish at shutdown, all together.
 * @param readiness Whether the application refuses traffic while the cluster cannot serve it. Defaults to true for a
 *     node, and false for a client.
 * @param queues Settings by queue name, applied at startup. Settings that are not listed keep their values.
 * @since 0.3.0
 */
@ConfigurationProperties(prefix = "raftqueue", ignoreUnknownFields = false)
public record RaftQueueProperties(
        @DefaultValue List<String> servers,
        @Nullable String token,
        @Nullable Path tokenFile,
        @Nullable Path directory,
        @Nullable String id,
        @DefaultValue List<String> members,
        @Nullable String bindAddress,
        @DefaultValue("false") boolean temporary,
        @Nullable String sslBundle,
        @DefaultValue("10s") Duration timeout,
        @DefaultValue("1MB") DataSize maxMessageSize,
        @DefaultValue("20s") Duration drain,
        @Nullable Boolean readiness,
        @DefaultValue Listener listener,
        @DefaultValue OutboxProperties outbox,
        @DefaultValue Map<String, Queue> queues) {

    /** Omits the token. */
    @Override
    public String toString() {
        return "RaftQueueProperties[servers=" + servers + ", id=" + id + ", directory=" + directory + "]";
    }

    /**
     * The {@code raftqueue.listener.*} properties.
     *
     * @param enabled Whether this instance runs its listeners.
     */
    public record Listener(@DefaultValue("true") boolean enabled) {}

    /**
     * The {@code raftqueue.outbox.*} properties.
     *
     * @param enabled Whether to provide sendOnCommit if there is a DataSource.
     * @param table Name of the outbox table, optionally with its schema.
     * @param createTable Whether to create the table if it is missing.
     * @param pollInterval How often the relay looks for rows that were left behind. It sends the rows of its own
     *     instance immediately.
     * @param batchSize How many rows the relay claims at a time, 1 to 1000.
     */
    public record OutboxProperties(
            @DefaultValue("true") boolean enabled,
            @DefaultValue("raftqueue_outbox") String table,
            @DefaultValue("true") boolean createTable,
            @DefaultValue("1s") Duration pollInterval,
            @DefaultValue("100") int batchSize) {}

    /**
     * The {@code raftqueue.queues.NAME.*} properties of 0.3.0; see {@link io.raftqueue.QueueSettings}. Every later
     * setting is a property too, but not a component of this record.
     *
     * @param maxMessages Maximum number of messages, or 0 for no limit.
     * @param maxBytes Maximum total size of the payloads, or 0 for no limit.
     * @param maxDeliveries Number of failed deliveries after which a message is dead-lettered, or 0 for no limit.
     * @param lease Visibility timeout.
     * @param retryDelay Backoff after the first failure. It doubles with each further failure.
     * @param maxRetryDelay Upper limit of the backoff.
     * @param delay Delivery delay of new messages.
     * @param timeToLive Time to live of new messages, or 0 for no expiry.
     * @param keepExpired Whether expired messages are dead-lettered instead of dropped.
     * @param deduplicationWindow How long idempotency keys are remembered.
     * @param paused Whether deliveries are suspended.
     * @param rateLimit Maximum rate of deliveries over all instances, such as 10/s, or empty for no limit.
     * @param maxLeased Maximum number of messages that are handled at once over all instances, or 0 for no limit.
     * @param deadLetterQueue Queue to which dead letters are moved, or empty for none. It is created if necessary.
     * @param maxMessageBytes Maximum size of a payload in this queue, or 0 for no limit of its own.
     */
    public record Queue(
            @Nullable Long maxMessages,
            @Nullable DataSize maxBytes,
            @Nullable Integer maxDeliveries,
            @Nullable Duration lease,
            @Nullable Duration retryDelay,
            @Nullable Duration maxRetryDelay,
            @Nullable Duration delay,
            @Nullable Duration timeToLive,
            @Nullable Boolean keepExpired,
            @Nullable Duration deduplicationWindow,
            @Nullable Boolean paused,
            @Nullable String rateLimit,
            @Nullable Integer maxLeased,
            @Nullable String deadLetterQueue,
            @Nullable DataSize maxMessageBytes) {}
}
