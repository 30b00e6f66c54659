package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.MessageRange;
import io.raftqueue.internal.engine.replica.call.ClientSession;
import io.raftqueue.internal.model.command.Result;
import java.util.AbstractSet;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Messages that callers took and have not read yet. The log keeps them for a limited time.
 *
 * <p>A client may repeat a take on any member, so its messages stay here for the whole time, and each tracked message is a
 * range of its own. Beyond a fixed number of ranges, only the span from a queue's lowest to its highest id is recorded.
 */
final class UnreadTakes {
    private static final long RETENTION_NANOS = TimeUnit.SECONDS.toNanos(6);

    private static final int MAX_RANGES = 4_096;

    /** A span covers the takes of this period, so that continuous takes do not retain the oldest messages forever. */
    private static final long PERIOD_NANOS = RETENTION_NANOS / 2;

    /** The spans of each period, by the end of the period and the uid of the queue. */
    private final Map<Long, Map<Long, MessageRange>> spans = new ConcurrentHashMap<>();

    /** When each range was taken. */
    private final Map<MessageRange, Long> unread = new ConcurrentHashMap<>();

    /**
     * Retains the taken messages. Call it on the Raft thread, before a snapshot without them lets the log delete them.
     */
    void retain(List<? extends Result> results, long now) {
        for (Result result : results) {
            for (Result.Taken taken : result.takes()) {
                retain(ClientSession.messages(taken), now);
            }
        }
    }

    void retain(MessageRange messages, long now) {
        if (unread.size() < MAX_RANGES) {
            unread.put(messages, now);
        } else {
            long periodEnd = now - Math.floorMod(now, PERIOD_NANOS) + PERIOD_NANOS;
            spans.computeIfAbsent(periodEnd, end -> new ConcurrentHashMap<>())
                    .merge(messages.queueUid(), messages, UnreadTakes::span);
        }
    }

    private static MessageRange span(MessageRange a, MessageRange b) {
        long first = Math.min(a.firstId(), b.firstId());
        return new MessageRange(
                a.queueUid(), first, Math.max(a.firstId() + a.count(), b.firstId() + b.count()) - first);
    }

    /** Releases messages that have been read. Thread-safe. */
    void release(Result.Taken taken) {
        unread.remove(ClientSession.messages(taken));
    }

    /** Returns a live view of the unread messages, after evicting the expired ones. */
    Set<MessageRange> messages(long now) {
        unread.values().removeIf(since -> now - since >= RETENTION_NANOS);
        spans.keySet().removeIf(periodEnd -> now - periodEnd >= RETENTION_NANOS);
        return new AbstractSet<>() {
            @Override
            public Iterator<MessageRange> iterator() {
                return current().iterator();
            }

            @Override
            public int size() {
                return current().size();
            }
        };
    }

    private Set<MessageRange> current() {
        Set<MessageRange> all = new HashSet<>(unread.keySet());
        spans.values().forEach(period -> all.addAll(period.values()));
        return all;
    }
}
