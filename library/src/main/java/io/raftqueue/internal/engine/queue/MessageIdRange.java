package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.StoredMessage;
import java.util.function.LongUnaryOperator;

/**
 * The never-delivered messages of a queue, stored as a range of ids with totals in a {@link Backlog}, regardless of
 * their number. Some ids in the range are holes: their messages are tracked or have been removed. The first id is never
 * a hole.
 */
final class MessageIdRange {
    /** Added to the hole count in a snapshot if any message has a TTL. */
    private static final long HAS_EXPIRY_FLAG = 1L << 32;

    /** The messages that a range had: the ids below {@code endId} except for the holes, and their {@link #storedBytes}. */
    record Removed(long firstId, long endId, IdRuns holes, long bytes) {}

    private long firstId;
    private final Backlog backlog;
    private IdRuns holes = new IdRuns();

    /**
     * Ids that this queue never had a message for: those that a restore skipped or a topic issued. Those within the range are holes too, but have no
     * position in the backlog. There are few runs, and they are kept forever.
     */
    final IdRuns skipped = new IdRuns();

    private ExpiryIndex expiries = new ExpiryIndex();

    MessageIdRange(long firstId, Backlog backlog) {
        this.firstId = firstId;
        this.backlog = backlog;
    }

    long firstId() {
        return firstId;
    }

    /** Returns the id of the next message sent. */
    long nextId() {
        return firstId + backlog.messages() + skippedWithin();
    }

    private long skippedWithin() {
        return skipped.count() - skipped.countBelow(firstId);
    }

    /** Advances the next id by {@code ids}. */
    void skip(long ids) {
        long from = nextId();
        skipped.add(from, ids);
        holes.add(from, ids);
        skipLeadingHoles();
    }

    /**
     * Whether a message with this id may have been delivered: it is not in the range, and was not skipped.
     *
     * @param overtaking whether messages can be delivered before the first of the range, as with priorities
     */
    boolean hasPassed(long id, boolean overtaking) {
        return (id < firstId || (overtaking && id < nextId() && !has(id))) && skipped.nextAbsent(id) == id;
    }

    /** Returns the position of the id in the backlog. */
    private long position(long id) {
        return id - firstId - (skipped.countBelow(id) - skipped.countBelow(firstId));
    }

    boolean isEmpty() {
        return backlog.messages() == 0;
    }

    /** Returns the number of messages. */
    long count() {
        return backlog.messages() + skippedWithin() - holes.count();
    }

    long bytes() {
        return backlog.bytes();
    }

    /** Returns the bytes of the payloads and their {@linkplain BodyQueue#metadataBytes metadata}. */
    long storedBytes() {
        return backlog.bytes() + backlog.metadataBytes();
    }

    long oldestSentAt() {
        return backlog.oldestSentAt();
    }

    /**
     * @param expires the expiry time in cluster time, or 0 for never
     * @param ttl the message's time to live
     */
    void add(long size, int metadataSize, long sentAtMillis, long expires, long ttl, boolean hasByteLimit) {
        if (expires > 0) {
            expiries.add(nextId(), expires, ttl, holes);
        }
        backlog.add(size, metadataSize, sentAtMillis, hasByteLimit);
    }

    /** Appends a hole for a tracked message. */
    void addHole(long sentAtMillis, boolean hasByteLimit) {
        holes.add(nextId(), 1);
        backlog.addHole(sentAtMillis, hasByteLimit);
        skipLeadingHoles();
    }

    private void skipLeadingHoles() {
        if (!holes.isEmpty() && holes.first() == firstId) {
            long runEnd = holes.nextAbsent(firstId);
            backlog.removeHoles(position(runEnd));
            holes.removeFirstRun();
            firstId = runEnd;
        }
        expiries.removeBefore(firstId);
    }

    /** Returns how many messages at the head can be removed as one run at the given time. */
    int headRunLength(int max, long maxBytes, long time) {
        int count =
                (int) Math.min(max, Math.min(consecutiveAtHead(), Math.max(0, expiries.firstExpired(time) - firstId)));
        return count > 1 && maxBytes > 0 ? (int) Math.max(1, backlog.countFitting(count, maxBytes)) : count;
    }

    /** See {@link Backlog#maxBytesOfFirst}. */
    long maxBytesOfFirst(int count) {
        return backlog.maxBytesOfFirst(count);
    }

    long heapBytes() {
        return holes.heapBytes() + backlog.heapBytes() + expiries.heapBytes();
    }

    /** Returns the part of {@link #heapBytes} that expiry times take. */
    long expiryHeapBytes() {
        return expiries.heapBytes();
    }

    int buckets() {
        return backlog.buckets();
    }

    /** See {@link Backlog#mergeBelow}. */
    void mergeBuckets(int limit) {
        backlog.mergeBelow(limit);
    }

    /** Returns the number of messages with consecutive ids at the head. */
    long consecutiveAtHead() {
        return holes.isEmpty() ? backlog.messages() : holes.first() - firstId;
    }

    /**
     * Removes the message from the range and returns it as a tracked message, with the average size of its bucket.
     *
     * @param location the location of its body
     */
    TrackedMessage track(long id, StoredMessage location) {
        long expires = expiries.expiresAt(id);
        long sentAt = backlog.sentAt(position(id));
        long maxBytes = backlog.maxBytesAt(position(id));
        long before = backlog.bytes();
        long stored = remove(id, 1);
        var message = new TrackedMessage(id, location.bodyQueue(), location.body(), before - backlog.bytes(), sentAt);
        message.maxBytes = maxBytes == message.bytes ? 0 : maxBytes;
        message.metadataBytes = stored - message.bytes;
        message.expires = expires;
        return message;
    }

    /** Returns the message's expiry time, or 0 for never. */
    long expires(long id) {
        return expiries.expiresAt(id);
    }

    /** See {@link ExpiryIndex#change}. */
    void changeExpiry(long fromId, long belowId, LongUnaryOperator change) {
        long from = Math.max(fromId, firstId);
        if (from < belowId) {
            expiries.change(firstId, from, belowId, change);
        }
    }

    /** Returns when the next message expires, or {@link Long#MAX_VALUE} for never. */
    long nextDue() {
        return expiries.nextDue();
    }

    /** Returns the first message that has expired by {@code time}, or {@link Long#MAX_VALUE}. */
    long firstExpired(long time) {
        long first = expiries.firstExpired(time);
        while (first < Long.MAX_VALUE && holes.nextAbsent(Math.max(first, firstId)) >= expiries.end(first)) {
            expiries.remove(first); // all of its messages have been removed
            first = expiries.firstExpired(time);
        }
        return first == Long.MAX_VALUE ? first : holes.nextAbsent(Math.max(first, firstId));
    }

    /** Returns how many consecutive messages, starting with this one, expire together. */
    long expiringWith(long id) {
        return Math.min(expiries.end(id), holes.nextPresent(id)) - id;
    }

    boolean has(long id) {
        return id >= firstId && id < nextId() && holes.nextAbsent(id) == id;
    }

    /** Returns the first message id at or after {@code id}; at least {@link #nextId} if there is none. */
    long next(long id) {
        return holes.nextAbsent(Math.max(id, firstId));
    }

    /** Removes {@code count} consecutive messages starting at {@code id}, and returns their {@link #storedBytes}. */
    long remove(long id, long count) {
        long before = storedBytes();
        if (id == firstId) {
            backlog.remove(count);
            firstId += count;
        } else {
            backlog.removeAt(position(id), count);
            holes.add(id, count);
        }
        skipLeadingHoles();
        return before - storedBytes();
    }

    /** Removes all messages, in constant time. */
    Removed removeAll() {
        Removed removed = new Removed(firstId, nextId(), holes, storedBytes());
        firstId = removed.endId();
        backlog.removeHoles(backlog.messages());
        holes = new IdRuns();
        expiries = new ExpiryIndex();
        return removed;
    }

    /** Releases the resources of a deleted queue. */
    void drop() {
        backlog.drop();
    }

    void upgradeToLevel5() {
        backlog.upgradeToLevel5();
    }

    void writeBacklog(WireWriter out) {
        backlog.write(out);
    }

    /**
     * Writes the fields added after level 1: varint hole count, plus 2^32 if any message has a TTL; each hole's
     * distance from the previous one, minus 1; and {@link ExpiryIndex#write} if any message has a TTL. From level 6 on,
     * the holes are written by {@link IdRuns#writeRuns}, followed by the TTL flag. From level 9 on,
     * {@link Backlog#writeMetadataBytes} comes last.
     */
    void write(Image image, int level) {
        WireWriter out = image.out();
        if (level >= CommandCodec.LEVEL_6) {
            holes.writeRuns(image, firstId);
            out.putFlag(!expiries.isEmpty());
        } else {
            out.putVarint(holes.count() + (expiries.isEmpty() ? 0 : HAS_EXPIRY_FLAG));
            holes.write(image, firstId);
        }
        if (!expiries.isEmpty()) {
            expiries.write(out, firstId);
        }
        if (level >= CommandCodec.LEVEL_9) {
            backlog.writeMetadataBytes(out);
        }
    }

    /** Reads {@link #skipped}. Must be called before {@link #read}. */
    void readSkipped(WireReader in) {
        skipped.readRuns(in, 0, Long.MAX_VALUE / 2);
        boolean inOrder = skipped.nextAbsent(firstId) == firstId && nextId() >= firstId;
        if (!inOrder || skipped.countBelow(nextId()) < skipped.count()) {
            throw in.malformed("skipped ids beyond the last message");
        }
    }

    /** Reads the output of {@link #write}. */
    void read(WireReader in, int level) {
        boolean hasExpiry;
        if (level >= CommandCodec.LEVEL_6) {
            holes.readRuns(in, firstId, nextId());
            hasExpiry = in.getFlag();
        } else {
            hasExpiry = readLevel5Holes(in);
        }
        skipped.forEach((from, to) -> {
            if (from > firstId && holes.nextAbsent(from) < to) {
                throw in.malformed("messages with skipped ids");
            }
        });
        backlog.markHoles(holes, this::position);
        if (hasExpiry) {
            expiries.read(in, firstId, nextId());
        }
        if (level >= CommandCodec.LEVEL_9) {
            backlog.readMetadataBytes(in);
        }
    }

    /** Reads the holes in the format before level 6, and returns whether any message has a TTL. */
    private boolean readLevel5Holes(WireReader in) {
        long countWithFlag = in.getVarint(0, HAS_EXPIRY_FLAG + Integer.MAX_VALUE, "number of holes");
        long count = countWithFlag & (HAS_EXPIRY_FLAG - 1);
        if (count > in.remaining()) {
            throw in.malformed(count + " holes in the range");
        }
        long previous = firstId;
        for (long i = 0; i < count; i++) {
            if (previous >= nextId() - 1) {
                throw in.malformed("more holes than messages");
            }
            previous += 1 + in.getVarint(0, nextId() - 2 - previous, "distance of an id");
            holes.add(previous, 1);
        }
        return countWithFlag >= HAS_EXPIRY_FLAG;
    }
}
