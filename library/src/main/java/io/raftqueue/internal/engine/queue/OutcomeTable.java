package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import io.raftqueue.internal.engine.packed.Summary;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.OutcomeStats;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.Setting;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * What became of the messages that have left one queue. A row is a range of ids that ended in the same way at about the
 * same time, or one message with a result, an error text or a successor. No message in the queue has a row.
 *
 * <p>Time is divided into slots of a hundredth of {@link Setting#KEEP_OUTCOMES}. Adjacent ranges of one slot merge, in
 * whatever order their messages end, and the rows of a slot expire together. Every row stays true, so one that is overdue
 * is still reported.
 */
final class OutcomeTable {
    /** The heap bytes of an empty table. They count for its queue, because forgetting outcomes does not free them. */
    static final int OBJECT_BYTES = 400;

    private static final int SLOTS = 100;

    // Columns, in the order of Entry.
    private static final int FIRST = 0;
    private static final int COUNT = 1;
    private static final int KIND = 2;
    private static final int ENDED_AT = 3;
    private static final int BODY = 4;
    private static final int BYTES = 5;
    private static final int TARGET = 6;
    private static final int TARGET_ID = 7;

    private static final Summary OLDEST = Summary.minimum(0, ENDED_AT);
    private static final Summary OLDEST_BODY = Summary.minimum(1, BODY);

    /**
     * A copy of a row.
     *
     * @param endedAt the cluster time at which the last of its messages ended; at least 1
     * @param body the number of the result or error text among the secondary bodies, or 0
     * @param bytes the stored size of that body
     * @param target the uid of the queue to which the message was moved, or 0
     * @param targetId its id there
     */
    record Entry(
            long first, long count, OutcomeKind kind, long endedAt, long body, long bytes, long target, long targetId) {
        private static Entry of(Row row) {
            return new Entry(
                    row.get(FIRST),
                    row.get(COUNT),
                    OutcomeKind.of((int) row.get(KIND)),
                    row.get(ENDED_AT),
                    row.get(BODY),
                    row.get(BYTES),
                    row.get(TARGET),
                    row.get(TARGET_ID));
        }

        private long end() {
            return first + count;
        }

        private Entry slice(long from, long to) {
            return new Entry(from, to - from, kind, endedAt, 0, 0, 0, 0);
        }

        Entry withBody(long number, long size) {
            return new Entry(first, count, kind, endedAt, number, size, target, targetId);
        }

        Entry movedTo(long queueUid, long id) {
            return new Entry(first, count, kind, endedAt, body, bytes, queueUid, id);
        }
    }

    private final QueueData queue;
    private final PackedTable rows = PackedTable.withKey();

    /** Derived rows of target, id there and id here, for the messages that were moved to another queue. */
    private final PackedTable bySuccessor = PackedTable.withSubkey();

    /** Empty while the queue lacks the setting. */
    private OutcomeKeys keys;

    private long kept;
    private long forgotten;
    private long bodies;
    private long bodyBytes;

    /** What {@link OutcomeBudget} has last indexed: {@link #size}, {@link #heapBytes} and the number of keys. */
    long indexedSize;

    long indexedBytes;
    int indexedKeys;

    OutcomeTable(QueueData queue) {
        this.queue = queue;
        this.keys = new OutcomeKeys(queue.uid());
    }

    OutcomeKeys keys() {
        return keys;
    }

    void dropKeys() {
        keys = new OutcomeKeys(queue.uid());
    }

    /** Returns the number of rows, which the budget limits. */
    long size() {
        return (long) rows.size() + bySuccessor.size() + (long) OutcomeKeys.ROWS_PER_KEY * keys.size();
    }

    /** Includes the log's index of the bodies, as {@link MessageTable#heapBytes} does. */
    long heapBytes() {
        return rows.heapBytes() + bySuccessor.heapBytes() + keys.heapBytes() + 2 * bodies;
    }

    /** Returns the approximate size of the results and error texts in the log. */
    long logBytes() {
        return BodyQueue.estimatedLogBytes(bodies, bodyBytes);
    }

    OutcomeStats stats() {
        return new OutcomeStats(kept, forgotten, logBytes());
    }

    @Nullable
    Entry find(long id) {
        Row row = rows.floor(id);
        return row == null || id >= row.get(FIRST) + row.get(COUNT) ? null : Entry.of(row);
    }

    /** Records how consecutive messages have left the queue. */
    void add(long id, long count, OutcomeKind kind, long time) {
        long now = Math.max(1, time);
        Row before = rows.floor(id - 1);
        long from = before != null && before.get(FIRST) + before.get(COUNT) == id && merges(before, kind, now)
                ? before.get(FIRST)
                : id;
        long to = id + count;
        Row after = rows.find(to);
        if (after != null && merges(after, kind, now)) {
            to += after.get(COUNT);
            rows.remove(id + count);
        }
        rows.put(from, to - from, kind.number(), now, 0, 0, 0, 0);
        kept += count;
    }

    private boolean merges(Row row, OutcomeKind kind, long now) {
        long slot = slotMillis();
        return row.get(KIND) == kind.number()
                && row.get(BODY) == 0
                && row.get(TARGET) == 0
                && row.get(ENDED_AT) / slot == now / slot;
    }

    private long slotMillis() {
        return Math.max(1, queue.setting(Setting.KEEP_OUTCOMES) / SLOTS);
    }

    /** Gives one message a row of its own, in place of the outcome that it has. */
    void put(long id, OutcomeKind kind, UnaryOperator<Entry> details, ChangeRuns runs) {
        erase(id, runs);
        insert(details.apply(new Entry(id, 1, kind, Math.max(1, runs.time), 0, 0, 0, 0)));
    }

    /** Removes the outcome of one message, if it has one. */
    void erase(long id, ChangeRuns runs) {
        Entry old = find(id);
        if (old != null) {
            discard(old, runs);
            insert(old.slice(old.first, id));
            insert(old.slice(id + 1, old.end()));
        }
    }

    /** Like {@link #erase}, for an outcome that should have been kept. */
    void forget(long id, ChangeRuns runs) {
        erase(id, runs);
        keys.removeFirst(id, id + 1); // any further keys of the message are left to the budget
        forgotten++;
    }

    /** Updates the successor of the message, if there is one, whose successor has been moved again. */
    void follow(long fromUid, long fromId, long toUid, long toId) {
        Row indexed = bySuccessor.find(fromUid, fromId);
        if (indexed != null) {
            Entry old = Objects.requireNonNull(find(indexed.get(2)));
            remove(old);
            insert(old.movedTo(toUid, toId));
        }
    }

    /** Returns when the oldest rows expire, or {@link Long#MAX_VALUE}. Without the setting, all are due. */
    long nextDue() {
        long oldest = rows.summarize(OLDEST);
        return rows.isEmpty()
                ? Long.MAX_VALUE
                : (oldest / slotMillis() + 1) * slotMillis() + queue.setting(Setting.KEEP_OUTCOMES);
    }

    /** Removes up to {@code limit} expired rows and keys of their messages, and returns their number. */
    int expire(int limit, ChangeRuns runs) {
        int expired = 0;
        for (; expired < limit && nextDue() <= runs.time; expired++) {
            Entry oldest = oldest();
            if (!keys.removeFirst(oldest.first, oldest.end())) {
                discard(oldest, runs);
            }
        }
        return expired;
    }

    /** Removes the oldest key before its time or, without keys, the oldest row. There must be one. */
    void forgetOldest(ChangeRuns runs) {
        if (keys.removeFirst(0, Long.MAX_VALUE)) {
            return;
        }
        Entry oldest = oldest();
        forgotten += oldest.count;
        discard(oldest, runs);
    }

    private Entry oldest() {
        return Entry.of(Objects.requireNonNull(rows.firstMatch(OLDEST, rows.summarize(OLDEST), 0)));
    }

    /** Reports each result and error text that has a number below {@code end}. */
    void forEachBodyBelow(long end, MessageTable.BodyVisitor visitor) {
        for (Row row = rows.firstMatch(OLDEST_BODY, end - 1, 0);
                row != null;
                row = rows.firstMatch(OLDEST_BODY, end - 1, row.get(FIRST) + 1)) {
            visitor.body(row.get(FIRST), row.get(BODY));
        }
    }

    /** Records that a result or error text was rewritten, and releases the old copy. */
    void rewrite(Rewritten item, int slot, BatchContext batch) {
        SecondaryBodies secondary = queue.bodies.secondary;
        Entry old = find(item.id());
        if (old != null && old.body > 0 && old.body == item.body() && secondary.uid() == item.bodyQueue()) {
            discard(old, batch.runs);
            insert(old.withBody(secondary.add(slot, batch.uids, batch.runs), old.bytes));
        }
    }

    /** Removes a row, and releases its body. */
    private void discard(Entry entry, ChangeRuns runs) {
        remove(entry);
        if (entry.body > 0) {
            queue.bodies.secondary.bodies().release(entry.body, 1, entry.bytes, runs);
        }
    }

    private void remove(Entry entry) {
        rows.remove(entry.first);
        if (isIndexed(entry)) {
            bySuccessor.remove(entry.target, entry.targetId);
        }
        count(entry, -1);
    }

    private void insert(Entry entry) {
        if (entry.count == 0) {
            return;
        }
        rows.put(
                entry.first,
                entry.count,
                entry.kind.number(),
                entry.endedAt,
                entry.body,
                entry.bytes,
                entry.target,
                entry.targetId);
        if (isIndexed(entry)) {
            bySuccessor.put(entry.target, entry.targetId, entry.first);
        }
        count(entry, 1);
    }

    /** Only dead letters are followed. A successor in the same queue gets an outcome of its own. */
    private boolean isIndexed(Entry entry) {
        return entry.kind.isDead() && entry.target != 0 && entry.target != queue.uid();
    }

    private void count(Entry entry, int sign) {
        kept += sign * entry.count;
        bodies += entry.body > 0 ? sign : 0;
        bodyBytes += sign * entry.bytes;
    }

    /**
     * Writes varints for the forgotten messages and the number of rows, then for each row: the distance from the previous
     * one; the count minus 1; the kind; the signed change of the time; the body and, unless that is 0, its bytes; for a
     * message with a successor, the target and the id there.
     */
    void write(Image image) {
        image.out().putVarint(forgotten).putVarint(rows.size());
        image.add(rows, (frozen, out) -> {
            long end = 1;
            long time = 0;
            for (Row row = frozen.first(); row != null; row = row.next()) {
                Entry entry = Entry.of(row);
                out.putVarint(entry.first - end).putVarint(entry.count - 1).putVarint(entry.kind.number());
                out.putSigned(entry.endedAt - time).putVarint(entry.body);
                if (entry.body > 0) {
                    out.putVarint(entry.bytes);
                }
                if (entry.kind.hasSuccessor()) {
                    out.putVarint(entry.target).putVarint(entry.targetId);
                }
                end = entry.end();
                time = entry.endedAt;
            }
        });
    }

    /** Reads into this table, which must be empty, once the queue has its messages. */
    void read(WireReader in) {
        forgotten = in.getNumber("forgotten outcomes");
        long nextId = queue.nextId();
        long end = 1;
        long time = 0;
        for (int left = in.getCount(0, Integer.MAX_VALUE, 5, "number of outcomes"); left > 0; left--) {
            long first = end + in.getVarint(0, nextId - end - 1, "distance of an outcome");
            long count = 1 + in.getVarint(0, nextId - first - 1, "length of a range of outcomes");
            OutcomeKind kind = OutcomeKind.of(
                    (int) in.getVarint(OutcomeKind.FAILED.number(), OutcomeKind.MOVED.number(), "kind of an outcome"));
            time += in.getSigned();
            long body = in.getVarint(0, queue.bodies.secondary.next() - 1, "body of an outcome");
            long bytes = body == 0 ? 0 : in.getSmallNumber("bytes of an outcome");
            long target = kind.hasSuccessor() ? in.getVarint(1, Long.MAX_VALUE, "queue uid") : 0;
            long targetId = kind.hasSuccessor() ? in.getVarint(1, Long.MAX_VALUE, "id of a successor") : 0;
            boolean single = body > 0 || target > 0;
            if (time < 1
                    || time > Long.MAX_VALUE / 2
                    || (kind.number() > OutcomeKind.TAKEN.number() && kind != OutcomeKind.MOVED)
                    || (single && count > 1)
                    || (kind.isDead() && bySuccessor.find(target, targetId) != null)) {
                throw in.malformed("the outcome of message " + first + " not allowed here");
            }
            insert(new Entry(first, count, kind, time, body, bytes, target, targetId));
            end = first + count;
        }
    }
}
