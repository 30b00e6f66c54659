package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.engine.queue.QueueState.PinningBodies;
import io.raftqueue.internal.model.command.StoredMessage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Chooses the bodies that the leader rewrites so that the log can delete the released ones behind them. Not replicated:
 * only the resulting command is. It starts at the head of a body queue, so its cost does not grow with the backlog.
 *
 * <p>Rewriting must release at least about as much as it writes, or a given multiple of that. A queue therefore qualifies only if its released bodies are
 * as large as those of its tracked messages, and its untracked messages are rewritten only if they are covered too.
 * Subscribers each rewrite a body that they share, and free its neighbors only together: see {@link #sharers}. But
 * backups and compaction copy those neighbors for each subscriber, so the garbage that is tolerated counts every copy.
 */
final class Cleaning {
    private Cleaning() {}

    /** See {@link QueueState#findPinningBodies(long, long, int)}. */
    static List<PinningBodies> choose(Queues queues, long minDeadBytes, long minGain, int limit) {
        List<QueueData> qualified = new ArrayList<>();
        long deadBytes = 0;
        Map<String, Long> sharers = sharers(queues);
        for (QueueData queue : queues.all()) {
            long dead = reclaimableBytes(queue, minGain, sharers, sharers);
            if (dead > 0
                    && dead / minGain >= queue.tracked.logBytes() + outcomeBytes(queue, sharers)
                    && !oldest(queue, minGain, sharers, 1).isEmpty()) {
                qualified.add(queue);
                deadBytes += reclaimableBytes(queue, minGain, sharers, Map.of());
            }
        }
        if (deadBytes < minDeadBytes) {
            return List.of();
        }
        qualified.sort(Comparator.comparingLong(queue -> -queue.bodies.deadBytes()));
        List<PinningBodies> chosen = new ArrayList<>();
        int left = limit;
        for (int i = 0; i < qualified.size() && left > 0 && deadBytes >= minDeadBytes; i++) {
            QueueData queue = qualified.get(i);
            List<StoredMessage> bodies = oldest(queue, minGain, sharers, left);
            chosen.add(new PinningBodies(queue.name(), queue.uid(), bodies));
            left -= bodies.size();
            deadBytes -= reclaimableBytes(queue, minGain, sharers, Map.of());
        }
        return chosen;
    }

    /** Results are secondary bodies, so they do not hold up the cleaning of the primary ones. */
    private static long outcomeBytes(QueueData queue, Map<String, Long> sharers) {
        return queue.outcomes == null || cleansPrimary(queue, sharers) ? 0 : queue.outcomes.logBytes();
    }

    private static boolean cleansPrimary(QueueData queue, Map<String, Long> sharers) {
        return share(queue.bodies.primary.deadBytes(), queue, sharers)
                >= queue.bodies.secondary.bodies().deadBytes();
    }

    /**
     * Estimates, for each subscriber, how many queues keep the same part of the log: no more than get an average message of
     * its topic, and no more than have as much left as it has.
     */
    private static Map<String, Long> sharers(Queues queues) {
        Map<String, Long> sharers = new TreeMap<>();
        for (QueueData queue : queues.all()) {
            if (queue.topic != null) {
                long copies = queue.topic.copiesPerMessage();
                List<QueueData> subscribers = TopicRules.subscribers(queue, queues);
                long live = subscribers.stream().mapToLong(QueueData::logBytes).sum();
                for (QueueData each : subscribers) {
                    long alike = live / Math.max(1, each.logBytes());
                    sharers.merge(each.name(), Math.max(1, Math.min(copies, alike)), Math::max);
                }
            }
        }
        return sharers;
    }

    /** Returns the queue's share of these bytes of its primary bodies. */
    private static long share(long bytes, QueueData queue, Map<String, Long> sharers) {
        return bytes / sharers.getOrDefault(queue.name(), 1L);
    }

    private static long deadBytes(QueueData queue, Map<String, Long> sharers) {
        return share(queue.bodies.primary.deadBytes(), queue, sharers)
                + queue.bodies.secondary.bodies().deadBytes();
    }

    /** @param divisors the sharers for the bytes in the log, or none for the bytes in a backup */
    private static long reclaimableBytes(
            QueueData queue, long minGain, Map<String, Long> sharers, Map<String, Long> divisors) {
        MessageBodies bodies = queue.bodies;
        if (bodies.deadBytes() == 0 || queue.isReleasingPurged()) {
            return 0;
        }
        StoredMessage head = bodies.locate(queue.range().firstId());
        if (coversRange(queue, minGain, sharers) || queue.range().isEmpty() || head.bodyQueue() != queue.uid()) {
            return deadBytes(queue, divisors);
        }
        // The range stays, and so does everything after its head.
        return bodies.secondary.bodies().deadBytes()
                + share(bodies.primary.deadBytesBelow(head.body(), queue.tracked.size()), queue, divisors);
    }

    private static boolean coversRange(QueueData queue, long minGain, Map<String, Long> sharers) {
        return deadBytes(queue, sharers) / minGain >= queue.logBytes();
    }

    /** Returns the oldest live bodies of the body queue with the most dead bytes, up to one that must stay. */
    private static List<StoredMessage> oldest(QueueData queue, long minGain, Map<String, Long> sharers, int limit) {
        BodyQueue primary = queue.bodies.primary;
        BodyQueue secondary = queue.bodies.secondary.bodies();
        List<StoredMessage> found = cleansPrimary(queue, sharers)
                ? primaryBodies(queue, primary.oldestPinning(limit))
                : secondaryBodies(queue, secondary.oldestPinning(limit));
        return coversRange(queue, minGain, sharers)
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
