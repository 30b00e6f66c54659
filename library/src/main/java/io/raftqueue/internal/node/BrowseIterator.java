package io.raftqueue.internal.node;

import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a queue's messages from the head. The first {@value #PAGE_SIZE} are a consistent snapshot; later pages
 * are fetched on demand and omit messages removed in the meantime. Bodies are read lazily to save memory.
 */
final class BrowseIterator implements Iterator<EncodedMessage> {
    static final int PAGE_SIZE = 4_096;

    private static final Set<StoredState> READY = Set.of(StoredState.READY);

    private final QueueBackend backend;
    private final String queue;
    private final ArrayDeque<StoredMessage> page = new ArrayDeque<>();
    private final int limit;

    /** Whether to skip messages that a poll would not return now. */
    private final boolean pollable;

    private long queueUid;

    /** Excludes messages sent after the iteration started, so that it terminates. */
    private long endId;

    /** Whether the queue had messages with a priority at the start, so that id order is not the order of delivery. */
    private boolean byPriority;

    private int nextPriority;
    private long nextId;
    private int found;
    private boolean missed;
    private @Nullable EncodedMessage next;

    /**
     * Iterates over up to {@code limit} messages of the locally applied state.
     *
     * @param pollable whether to skip messages that a poll would not return now, because their group is blocked or the
     *     queue is paused
     */
    BrowseIterator(QueueBackend backend, String queue, int limit, boolean pollable) {
        this.backend = backend;
        this.queue = queue;
        this.limit = limit;
        this.pollable = pollable;
        start();
    }

    private void start() {
        ReplicatedQueueStats before = backend.queueStats(queue);
        byPriority = before != null && before.deliveries().prioritized() > 0;
        nextPriority = byPriority ? MessageBody.MAX_PRIORITY : 0;
        nextId = 0;
        missed = false;
        QueueBackend.Messages head = pollable && limit == 1 && before != null ? fetchHead(before.headId()) : null;
        QueueBackend.Messages waiting = head != null ? head : fetchPage(Math.min(PAGE_SIZE, limit));
        queueUid = waiting.queueUid();
        add(waiting);
        // Read after the messages, so that it covers them.
        ReplicatedQueueStats stats = backend.queueStats(queue);
        endId = stats == null || stats.uid() != queueUid ? nextId : Math.max(nextId, stats.nextId());
        if (pollable && stats != null && stats.available(false) == 0) {
            page.clear();
            nextPriority = 0;
            endId = 0;
        }
    }

    /** Among tenants, the next message need not be the oldest. Returns null if it has left meanwhile. */
    private QueueBackend.@Nullable Messages fetchHead(long id) {
        QueueBackend.Messages found = Calls.await(backend.messages(queue, READY, id, 1));
        return found.messages().stream().anyMatch(message -> message.id() == id && !message.blocked()) ? found : null;
    }

    private QueueBackend.Messages fetchPage(int max) {
        return Calls.await(
                byPriority
                        ? backend.select(queue, new Selection.InDeliveryOrder(nextPriority, nextId, max))
                        : backend.messages(queue, READY, nextId, max));
    }

    private void add(QueueBackend.Messages waiting) {
        for (StoredMessage message : waiting.messages()) {
            if (!pollable || !message.blocked()) {
                page.add(message);
            }
            nextPriority = byPriority ? message.priority() : 0;
            nextId = message.id() + 1;
        }
    }

    @Override
    public boolean hasNext() {
        while (next == null && found < limit) {
            StoredMessage first = page.poll();
            if (first != null) {
                next = read(first);
            } else if (!nextPage()) {
                return false;
            }
        }
        return next != null;
    }

    /** Fetches the next page. Returns false if there is none. */
    private boolean nextPage() {
        if (found == 0 && missed) {
            start(); // all were removed before they were read, but new ones may have arrived
            return true;
        }
        while (page.isEmpty() && (nextPriority > 0 || nextId < endId)) {
            QueueBackend.Messages waiting = fetchPage(pollable ? PAGE_SIZE : Math.min(PAGE_SIZE, limit - found));
            if (waiting.messages().isEmpty() || waiting.queueUid() != queueUid) {
                return false; // the queue was emptied or deleted in the meantime
            }
            add(waiting);
            page.removeIf(message -> message.id() >= endId);
        }
        return !page.isEmpty();
    }

    private @Nullable EncodedMessage read(StoredMessage stored) {
        StoredBody read = StoredBody.read(backend, queue, queueUid, READY, stored);
        if (read == null) {
            missed = true;
            return null;
        }
        found++;
        return FetchedMessage.encoded(stored.id(), read.body());
    }

    @Override
    public EncodedMessage next() {
        if (!hasNext() || next == null) {
            throw new NoSuchElementException("queue " + queue + " has no further messages");
        }
        EncodedMessage message = next;
        next = null;
        return message;
    }
}
