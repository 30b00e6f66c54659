package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import java.util.EnumSet;
import java.util.Set;

/**
 * The rules and limits of one format level. {@link Queues} holds those of its level.
 *
 * @param enabled must not be modified
 * @param limits identical at all levels, except for the expirations
 */
record Rules(Set<Rule> enabled, Limits limits) implements MessageBody.ContentHeaders {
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

    static Rules of(int level) {
        Set<Rule> enabled = EnumSet.allOf(Rule.class);
        enabled.removeIf(rule -> rule.level > level);
        return new Rules(enabled, level >= CommandCodec.LEVEL_8 ? Limits.DEFAULT : Limits.BEFORE_LEVEL_8);
    }

    boolean has(Rule rule) {
        return enabled.contains(rule);
    }

    /** Returns what the state records as the {@linkplain BodyQueue#metadataBytes metadata bytes} of this body. */
    int metadataBytes(MessageBody body) {
        return has(Rule.RECORDS_SIZES) ? BodyQueue.metadataBytes(body) : 0;
    }

    @Override
    public boolean fingerprints(String header) {
        return switch (header) {
            case ReservedHeaders.REQUEST_TRACE -> !has(Rule.IGNORES_REQUEST_TRACE);
            case ReservedHeaders.TRACE_OF_REQUEST -> !has(Rule.IGNORES_TRACE_OF_REQUEST);
            default -> !(MessageBody.isTraceHeader(header) && has(Rule.IGNORES_TRACE_HEADERS));
        };
    }
}
