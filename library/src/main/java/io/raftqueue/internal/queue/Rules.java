package io.raftqueue.internal.queue;

import io.raftqueue.internal.text.ReservedHeaders;

/**
 * The rules that differ between format levels. This is the only class that maps levels to rules: {@link Queues} holds
 * the rules for its level, and other classes consult them rather than the level.
 *
 * <p>To change a rule, add a component for the new behaviour and have {@link #of} enable it from the newest unreleased
 * level. Any additional state is written and read from that level on: see {@link StateSnapshot}.
 *
 * @param groups whether a reserved header assigns a message to a group
 * @param purgesTakenMessages whether messages taken before a purge can no longer be returned
 * @param checksTimes whether sends and settings are rejected if a message would expire before it can be delivered
 * @param usesRuns whether records of removed and taken messages are run-length encoded, which gives capacity for more
 *     than callers can hold at once
 * @param rewritesInPlace whether a body can be rewritten without creating a {@link TrackedMessage}
 * @param sharesBucketBudget whether all queues share one {@link BucketBudget}
 * @param keysStayExpired whether an expired idempotency key stays expired when the window grows
 * @param reportsRefusedPosition whether a rejected batch send identifies the offending message
 * @param fingerprintsTraceHeaders whether a retried send with different trace headers counts as different content
 * @param recordsFailures whether failed deliveries are counted, and dead letters record when they were dead-lettered
 * @param findsQuotedKeys whether a key that is not in use is also looked up in double quotes, among the keys of
 *     earlier levels
 * @param hasPrioritiesAndNames whether messages have priorities and names: a returned message gets them back from its
 *     reserved headers, and may have overtaken older messages
 * @param recordsCreation whether a queue records when it was created
 * @param isolatesQueues whether the queues that have something due share an entry's expirations equally, and queues with
 *     few idempotency keys have a reserve
 * @param purgesInSteps whether a large purge leaves the release of bodies to later entries
 * @param allowsMoreQueues whether the default limit on queues is {@link QueueState#MAX_QUEUES}
 * @param keepsOnlyDeliverable whether a named send keeps a waiting message only if it is certain to be delivered again
 * @param carriesRateCredit whether a change of the rate limit keeps the part of a token that has accrued
 * @param recordsRequeues whether a queue records the entry of its last requeue
 * @param purgesFifoKeys whether the purge of an SQS FIFO queue removes its idempotency keys
 * @param recordsEndings whether a message records that its leases expired, or that its last delivery was released
 * @param saltsMessageIds whether a new queue gets a {@link QueueMetadata#idSalt}
 * @param ignoresRequestTrace whether a retried send may have another {@link ReservedHeaders#REQUEST_TRACE}
 * @param movesGroupsInOrder whether a move that skips a dead letter also skips the rest of its group
 * @param mixesInstantLeases whether a lease that ends in the same step may return messages of different delivery counts
 * @param limits identical at all levels, except for the expirations
 */
record Rules(
        boolean groups,
        boolean purgesTakenMessages,
        boolean checksTimes,
        boolean usesRuns,
        boolean rewritesInPlace,
        boolean sharesBucketBudget,
        boolean keysStayExpired,
        boolean reportsRefusedPosition,
        boolean fingerprintsTraceHeaders,
        boolean recordsFailures,
        boolean findsQuotedKeys,
        boolean hasPrioritiesAndNames,
        boolean recordsCreation,
        boolean isolatesQueues,
        boolean purgesInSteps,
        boolean allowsMoreQueues,
        boolean keepsOnlyDeliverable,
        boolean carriesRateCredit,
        boolean recordsRequeues,
        boolean purgesFifoKeys,
        boolean recordsEndings,
        boolean saltsMessageIds,
        boolean ignoresRequestTrace,
        boolean movesGroupsInOrder,
        boolean mixesInstantLeases,
        Limits limits) {
    /**
     * Bounds on the work per entry and on retained records. Exceeding them must not be observable to callers. A test
     * shrinks them so that random scenarios reach them.
     *
     * @param maxExpirations the maximum number of leases, delays and TTLs that one entry expires across all queues;
     *     later entries handle the rest. A run dropped together counts as one, and so does a step of a purge
     * @param maxKeyEvictions the maximum number of expired keys that one entry evicts, unless a send needs the capacity
     * @param maxSettledEvictions the maximum number of aged records of settled deliveries that one entry evicts
     * @param maxOlderReturnable before level 6, how many dead letters that survived a purge may be taken and still be
     *     returnable
     * @param maxRecentTakes the number of taken messages, or runs, whose metadata is retained. Enough for 64 callers
     *     with maximum-size takes; about 10 MB of heap
     * @param maxRecentSends the capacity of {@link RecentSends}; about 10 MB of heap
     */
    record Limits(
            int maxExpirations,
            int maxKeyEvictions,
            int maxSettledEvictions,
            int maxOlderReturnable,
            int maxRecentTakes,
            int maxRecentSends) {
        static final Limits DEFAULT = new Limits(2_000, 1_000, 1_000, 5_000, 65_536, 250_000);
        static final Limits BEFORE_LEVEL_8 = new Limits(10_000, 1_000, 1_000, 5_000, 65_536, 250_000);
    }

    /** Whether this header counts as content when a retried send is compared with the first. */
    boolean fingerprints(String header) {
        return MessageBody.isTraceHeader(header)
                ? fingerprintsTraceHeaders
                : !(ignoresRequestTrace && header.equals(ReservedHeaders.REQUEST_TRACE));
    }

    static Rules of(int level) {
        boolean level5 = level >= CommandCodec.LEVEL_5;
        boolean level6 = level >= CommandCodec.LEVEL_6;
        boolean level7 = level >= CommandCodec.LEVEL_7;
        boolean level8 = level >= CommandCodec.LEVEL_8;
        return new Rules(
                level5,
                level5,
                level6,
                level6,
                level6,
                level6,
                level6,
                level6,
                !level6,
                level7,
                level7,
                level7,
                level7,
                level8,
                level8,
                level8,
                level8,
                level8,
                level8,
                level8,
                level8,
                level8,
                level8,
                level8,
                level8,
                level8 ? Limits.DEFAULT : Limits.BEFORE_LEVEL_8);
    }
}
