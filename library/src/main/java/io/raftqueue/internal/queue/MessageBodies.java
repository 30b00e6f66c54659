package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.LongSupplier;

/** The log locations of one queue's bodies, both primary (written by the send) and secondary (written later). */
final class MessageBodies {
    /** The primary bodies, stored under the queue's uid and numbered by message id: see {@link #number}. */
    final BodyQueue withMessages;

    /** See {@link MessageIdRange#skipped}. */
    private final IdRuns skipped;

    final LaterBodies later;

    /** The messages of the range whose bodies are now secondary. */
    final MovedBodies moved = new MovedBodies();

    MessageBodies(long queueUid, Range range) {
        this(new BodyQueue(queueUid, range.firstId()), new LaterBodies(), range.skipped);
    }

    private MessageBodies(BodyQueue withMessages, LaterBodies later, IdRuns skipped) {
        this.withMessages = withMessages;
        this.skipped = skipped;
        this.later = later;
    }

    /**
     * Returns the number of the message's primary body. The log requires contiguous numbers, so skipped ids are not
     * counted.
     */
    long number(long id) {
        return id - skipped.before(id);
    }

    /** Releases bodies of the range. They must be contiguous: see {@link MovedBodies#contiguousCount}. */
    void leftRange(long id, long count, long bytes, ChangeRuns runs) {
        long body = moved.body(id);
        (body == 0 ? withMessages : later.bodies()).left(body == 0 ? number(id) : body, count, bytes, runs);
    }

    /** Returns the body location of a message in the range. */
    StoredMessage ofRange(long id) {
        long body = moved.body(id);
        return body == 0
                ? new StoredMessage(id, withMessages.uid(), number(id))
                : new StoredMessage(id, later.uid(), body);
    }

    /** Records that a body of the range was rewritten, and releases the old copy. */
    void rewriteOfRange(long id, DeliveryCommand.Rewritten each, int slot, LongSupplier uids, ChangeRuns runs) {
        StoredMessage old = ofRange(id);
        if (old.bodyQueue() == each.bodyQueue() && old.body() == each.body()) {
            moved.moved(id, later.add(slot, uids, runs));
            oneLeft(old.bodyQueue(), old.body(), each.content().payload().length, runs);
        }
    }

    /** Releases the bodies of a tracked message that was removed from the queue. */
    void left(Tracked message, ChangeRuns runs) {
        oneLeft(message.bodyQueue, message.body, message.bytes, runs);
        forgetError(message, runs);
    }

    /** Releases the message's last error text. */
    void forgetError(Tracked message, ChangeRuns runs) {
        if (message.errorBody > 0) {
            oneLeft(later.uid(), message.errorBody, message.errorBytes, runs);
            message.errorBody = 0;
            message.errorBytes = 0;
        }
    }

    private void oneLeft(long bodyQueue, long body, long bytes, ChangeRuns runs) {
        (bodyQueue == withMessages.uid() ? withMessages : later.bodies()).left(body, 1, bytes, runs);
    }

    /** Stores an error text with the message, replacing any earlier one. */
    void error(Tracked message, MessageBody text, int slot, LongSupplier uids, ChangeRuns runs) {
        long before = message.errorBody;
        long bytes = message.errorBytes;
        message.errorBody = later.add(slot, uids, runs);
        message.errorBytes = text.payload().length;
        if (before > 0) {
            oneLeft(later.uid(), before, bytes, runs);
        }
    }

    /** Records that a body was rewritten, and releases the old copy. */
    void rewrite(Tracked message, long bodyQueue, long body, int slot, LongSupplier uids, ChangeRuns runs) {
        if (message.bodyQueue == bodyQueue && message.body == body) {
            message.body = later.add(slot, uids, runs);
            message.bodyQueue = later.uid();
            oneLeft(bodyQueue, body, message.bytes, runs);
        } else if (message.errorBody == body && later.uid() == bodyQueue) {
            message.errorBody = later.add(slot, uids, runs);
            oneLeft(bodyQueue, body, message.errorBytes, runs);
        }
    }

    /** Returns the bytes of released bodies that the log cannot delete because earlier bodies are still live. */
    long deadBytes() {
        return withMessages.deadBytes() + later.bodies().deadBytes();
    }

    /**
     * Returns the oldest live bodies of the body queue with the most dead bytes. Bodies of untracked messages are
     * included only if there are more dead bytes than live ones, so that a long backlog is not rewritten to reclaim a
     * few bodies.
     */
    QueueState.PinningBodies pinning(Queue queue, int most) {
        boolean inPlace = withMessages.deadBytes() >= later.bodies().deadBytes();
        BodyQueue pinned = inPlace ? withMessages : later.bodies();
        boolean all = pinned.deadBytes() >= BodyQueue.inLog(queue.living(), queue.bytes());
        var oldest = new PriorityQueue<>(
                Comparator.comparingLong(StoredMessage::body).reversed());
        if (all) {
            queue.firstOfRange(most, pinned.uid())
                    .forEach(message -> addOlder(oldest, most, message.id(), message.bodyQueue(), message.body()));
        }
        for (Tracked message : queue.tracked.inOrder()) {
            if ((message.bodyQueue == queue.uid()) == inPlace) {
                addOlder(oldest, most, message.id, message.bodyQueue, message.body);
            }
            if (!inPlace && message.errorBody > 0) {
                addOlder(oldest, most, message.id, later.uid(), message.errorBody);
            }
        }
        List<StoredMessage> found = new ArrayList<>(oldest);
        found.sort(Comparator.comparingLong(StoredMessage::body));
        return new QueueState.PinningBodies(queue.name(), queue.uid(), found);
    }

    /** Adds a candidate to a bounded heap, because there may be a million candidates. */
    private static void addOlder(PriorityQueue<StoredMessage> oldest, int most, long id, long bodyQueue, long body) {
        if (oldest.size() == most) {
            if (body > oldest.element().body()) {
                return;
            }
            oldest.remove();
        }
        oldest.add(new StoredMessage(id, bodyQueue, body));
    }

    void write(WireWriter out, long firstId, long nextId, int level) {
        withMessages.write(out, number(nextId));
        later.write(out);
        if (level >= CommandCodec.THIRD_LEVEL && later.uid() > 0) {
            moved.write(out, firstId);
        }
    }

    static MessageBodies read(WireReader in, long queueUid, Range range, long nextUid, int level) {
        long nextId = range.nextId();
        BodyQueue withMessages = BodyQueue.read(in, queueUid, nextId - range.skipped.count());
        LaterBodies later = LaterBodies.read(in, nextUid);
        if (later.uid() == queueUid) {
            throw in.malformed("secondary bodies stored under the queue's own uid");
        }
        MessageBodies bodies = new MessageBodies(withMessages, later, range.skipped);
        if (level >= CommandCodec.THIRD_LEVEL && later.uid() > 0) {
            bodies.moved.read(in, range.firstId(), nextId, later);
        }
        return bodies;
    }
}
