package io.raftqueue.internal.model.command;

/**
 * Something that a cluster can do once all its members run a certain release. Outside the commands and the state, only
 * this class knows the format levels of releases: other classes ask their backend whether it supports a feature. The
 * state machine's counterpart is {@code Rule}.
 */
public enum Feature {
    /** Each setting can be changed alone. The first release needs both limits together. */
    SINGLE_SETTINGS(CommandCodec.LEVEL_5),

    /** Servers speak the protocol of the Java client. */
    JAVA_CLIENTS(CommandCodec.LEVEL_6),
    /** The state machine validates settings, sends and deletions itself. */
    REPLICATED_VALIDATION(CommandCodec.LEVEL_6),
    /** The members share one wall clock. */
    CLUSTER_WALL_CLOCK(CommandCodec.LEVEL_6),

    /** Takes and leases may have the parts that {@link Command#withoutOptionalParts} removes. */
    OPTIONAL_PARTS(CommandCodec.LEVEL_7),
    /** A change of settings may have options, and settings that outputs show only if they are set. */
    CONFIGURE_OPTIONS(CommandCodec.LEVEL_7),
    /** A send reports whether it was a duplicate. */
    SEND_STATUS(CommandCodec.LEVEL_7),
    /** The commands behind the SQS protocol. */
    SQS(CommandCodec.LEVEL_7),
    /** The entry that marks a restore carries its time. */
    RESTORE_TIME(CommandCodec.LEVEL_7),

    /** A lease may have the options that {@link DeliveryCommand.Lease#supportedAt} removes, such as pipelining. */
    LEASE_OPTIONS(CommandCodec.LEVEL_8),
    /** A message can be settled with the receipt of an earlier delivery. */
    LATE_SETTLEMENTS(CommandCodec.LEVEL_8),
    /** The cluster moves dead letters back in the background. */
    REDRIVES(CommandCodec.LEVEL_8),
    /** A send can say that its time to live is that of a queue, so that it is extended with the queue's. */
    TTL_FROM_QUEUE(CommandCodec.LEVEL_8),
    /** The Amazon trace of a request does not count as content when a retry is compared. */
    AMAZON_REQUEST_TRACE(CommandCodec.LEVEL_8),
    /** A client can ask what became of a request whose response it lost. */
    RESOLVED_REQUESTS(CommandCodec.LEVEL_8),

    TENANTS(CommandCodec.LEVEL_9),
    TOPICS(CommandCodec.LEVEL_9),
    OUTCOMES(CommandCodec.LEVEL_9),
    /** A lease can pass over the untracked messages. */
    TRACKED_LEASES(CommandCodec.LEVEL_9),
    /** A release may have a delay. */
    DELAYED_RELEASES(CommandCodec.LEVEL_9),
    /** The state knows the sizes of large payloads. */
    RECORDED_SIZES(CommandCodec.LEVEL_9),
    /** The W3C trace of an SQS request is not shown as message attributes. */
    HIDDEN_REQUEST_TRACE(CommandCodec.LEVEL_9),

    /** A node holds what a client can take from each queue, and leases for it on arrival. */
    DEMANDS(CommandCodec.LEVEL_10),

    /** A client can ask which topics and queues pass messages to a queue. */
    SOURCES(CommandCodec.LEVEL_10),
    /** A leased message can have progress, and can be cancelled. A client decodes the results that say so. */
    LONG_JOBS(CommandCodec.LEVEL_10),
    /** The leader can free heap by evicting the records that make retries safe, and by merging the buckets of backlogs. */
    RECLAIMING_HEAP(CommandCodec.LEVEL_10),

    /** Every member sends the entries of each tenant of an SQS batch as a command of their own. */
    SQS_BATCHES_BY_TENANT(CommandCodec.LEVEL_10),

    /** A refusal says exactly what is full, and a client decodes the causes of failures. */
    ERROR_CAUSES(CommandCodec.LEVEL_10),

    /** A client decodes an outcome that says that its leased message was cancelled. */
    VISIBLE_CANCELLATIONS(CommandCodec.LEVEL_11),
    /** A member accepts the next chunks of a snapshot while it writes one. */
    TRANSFER_WINDOW(CommandCodec.LEVEL_11),
    /** A member tells the others when it is closing. */
    MEMBER_STATES(CommandCodec.LEVEL_11),
    /** A member reports damage, and supplies the bodies that another one has lost. */
    REPAIR(CommandCodec.LEVEL_11);

    private final int level;

    Feature(int level) {
        this.level = level;
    }

    /** Returns the lowest format level that has this feature. */
    public int level() {
        return level;
    }

    /** Whether a cluster, a server or a command of this format level has this feature. */
    public boolean isIn(int formatLevel) {
        return formatLevel >= level;
    }
}
