package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.QueueMetadata;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;

/**
 * A behaviour that holds from some format level on. This is the only class that maps levels to rules: other classes ask
 * {@link Rules#has} rather than compare levels.
 *
 * <p>To change a rule, add a constant for the new behaviour, with the newest unreleased level. Any additional state is
 * written and read from that level on: see {@link StateSnapshot}.
 */
enum Rule {
    /** A reserved header assigns a message to a group. */
    GROUPS(CommandCodec.LEVEL_5),
    /** Messages taken before a purge can no longer be returned. */
    PURGES_TAKEN_MESSAGES(CommandCodec.LEVEL_5),
    /** Sends and settings are rejected if a message would expire before it can be delivered. */
    CHECKS_TIMES(CommandCodec.LEVEL_6),
    /** Records of removed and taken messages are run-length encoded, which gives capacity for more than callers can hold at once. */
    USES_RUNS(CommandCodec.LEVEL_6),
    /** A body can be rewritten without creating a {@link TrackedMessage}. */
    REWRITES_IN_PLACE(CommandCodec.LEVEL_6),
    /** All queues share one {@link BucketBudget}. */
    SHARES_BUCKET_BUDGET(CommandCodec.LEVEL_6),
    /** An expired idempotency key stays expired when the window grows. */
    KEYS_STAY_EXPIRED(CommandCodec.LEVEL_6),
    /** A rejected batch send identifies the offending message. */
    REPORTS_REFUSED_POSITION(CommandCodec.LEVEL_6),
    /** A retried send may have other trace headers. */
    IGNORES_TRACE_HEADERS(CommandCodec.LEVEL_6),
    /** Failed deliveries are counted, and dead letters record when they were dead-lettered. */
    RECORDS_FAILURES(CommandCodec.LEVEL_7),
    /** A key that is not in use is also looked up in double quotes, among the keys of earlier levels. */
    FINDS_QUOTED_KEYS(CommandCodec.LEVEL_7),
    /**
     * Messages have priorities and names: a returned message gets them back from its reserved headers, and may have
     * overtaken older messages.
     */
    HAS_PRIORITIES_AND_NAMES(CommandCodec.LEVEL_7),
    /** A queue records when it was created. */
    RECORDS_CREATION(CommandCodec.LEVEL_7),
    /**
     * The queues that have something due share an entry's expirations equally, and queues with few idempotency keys
     * have a reserve.
     */
    ISOLATES_QUEUES(CommandCodec.LEVEL_8),
    /** A large purge leaves the release of bodies to later entries. */
    PURGES_IN_STEPS(CommandCodec.LEVEL_8),
    /** The default limit on queues is {@link ReplicatedQueueStats#MAX_QUEUES}. */
    ALLOWS_MORE_QUEUES(CommandCodec.LEVEL_8),
    /** A named send keeps a waiting message only if it is certain to be delivered again. */
    KEEPS_ONLY_DELIVERABLE(CommandCodec.LEVEL_8),
    /** A change of the rate limit keeps the part of a token that has accrued. */
    CARRIES_RATE_CREDIT(CommandCodec.LEVEL_8),
    /** A queue records the entry of its last requeue. */
    RECORDS_REQUEUES(CommandCodec.LEVEL_8),
    /** The purge of an SQS FIFO queue removes its idempotency keys. */
    PURGES_FIFO_KEYS(CommandCodec.LEVEL_8),
    /** A message records that its leases expired, or that its last delivery was released. */
    RECORDS_ENDINGS(CommandCodec.LEVEL_8),
    /** A new queue gets a {@link QueueMetadata#idSalt}. */
    SALTS_MESSAGE_IDS(CommandCodec.LEVEL_8),
    /** A retried send may have another {@link ReservedHeaders#REQUEST_TRACE}. */
    IGNORES_REQUEST_TRACE(CommandCodec.LEVEL_8),
    /** A move that skips a dead letter also skips the rest of its group. */
    MOVES_GROUPS_IN_ORDER(CommandCodec.LEVEL_8),
    /** A lease that ends in the same step may return messages of different delivery counts. */
    MIXES_INSTANT_LEASES(CommandCodec.LEVEL_8),
    /**
     * A backlog keeps the sizes of its large messages, a message that leaves it keeps an upper bound on its size, and the
     * bytes of metadata are recorded for the cleaner.
     */
    RECORDS_SIZES(CommandCodec.LEVEL_9),
    /**
     * A redrive appends a dead letter if it has appended earlier ones of its group, and leaves those that die after its
     * start.
     */
    REDRIVES_GROUPS_IN_ORDER(CommandCodec.LEVEL_9),
    /** A retried send may gain or lose {@link ReservedHeaders#TRACE_OF_REQUEST}. */
    IGNORES_TRACE_OF_REQUEST(CommandCodec.LEVEL_9),
    /** A reserved header assigns a message to one of the queue's {@link Tenants}. */
    TENANTS(CommandCodec.LEVEL_9),
    /** A release may have a delay. */
    DELAYS_RELEASES(CommandCodec.LEVEL_9),

    /** A queue records whether it has ever leased a message. */
    RECORDS_FIRST_LEASE(CommandCodec.LEVEL_9),
    /** The state accepts as many idempotency keys as a snapshot can hold. Each node admits only those that fit its heap. */
    KEYS_FOLLOW_HEAP(CommandCodec.LEVEL_9),
    /** Every send that a tenant's limit refuses names the tenant, and a refused ack identifies the offending send. */
    NAMES_WHAT_IS_FULL(CommandCodec.LEVEL_10),
    /** The idempotency keys of a queue are counted by tenant: see {@link TenantKeys}. */
    COUNTS_KEYS_OF_TENANTS(CommandCodec.LEVEL_10),
    /** A tenant's leases delay its turn, instead of putting it behind every tenant with fewer. */
    WEIGHS_LEASES(CommandCodec.LEVEL_10),
    /** A named send to a topic also concerns the message that the topic still holds, and reports what its subscribers did. */
    NAMES_THROUGH_TOPICS(CommandCodec.LEVEL_10),
    /** The outcome of a message can be found by its key after the deduplication window. */
    KEEPS_OUTCOME_KEYS(CommandCodec.LEVEL_10),
    /** The takes of one request of a client are limited together: see {@link RequestTakes}. */
    LIMITS_TAKES_OF_REQUEST(CommandCodec.LEVEL_10),
    /** A tenant goes ahead of one with fewer leases only for its second lease, and only while no tenant holds two. */
    OVERTAKES_ONE_AT_A_TIME(CommandCodec.LEVEL_11),
    /** Only the sessions of the last {@link Session#MAX_CLOSED} removed members are kept. */
    LIMITS_CLOSED_SESSIONS(CommandCodec.LEVEL_11);

    /** The lowest level at which the rule holds. */
    final int level;

    Rule(int level) {
        this.level = level;
    }
}
