package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import java.util.List;
import java.util.function.Consumer;

/**
 * The messages that one purge removed and whose bodies are not released yet. A purge takes effect at once, by moving the
 * queue's tables here. Later entries then release the bodies in bounded steps, which no caller can observe. Before level 8
 * the purge releases them all itself.
 */
final class PurgedMessages {
    private final MessageTable tracked;

    /** The ids of the range that are left, except for the holes. */
    private long nextId;

    private final long endId;
    private final long firstId;
    private final IdRuns holes;
    private final MovedBodies moved;

    /** The {@link MessageIdRange#storedBytes} of the range that are left. */
    private long bytes;

    PurgedMessages(MessageTable tracked, MessageIdRange.Removed range, MovedBodies moved) {
        this.tracked = tracked;
        this.firstId = range.firstId();
        this.nextId = range.firstId();
        this.endId = range.endId();
        this.holes = range.holes();
        this.bytes = range.bytes();
        this.moved = moved;
    }

    boolean isEmpty() {
        return tracked.size() == 0 && nextId >= endId;
    }

    /** Whether this message was delivered, and {@link SettledDeliveries} does not know of its removal yet. */
    boolean holdsDeliveryOf(long id) {
        TrackedMessage message = tracked.find(id);
        return message != null && message.entry > 0;
    }

    /** Whether the purge has removed this message, and has not released it yet. */
    boolean holds(long id) {
        return tracked.find(id) != null || (id >= nextId && id < endId && holes.nextAbsent(id) == id);
    }

    long heapBytes() {
        return tracked.heapBytes() + holes.heapBytes() + moved.heapBytes();
    }

    /**
     * Releases up to {@code limit} tracked messages or runs of the range, and returns their number.
     *
     * @param onRemoved releases a tracked message
     * @param onRun receives the ids of each run
     */
    int release(
            int limit,
            Consumer<TrackedMessage> onRemoved,
            IdRuns.Visitor onRun,
            MessageBodies bodies,
            ChangeRuns runs) {
        int steps = 0;
        for (; steps < limit && !isEmpty(); steps++) {
            TrackedMessage message = tracked.first();
            if (message != null) {
                tracked.remove(message);
                onRemoved.accept(message);
            } else {
                releaseRun(onRun, bodies, runs);
            }
        }
        return steps;
    }

    /** Only the cleaner uses the bytes of released bodies, so each run may count as the average. */
    private void releaseRun(IdRuns.Visitor onRun, MessageBodies bodies, ChangeRuns runs) {
        long count = Math.min(Math.min(endId, holes.nextPresent(nextId)) - nextId, moved.contiguousCount(nextId));
        long following = holes.nextAbsent(nextId + count);
        long share = following >= endId ? bytes : bytes / (endId - nextId) * (following - nextId);
        bodies.releaseRange(moved, nextId, count, share, runs);
        onRun.run(nextId, nextId + count);
        bytes -= share;
        nextId = following;
    }

    /**
     * Writes the tracked messages as {@link TrackedMessagesCodec} does; then varints for the first id of the range, its
     * length, the ids that are done and the bytes that are left; then {@link IdRuns#writeRuns} of its holes, and {@link
     * MovedBodies#write}.
     */
    void write(Image image, long queueUid, int level) {
        TrackedMessagesCodec.write(List.of(tracked.freeze(image)), image, queueUid, level);
        image.out().putVarint(firstId).putVarint(endId - firstId).putVarint(nextId - firstId);
        image.out().putVarint(bytes);
        holes.writeRuns(image, firstId);
        moved.write(image, firstId);
    }

    /** @param limitId the first id of the queue's range now */
    static PurgedMessages read(WireReader in, long queueUid, long limitId, MessageBodies bodies, int level) {
        TrackedMessages messages = TrackedMessagesCodec.read(in, queueUid, limitId, bodies, level);
        MessageTable waiting = messages.purge();
        long firstId = in.getVarint(1, limitId, "first purged id");
        long length = in.getVarint(0, limitId - firstId, "number of purged ids");
        long done = in.getVarint(0, length, "number of released ids");
        var range = new MessageIdRange.Removed(firstId, firstId + length, new IdRuns(), in.getNumber("purged bytes"));
        range.holes().readRuns(in, firstId, range.endId());
        MovedBodies moved = new MovedBodies();
        moved.read(in, firstId, range.endId(), bodies.secondary);
        PurgedMessages purged = new PurgedMessages(waiting, range, moved);
        purged.nextId += done;
        if (messages.size() > 0 || purged.isEmpty() || range.holes().nextAbsent(purged.nextId) != purged.nextId) {
            throw in.malformed("a purge of no messages, or of messages that are not waiting");
        }
        return purged;
    }
}
