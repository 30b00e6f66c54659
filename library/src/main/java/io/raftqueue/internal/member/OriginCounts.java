package io.raftqueue.internal.member;

import io.raftqueue.internal.command.ReplicatedQueueStats;
import java.util.Map;

/**
 * The result of a scan that counted the messages of a dead-letter queue by the queue that they came from.
 *
 * @param sent how many messages the dead-letter queue had ever accepted when the scan began
 * @param departedBefore {@link #departed} of each known source when the scan began, by its uid, because a recreated queue
 *     starts at 0
 */
record OriginCounts(long sent, Map<String, Long> bySource, Map<Long, Long> departedBefore) {
    /** Stands for a queue that has not been scanned. */
    static final OriginCounts NONE = new OriginCounts(0, Map.of(), Map.of());

    /** Returns how many dead letters have ever left a queue, by a move or otherwise. */
    static long departed(ReplicatedQueueStats source) {
        return source.deliveries().deadLettered() - source.deliveries().dead();
    }

    /**
     * Returns how many dead letters of the source wait in its dead-letter queue. If that has other messages too, the
     * result may include some that are leased, or were removed after the scan. Of later arrivals, it includes only those
     * that the source moved there.
     */
    long estimate(ReplicatedQueueStats source, ReplicatedQueueStats holder) {
        long departedSince = departed(source) - departedBefore.getOrDefault(source.uid(), 0L);
        long arrivedSince = Math.max(0, Math.min(departedSince, holder.sent() - sent));
        return Math.min(
                holder.depth() + holder.deliveries().delayed(),
                bySource.getOrDefault(source.name(), 0L) + arrivedSince);
    }
}
