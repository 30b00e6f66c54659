package io.raftqueue.internal.model.deadletter;

import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The ready, delayed and leased messages of a dead-letter queue by the queue that they came from, as far as a scan has read
 * them.
 *
 * @param holder the stats of the dead-letter queue when the scan began. It ends at their next id
 * @param departedBefore {@link #departed} of each known source when the scan began, by its uid, because a recreated queue
 *     starts at 0
 * @param nextId where the scan continues
 * @param seen how many messages it has read, with or without an origin
 */
record OriginCounts(
        ReplicatedQueueStats holder,
        Map<Long, Long> departedBefore,
        long nextId,
        long seen,
        Map<String, Long> bySource) {
    /** Returns how many dead letters have ever left a queue, by a move or otherwise. */
    static long departed(ReplicatedQueueStats source) {
        return source.deliveries().deadLettered() - source.deliveries().dead();
    }

    /** Begins a scan, which continues the previous one if the queue has only grown since. */
    static OriginCounts begin(@Nullable OriginCounts previous, ReplicatedQueueStats holder, Map<Long, Long> departed) {
        return previous != null && previous.isPrefixOf(holder)
                ? new OriginCounts(holder, departed, previous.nextId, previous.seen, previous.bySource)
                : new OriginCounts(holder, departed, 0, 0, Map.of());
    }

    boolean isComplete() {
        return nextId >= holder.nextId();
    }

    private boolean isPrefixOf(ReplicatedQueueStats now) {
        long arrived = now.nextId() - holder.nextId();
        return now.uid() == holder.uid()
                && (!isComplete() || seen == holder.liveMessages())
                && arrived >= 0
                && arrived == now.liveMessages() - holder.liveMessages()
                // A message that was requeued or put back could hide the removal of another message.
                && now.deliveries().deadLettered() == holder.deliveries().deadLettered()
                && now.deliveries().dead() == holder.deliveries().dead()
                && now.putBack() == holder.putBack();
    }

    /**
     * Returns how many dead letters of the source wait in its dead-letter queue. If that has other messages too, the
     * result may include some that are leased, or were removed after the scan. Of later arrivals, it includes only those
     * that the source moved there.
     *
     * @param counts null if the dead-letter queue has not been scanned
     */
    static long estimate(@Nullable OriginCounts counts, ReplicatedQueueStats source, ReplicatedQueueStats now) {
        long waiting = now.depth() + now.deliveries().delayed();
        if (counts == null || counts.holder.uid() != now.uid()) {
            return Math.min(waiting, Math.max(0, departed(source)));
        }
        long departedSince = departed(source) - counts.departedBefore.getOrDefault(source.uid(), 0L);
        long arrivedSince = Math.max(0, Math.min(departedSince, now.sent() - counts.holder.sent()));
        return Math.min(waiting, counts.bySource.getOrDefault(source.name(), 0L) + arrivedSince);
    }
}
