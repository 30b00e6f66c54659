package io.raftqueue.internal.node;

import io.raftqueue.RaftQueue;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.command.ReplicatedQueueStats;
import io.raftqueue.internal.spi.MovedDeadLetters;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Counts exactly how many dead letters of a queue wait in its dead-letter queue. Only their bodies name their source, so it
 * keeps each count, and continues from there while that queue only grows. Thread-safe.
 */
final class MovedCounts {
    private final ReplicatedNode node;
    private final Map<MovedDeadLetters, Count> counts = new ConcurrentHashMap<>();

    /** @param holder the stats of the dead-letter queue when it had this many */
    private record Count(ReplicatedQueueStats holder, long deadLetters) {}

    MovedCounts(ReplicatedNode node) {
        this.node = node;
    }

    /** Blocks. */
    long count(MovedDeadLetters moved, Duration timeout) {
        RaftQueue<EncodedMessage> queue =
                node.queue(moved.holder(), PayloadCodec.raw()).withTimeout(timeout);
        var unused = queue.size(); // a read barrier
        ReplicatedQueueStats now = node.backend.queueStats(moved.holder());
        if (now == null || waiting(now) == 0) {
            counts.remove(moved);
            return 0;
        }
        Count last = counts.get(moved);
        Count known = last != null && hasOnlyGrown(last.holder(), now) ? last : null;
        long expected = waiting(now) - (known == null ? 0 : waiting(known.holder()));
        long[] seen = {0};
        long[] deadLetters = {known == null ? 0 : known.deadLetters()};
        if (expected > 0) {
            node.scan(
                    queue,
                    MovedDeadLetters.STATES,
                    known == null ? 0 : known.holder().nextId(),
                    status -> {
                        boolean existed = status.message().id() < now.nextId();
                        seen[0] += existed ? 1 : 0;
                        deadLetters[0] += existed && moved.view(status) != null ? 1 : 0;
                        return existed;
                    });
        }
        if (counts.size() >= ReplicatedQueueStats.MAX_QUEUES) {
            counts.clear(); // most are of deleted queues
        }
        if (seen[0] == expected) { // otherwise messages changed their state during the scan
            counts.put(moved, new Count(now, deadLetters[0]));
        }
        return deadLetters[0];
    }

    private static long waiting(ReplicatedQueueStats queue) {
        return queue.depth() + queue.deliveries().delayed();
    }

    /** Whether the messages that waited before still wait, and all others that wait now have arrived since. */
    private static boolean hasOnlyGrown(ReplicatedQueueStats before, ReplicatedQueueStats now) {
        return now.uid() == before.uid()
                && now.nextId() >= before.nextId()
                && now.nextId() - before.nextId() == waiting(now) - waiting(before)
                // None has taken the place of another.
                && before.deliveries().leased() == 0
                && now.deliveries().deadLettered() == before.deliveries().deadLettered()
                && now.deliveries().dead() == before.deliveries().dead()
                && now.putBack() == before.putBack();
    }
}
