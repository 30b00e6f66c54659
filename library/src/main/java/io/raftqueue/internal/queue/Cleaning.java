package io.raftqueue.internal.queue;

import io.raftqueue.internal.command.StoredMessage;
import io.raftqueue.internal.queue.QueueState.PinningBodies;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the bodies that the leader rewrites so that the log can delete the released ones behind them. Not replicated:
 * only the resulting command is. It starts at the head of a body queue, so its cost does not grow with the backlog.
 *
 * <p>Rewriting must free at least about as much as it writes. A queue therefore qualifies only if its released bodies are
 * as large as those of its tracked messages, and its untracked messages are rewritten only if they are covered too.
 */
final class Cleaning {
    private Cleaning() {}

    /** See {@link QueueState#findPinningBodies}. */
    static @Nullable PinningBodies choose(Collection<QueueData> queues, long minDeadBytes, int limit) {
        List<QueueData> qualified = new ArrayList<>();
        long deadBytes = 0;
        for (QueueData queue : queues) {
            long dead = reclaimableBytes(queue);
            if (dead > 0
                    && dead >= queue.tracked.logBytes() + outcomeBytes(queue)
                    && !oldest(queue, 1).isEmpty()) {
                qualified.add(queue);
                deadBytes += dead;
            }
        }
        return deadBytes < minDeadBytes
                ? null
                : qualified.stream()
                        .max(Comparator.comparingLong(queue -> queue.bodies.deadBytes()))
                        .map(queue -> new PinningBodies(queue.name(), queue.uid(), oldest(queue, limit)))
                        .orElse(null);
    }

    /** Results are secondary bodies, so they do not hold up the cleaning of the primary ones. */
    private static long outcomeBytes(QueueData queue) {
        return queue.outcomes == null || cleansPrimary(queue) ? 0 : queue.outcomes.logBytes();
    }

    private static boolean cleansPrimary(QueueData queue) {
        return queue.bodies.primary.deadBytes()
                >= queue.bodies.secondary.bodies().deadBytes();
    }

    private static long reclaimableBytes(QueueData queue) {
        MessageBodies bodies = queue.bodies;
        if (bodies.deadBytes() == 0 || queue.isReleasingPurged()) {
            return 0;
        }
        StoredMessage head = bodies.locate(queue.range().firstId());
        if (coversRange(queue) || queue.range().isEmpty() || head.bodyQueue() != queue.uid()) {
            return bodies.deadBytes();
        }
        // The range stays, and so does everything after its head.
        return bodies.secondary.bodies().deadBytes() + bodies.primary.deadBytesBelow(head.body(), queue.tracked.size());
    }

    private static boolean coversRange(QueueData queue) {
        MessageIdRange range = queue.range();
        return queue.bodies.deadBytes()
                >= queue.tracked.logBytes() + BodyQueue.estimatedLogBytes(range.count(), range.storedBytes());
    }

    /** Returns the oldest live bodies of the body queue with the most dead bytes, up to one that must stay. */
    private static List<StoredMessage> oldest(QueueData queue, int limit) {
        BodyQueue primary = queue.bodies.primary;
        BodyQueue secondary = queue.bodies.secondary.bodies();
        List<StoredMessage> found = cleansPrimary(queue)
                ? primaryBodies(queue, primary.oldestPinning(limit))
                : secondaryBodies(queue, secondary.oldestPinning(limit));
        return coversRange(queue)
                ? found
                : found.stream()
                        .takeWhile(body -> !queue.range().has(body.id()))
                        .toList();
    }

    private static List<StoredMessage> primaryBodies(QueueData queue, long[] bodies) {
        List<StoredMessage> found = new ArrayList<>();
        for (long body : bodies) {
            found.add(new StoredMessage(queue.range().skipped.absentWithRank(body), queue.uid(), body));
        }
        return found;
    }

    private static List<StoredMessage> secondaryBodies(QueueData queue, long[] bodies) {
        long uid = queue.bodies.secondary.uid();
        long end = bodies[bodies.length - 1] + 1;
        List<StoredMessage> found = new ArrayList<>();
        MessageTable.BodyVisitor add = (id, body) -> found.add(new StoredMessage(id, uid, body));
        queue.tracked.forEachSecondaryBodyBelow(end, add);
        if (queue.outcomes != null) {
            queue.outcomes.forEachBodyBelow(end, add);
        }
        queue.bodies.moved().idsWithBodyBelow(end, queue.range()).forEach(id -> found.add(queue.bodies.locate(id)));
        found.sort(Comparator.comparingLong(StoredMessage::body));
        return found;
    }
}
