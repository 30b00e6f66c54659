package io.raftqueue.internal.node;

import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import io.raftqueue.internal.queue.QueueFigures;
import io.raftqueue.internal.queue.StoredMessage;
import io.raftqueue.internal.queue.StoredState;
import io.raftqueue.internal.replica.QueueBackend;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the messages of a queue from its head. The first {@value #ONE_MOMENT} are those of one moment; those behind
 * them are looked up later, without those removed meanwhile. Each body is read only when it is its turn, to save
 * memory.
 */
final class Browse implements Iterator<EncodedMessage> {
    static final int ONE_MOMENT = 4_096;

    private static final Set<StoredState> READY = Set.of(StoredState.READY);

    private final QueueBackend backend;
    private final String queue;
    private final ArrayDeque<StoredMessage> page = new ArrayDeque<>();
    private final int limit;

    /** Whether messages are left out that no poll returns now. */
    private final boolean pollable;

    private long queueUid;

    /** Leaves out messages that were sent after the start, because they may never end. */
    private long endId;

    private long nextId;
    private int found;
    private boolean missed;
    private @Nullable EncodedMessage next;

    /**
     * Up to {@code limit} messages, as applied here now.
     *
     * @param pollable whether to leave out those that no poll returns now, because another message of their group is
     *     being handled, or the queue is paused
     */
    Browse(QueueBackend backend, String queue, int limit, boolean pollable) {
        this.backend = backend;
        this.queue = queue;
        this.limit = limit;
        this.pollable = pollable;
        begin();
    }

    private void begin() {
        nextId = 0;
        missed = false;
        QueueBackend.Messages waiting = lookUp(Math.min(ONE_MOMENT, limit));
        queueUid = waiting.queueUid();
        add(waiting);
        // Read after the messages, so that it covers them.
        QueueFigures figures = backend.figures(queue);
        endId = figures == null || figures.uid() != queueUid ? nextId : Math.max(nextId, figures.nextId());
        if (pollable && figures != null && figures.available(false) == 0) {
            page.clear();
            endId = 0;
        }
    }

    private QueueBackend.Messages lookUp(int most) {
        return Calls.await(backend.messages(queue, READY, nextId, most));
    }

    private void add(QueueBackend.Messages waiting) {
        for (StoredMessage message : waiting.messages()) {
            if (!pollable || !message.blocked()) {
                page.add(message);
            }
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

    /** Looks up the next page; false when there is none. */
    private boolean nextPage() {
        if (found == 0 && missed) {
            begin(); // all were removed before they could be read, but others may have come
            return true;
        }
        while (page.isEmpty() && nextId < endId) {
            QueueBackend.Messages waiting = lookUp(pollable ? ONE_MOMENT : Math.min(ONE_MOMENT, limit - found));
            if (waiting.messages().isEmpty() || waiting.queueUid() != queueUid) {
                return false; // the queue was emptied, or deleted meanwhile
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
