package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The settled deliveries of all queues, in removal order and indexed by message. Its capacity and positions count the
 * numbers in the records: 3 for each, and with sends 1 more and 1 for each send. That makes 2 million plain records, of
 * about 12 bytes of heap each.
 */
final class SettledRecords {
    static final int CAPACITY = 6 << 20;

    // The columns of a record.
    private static final int POSITION = 0;

    /** The queue uid, with the number of sends in the low bits. */
    private static final int QUEUE = 1;

    private static final int ID = 2;
    private static final int ENTRY = 3;
    private static final int FINGERPRINT = 4;

    private static final int BASE_LENGTH = 3;
    private static final int SENDS_BITS = 7;
    private static final int MAX_SENDS = (1 << SENDS_BITS) - 1;

    /**
     * @param entry the entry of the latest delivery; negative if the message was not removed by its ack; 0 if a newer
     *     record supersedes this one
     * @param fingerprint the fingerprint of the sends, if any
     * @param sent the ids of the messages sent with the ack
     */
    record Settled(long queue, long id, long entry, long fingerprint, List<Long> sent) {}

    private final PackedTable records = PackedTable.withKey();

    /** Rows of a position within a record, and the id of a message that its ack sent. */
    private final PackedTable sentIds = PackedTable.withKey();

    /** Rows of queue, id and position, for the records that are not superseded. */
    private final PackedTable byMessage = PackedTable.withSubkey();

    private long start;
    private long end;

    /** Returns the position of the oldest record. */
    long start() {
        return start;
    }

    /** Returns the position of the next record. */
    long end() {
        return end;
    }

    long heapBytes() {
        return records.heapBytes() + sentIds.heapBytes() + byMessage.heapBytes();
    }

    @Nullable
    Settled find(long queue, long id) {
        Row indexed = byMessage.find(queue, id);
        return indexed == null ? null : at(indexed.get(2));
    }

    private Settled at(long position) {
        Row row = Objects.requireNonNull(records.find(position));
        List<Long> sent = new ArrayList<>();
        for (int i = 1; i <= (row.get(QUEUE) & MAX_SENDS); i++) {
            sent.add(Objects.requireNonNull(sentIds.find(position + i)).get(1));
        }
        return new Settled(row.get(QUEUE) >>> SENDS_BITS, row.get(ID), row.get(ENTRY), row.get(FINGERPRINT), sent);
    }

    private static int length(int sends) {
        return sends == 0 ? BASE_LENGTH : BASE_LENGTH + 1 + sends;
    }

    boolean hasCapacityFor(int sends) {
        return end - start + length(sends) <= CAPACITY;
    }

    /** Appends a record. There must be capacity, and no other record for the message. */
    void add(Settled record) {
        put(end, record, record.entry());
        for (int i = 1; i <= record.sent().size(); i++) {
            sentIds.put(end + i, record.sent().get(i - 1));
        }
        if (record.entry() != 0) {
            byMessage.put(record.queue(), record.id(), end);
        }
        end += length(record.sent().size());
    }

    private void put(long position, Settled record, long entry) {
        long queue = record.queue() << SENDS_BITS | record.sent().size();
        records.put(position, queue, record.id(), entry, record.fingerprint());
    }

    /** Removes the message's record, if any, from the index, because the message was removed again. */
    void supersede(long queue, long id) {
        Row indexed = byMessage.find(queue, id);
        if (indexed != null) {
            long position = indexed.get(2);
            put(position, at(position), 0);
            byMessage.remove(queue, id);
        }
    }

    /** Removes and returns the oldest record, which must exist. */
    Settled removeFirst() {
        Settled oldest = at(start);
        if (oldest.entry() != 0) {
            byMessage.remove(oldest.queue(), oldest.id());
        }
        records.remove(start);
        for (int i = 1; i <= oldest.sent().size(); i++) {
            sentIds.remove(start + i);
        }
        start += length(oldest.sent().size());
        return oldest;
    }

    /**
     * Writes the total length as a varint, then for each record: the signed deltas of its queue with the number of sends,
     * its id and its entry from the previous record; if there are sends, their 8-byte fingerprint and varint ids.
     */
    void write(Image image) {
        image.out().putVarint(end - start);
        PackedTable frozenIds = image.freeze(sentIds);
        image.add(records, (frozen, out) -> write(frozen, frozenIds, out));
    }

    private static void write(PackedTable frozen, PackedTable frozenIds, WireWriter out) {
        long[] previous = new long[FINGERPRINT];
        Row sent = frozenIds.first();
        for (Row row = frozen.first(); row != null; row = row.next()) {
            for (int column = POSITION + 1; column < FINGERPRINT; column++) {
                out.putSigned(row.get(column) - previous[column]);
                previous[column] = row.get(column);
            }
            long sends = row.get(QUEUE) & MAX_SENDS;
            if (sends > 0) {
                out.putLong(row.get(FINGERPRINT));
            }
            for (int i = 0; i < sends; i++) {
                out.putVarint(Objects.requireNonNull(sent).get(1));
                sent = sent.next();
            }
        }
    }

    /** Reads into these records, which must be empty. */
    void read(WireReader in, long minLength) {
        long length = in.getVarint(minLength, CAPACITY, "size of settled deliveries");
        long[] fields = new long[FINGERPRINT];
        while (end < length) {
            for (int column = POSITION + 1; column < FINGERPRINT; column++) {
                fields[column] += in.getSigned();
            }
            long queue = fields[QUEUE] >> SENDS_BITS;
            int sends = (int) fields[QUEUE] & MAX_SENDS;
            boolean duplicate = fields[ENTRY] != 0 && byMessage.find(queue, fields[ID]) != null;
            if (queue < 1 || fields[ID] < 1 || duplicate || end + length(sends) > length) {
                throw in.malformed("message " + fields[ID] + " of queue " + queue + " was settled twice, or never");
            }
            long fingerprint = sends == 0 ? 0 : in.getLong();
            List<Long> sent = new ArrayList<>();
            for (int i = 0; i < sends; i++) {
                sent.add(in.getVarint(1, Long.MAX_VALUE, "id"));
            }
            add(new Settled(queue, fields[ID], fields[ENTRY], fingerprint, sent));
        }
    }
}
