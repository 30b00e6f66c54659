package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.StoredMessage;
import java.util.function.LongSupplier;

/** The log locations of one queue's bodies, both primary (written by the send) and secondary (written later). */
final class MessageBodies {
    /** The primary bodies, stored under the queue's uid and numbered by message id: see {@link #number}. */
    final BodyQueue primary;

    /** See {@link MessageIdRange#skipped}. */
    private final IdRuns skipped;

    final SecondaryBodies secondary;

    /** The messages of the range whose bodies are now secondary. */
    private MovedBodies moved = new MovedBodies();

    MessageBodies(long queueUid, MessageIdRange range) {
        this(new BodyQueue(queueUid, range.firstId()), new SecondaryBodies(), range.skipped);
    }

    private MessageBodies(BodyQueue primary, SecondaryBodies secondary, IdRuns skipped) {
        this.primary = primary;
        this.skipped = skipped;
        this.secondary = secondary;
    }

    /**
     * Returns the number of the message's primary body. The log requires contiguous numbers, so skipped ids are not
     * counted.
     */
    long number(long id) {
        return id - skipped.countBelow(id);
    }

    MovedBodies moved() {
        return moved;
    }

    /** Returns the moved bodies of a range whose messages were all removed, and starts again without any. */
    MovedBodies removeMoved() {
        MovedBodies removed = moved;
        moved = new MovedBodies();
        return removed;
    }

    /**
     * Releases bodies of the range. They must be contiguous: see {@link MovedBodies#contiguousCount}.
     *
     * @param locations {@link #moved}, or the result of {@link #removeMoved}
     */
    void releaseRange(MovedBodies locations, long id, long count, long bytes, ChangeRuns runs) {
        long body = locations.body(id);
        (body == 0 ? primary : secondary.bodies()).release(body == 0 ? number(id) : body, count, bytes, runs);
    }

    /** Returns the body location of a message in the range. */
    StoredMessage locate(long id) {
        long body = moved.body(id);
        return body == 0
                ? new StoredMessage(id, primary.uid(), number(id))
                : new StoredMessage(id, secondary.uid(), body);
    }

    /** Records that a body of the range was rewritten, and releases the old copy. */
    void rewriteInRange(Rewritten rewritten, int slot, BatchContext batch) {
        StoredMessage old = locate(rewritten.id());
        if (old.bodyQueue() == rewritten.bodyQueue() && old.body() == rewritten.body()) {
            moved.recordMove(rewritten.id(), secondary.add(slot, batch.uids, batch.runs));
            releaseOne(old.bodyQueue(), old.body(), storedBytes(rewritten.content(), batch.queues.rules()), batch.runs);
        }
    }

    private static int storedBytes(MessageBody body, Rules rules) {
        return body.size() + rules.metadataBytes(body);
    }

    /** Releases the bodies of a tracked message that was removed from the queue. */
    void release(TrackedMessage message, ChangeRuns runs) {
        releaseOne(message.bodyQueue, message.body, message.bytes + message.metadataBytes, runs);
        releaseError(message, runs);
        releaseProgress(message, runs);
    }

    void releaseProgress(TrackedMessage message, ChangeRuns runs) {
        if (message.progressBody > 0) {
            releaseOne(secondary.uid(), message.progressBody, message.progressBytes, runs);
            message.progressBody = 0;
            message.progressBytes = 0;
        }
    }

    /** Stores the progress in the batch's current slot with the message, replacing any earlier value. */
    void setProgress(TrackedMessage message, MessageBody value, BatchContext batch) {
        long body = secondary.add(batch.slot, batch.uids, batch.runs);
        releaseProgress(message, batch.runs);
        message.progressBody = body;
        message.progressBytes = storedBytes(value, batch.queues.rules());
    }

    /** Releases the message's last error text. */
    void releaseError(TrackedMessage message, ChangeRuns runs) {
        if (message.errorBody > 0) {
            releaseOne(secondary.uid(), message.errorBody, message.errorBytes, runs);
            message.errorBody = 0;
            message.errorBytes = 0;
        }
    }

    private void releaseOne(long bodyQueue, long body, long bytes, ChangeRuns runs) {
        (bodyQueue == primary.uid() ? primary : secondary.bodies()).release(body, 1, bytes, runs);
    }

    /** Stores an error text with the message, replacing any earlier one. */
    void setError(TrackedMessage message, MessageBody text, int slot, LongSupplier uids, ChangeRuns runs, Rules rules) {
        long body = secondary.add(slot, uids, runs);
        releaseError(message, runs);
        message.errorBody = body;
        message.errorBytes = storedBytes(text, rules);
    }

    /** Replaces the body of a dead letter, and releases the old one. */
    void replace(
            TrackedMessage message, MessageBody edited, int slot, LongSupplier uids, ChangeRuns runs, Rules rules) {
        rewrite(message, message.bodyQueue, message.body, slot, uids, runs);
        message.setContent(edited, rules);
        if (message.priority == 0 && message.name == null) {
            message.group = Groups.hash(edited.group());
        }
    }

    /** Records that a body was rewritten, and releases the old copy. */
    void rewrite(TrackedMessage message, long bodyQueue, long body, int slot, LongSupplier uids, ChangeRuns runs) {
        if (message.bodyQueue == bodyQueue && message.body == body) {
            message.body = secondary.add(slot, uids, runs);
            message.bodyQueue = secondary.uid();
            releaseOne(bodyQueue, body, message.bytes + message.metadataBytes, runs);
        } else if (message.errorBody == body && secondary.uid() == bodyQueue) {
            message.errorBody = secondary.add(slot, uids, runs);
            releaseOne(bodyQueue, body, message.errorBytes, runs);
        } else if (message.progressBody == body && secondary.uid() == bodyQueue) {
            message.progressBody = secondary.add(slot, uids, runs);
            releaseOne(bodyQueue, body, message.progressBytes, runs);
        }
    }

    long heapBytes() {
        return primary.heapBytes() + secondary.bodies().heapBytes() + moved.heapBytes();
    }

    /** Returns the bytes of released bodies that the log cannot delete because earlier bodies are still live. */
    long deadBytes() {
        return primary.deadBytes() + secondary.bodies().deadBytes();
    }

    void write(Image image, long firstId, long nextId, int level) {
        primary.write(image, number(nextId));
        secondary.write(image);
        if (level >= CommandCodec.LEVEL_6 && secondary.uid() > 0) {
            moved.write(image, firstId);
        }
    }

    static MessageBodies read(WireReader in, long queueUid, MessageIdRange range, long nextUid, int level) {
        long nextId = range.nextId();
        BodyQueue primary = BodyQueue.read(in, queueUid, nextId - range.skipped.count());
        SecondaryBodies secondary = SecondaryBodies.read(in, nextUid);
        if (secondary.uid() == queueUid) {
            throw in.malformed("secondary bodies stored under the queue's own uid");
        }
        MessageBodies bodies = new MessageBodies(primary, secondary, range.skipped);
        if (level >= CommandCodec.LEVEL_6 && secondary.uid() > 0) {
            bodies.moved.read(in, range.firstId(), nextId, secondary);
        }
        return bodies;
    }
}
