package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;

/**
 * The never-delivered messages of a queue, stored as a range of ids with totals in a {@link Backlog}, regardless of
 * their number. Some ids in the range are holes: their messages are tracked or have been removed. The first id is never
 * a hole.
 */
final class Range {
    /** Added to the hole count in a snapshot if any message has a TTL. */
    private static final long SOME_EXPIRE = 1L << 32;

    private long firstId;
    private final Backlog backlog;
    private final IdRuns apart = new IdRuns();

    /**
     * Ids that were never assigned to a message: see {@link #skip}. Those within the range are holes too, but have no
     * position in the backlog. There are few runs, and they are kept forever.
     */
    final IdRuns skipped = new IdRuns();

    private final Lifetimes lifetimes = new Lifetimes();

    Range(long firstId, Backlog backlog) {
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
        return skipped.count() - skipped.before(firstId);
    }

    /** Advances the next id by {@code ids}. */
    void skip(long ids) {
        long from = nextId();
        skipped.add(from, ids);
        apart.add(from, ids);
        passThoseApart();
    }

    /** Whether the id precedes the range and was not skipped, so that a message may have had it. */
    boolean hasPassed(long id) {
        return id < firstId && skipped.passed(id) == id;
    }

    /** Returns the position of the id in the backlog. */
    private long place(long id) {
        return id - firstId - (skipped.before(id) - skipped.before(firstId));
    }

    boolean isEmpty() {
        return backlog.messages() == 0;
    }

    /** Returns the number of messages. */
    long count() {
        return backlog.messages() + skippedWithin() - apart.count();
    }

    long bytes() {
        return backlog.bytes();
    }

    long oldestSentAt() {
        return backlog.oldestSentAt();
    }

    /**
     * @param expires the expiry time in cluster time, or 0 for never
     * @param ttl the message's time to live
     */
    void add(long size, long sentAtMillis, long expires, long life, boolean exactly) {
        if (expires > 0) {
            lifetimes.add(nextId(), expires, life, apart);
        }
        backlog.add(size, sentAtMillis, exactly);
    }

    /** Appends a hole for a tracked message. */
    void addApart(long sentAtMillis, boolean exactly) {
        apart.add(nextId(), 1);
        backlog.addApart(sentAtMillis, exactly);
        passThoseApart();
    }

    private void passThoseApart() {
        if (!apart.isEmpty() && apart.first() == firstId) {
            long behind = apart.passed(firstId);
            backlog.removeApart(place(behind));
            apart.removeFirstRun();
            firstId = behind;
        }
        lifetimes.passed(firstId);
    }

    /** Returns how many messages at the head can be removed as one run at the given time. */
    int head(int max, long maxBytes, long time) {
        int count = (int) Math.min(max, Math.min(neighbours(), Math.max(0, lifetimes.firstOver(time) - firstId)));
        return count > 1 && maxBytes > 0 ? (int) Math.max(1, backlog.within(count, maxBytes)) : count;
    }

    /** Returns the number of messages with consecutive ids at the head. */
    long neighbours() {
        return apart.isEmpty() ? backlog.messages() : apart.first() - firstId;
    }

    /**
     * Removes the message from the range and returns it as a tracked message.
     *
     * @param location the location of its body
     */
    Tracked track(long id, StoredMessage where) {
        long expires = lifetimes.of(id);
        long sentAt = backlog.sentAt(place(id));
        Tracked message = new Tracked(id, where.bodyQueue(), where.body(), remove(id, 1), sentAt);
        message.expires = expires;
        return message;
    }

    /** Returns the message's expiry time, or 0 for never. */
    long expires(long id) {
        return lifetimes.of(id);
    }

    /** Returns when the next message expires, or {@link Long#MAX_VALUE} for never. */
    long nextDue() {
        return lifetimes.nextDue();
    }

    /** Returns the first message that has expired by {@code time}, or {@link Long#MAX_VALUE}. */
    long firstExpired(long time) {
        long first = lifetimes.firstOver(time);
        while (first < Long.MAX_VALUE && apart.passed(Math.max(first, firstId)) >= lifetimes.end(first)) {
            lifetimes.forget(first); // all of its messages have been removed
            first = lifetimes.firstOver(time);
        }
        return first == Long.MAX_VALUE ? first : apart.passed(Math.max(first, firstId));
    }

    /** Returns how many consecutive messages, starting with this one, expire together. */
    long expiringWith(long id) {
        return Math.min(lifetimes.end(id), apart.next(id)) - id;
    }

    boolean has(long id) {
        return id >= firstId && id < nextId() && apart.passed(id) == id;
    }

    /** Returns the first message id at or after {@code id}; at least {@link #nextId} if there is none. */
    long next(long id) {
        return apart.passed(Math.max(id, firstId));
    }

    /** Removes {@code count} consecutive messages starting at {@code id}, and returns their bytes. */
    long remove(long id, long count) {
        long before = backlog.bytes();
        if (id == firstId) {
            backlog.remove(count);
            firstId += count;
        } else {
            backlog.empty(place(id), count);
            apart.add(id, count);
        }
        passThoseApart();
        return before - backlog.bytes();
    }

    /** Releases the resources of a deleted queue. */
    void drop() {
        backlog.drop();
    }

    void secondLevel() {
        backlog.secondLevel();
    }

    void writeSums(WireWriter out) {
        backlog.write(out);
    }

    /**
     * Writes the fields added after level 1: varint hole count, plus 2^32 if any message has a TTL; each hole's
     * distance from the previous one, minus 1; and {@link ExpiryIndex#write} if any message has a TTL. From level 6 on,
     * the holes are written by {@link IdRuns#writeRuns}, followed by the TTL flag.
     */
    void write(WireWriter out, int level) {
        if (level >= CommandCodec.THIRD_LEVEL) {
            apart.writeRuns(out, firstId);
            out.putFlag(!lifetimes.isEmpty());
        } else {
            writeEach(out);
        }
        if (!lifetimes.isEmpty()) {
            lifetimes.write(out, firstId);
        }
    }

    private void writeEach(WireWriter out) {
        out.putVarint(apart.count() + (lifetimes.isEmpty() ? 0 : SOME_EXPIRE));
        apart.write(out, firstId);
    }

    /** Reads {@link #skipped}. Must be called before {@link #read}. */
    void readSkipped(WireReader in) {
        skipped.readRuns(in, 0, Long.MAX_VALUE / 2);
        boolean inOrder = skipped.passed(firstId) == firstId && nextId() >= firstId;
        if (!inOrder || skipped.before(nextId()) < skipped.count()) {
            throw in.malformed("skipped ids beyond the last message");
        }
    }

    /** Reads the output of {@link #write}. */
    void read(WireReader in, int level) {
        boolean some;
        if (level >= CommandCodec.THIRD_LEVEL) {
            apart.readRuns(in, firstId, nextId());
            some = in.getFlag();
        } else {
            some = readEach(in);
        }
        if (skipped.runs().stream()
                .anyMatch(run -> run.getKey() > firstId && apart.passed(run.getKey()) < run.getValue())) {
            throw in.malformed("messages with skipped ids");
        }
        backlog.readApart(apart, this::place);
        if (some) {
            lifetimes.read(in, firstId, nextId());
        }
    }

    /** Reads the holes in the format before level 6, and returns whether any message has a TTL. */
    private boolean readEach(WireReader in) {
        long marked = in.getVarint(0, SOME_EXPIRE + Integer.MAX_VALUE, "number of holes");
        long count = marked & (SOME_EXPIRE - 1);
        if (count > in.remaining()) {
            throw in.malformed(count + " holes in the range");
        }
        long previous = firstId;
        for (long i = 0; i < count; i++) {
            if (previous >= nextId() - 1) {
                throw in.malformed("more holes than messages");
            }
            previous += 1 + in.getVarint(0, nextId() - 2 - previous, "distance of an id");
            apart.add(previous, 1);
        }
        return marked >= SOME_EXPIRE;
    }
}
