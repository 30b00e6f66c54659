package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * A ring buffer of the settled deliveries of all queues, in removal order and indexed by message. It takes up to 64
 * MiB: 24 bytes per record, 40 with one send, plus 4 to 8 for the index. When it is full, the oldest record is evicted.
 * It never resizes by copying, which would stall other commands.
 */
final class SettledRecords {
    /** The capacity, in longs. */
    static final int CAPACITY = 6 << 20;

    private static final int CHUNK_SIZE = 1_024;

    /** One chunk more than {@link #CAPACITY}, so that the first and last records never share a chunk. */
    private static final int RING_SIZE = CAPACITY + CHUNK_SIZE;

    // The fields of each record.
    /** The queue uid, with the number of sends in the low bits. */
    private static final int QUEUE = 0;

    private static final int ID = 1;

    /**
     * The entry of the latest delivery; negative if the message was not removed by its ack. 0 if a newer record
     * supersedes this one, which is then no longer indexed.
     */
    private static final int ENTRY = 2;

    private static final int BASE_LENGTH = 3;

    // Present only if there are sends: their fingerprint, then their ids.
    private static final int FINGERPRINT = 3;
    private static final int SENT = 4;

    private static final int SENDS_BITS = 7;
    private static final int MAX_SENDS = (1 << SENDS_BITS) - 1;

    /** A sentinel offset that stands for the message {@link #find} is searching for. */
    private static final int SEARCH_KEY = Integer.MAX_VALUE;

    final long[][] chunks = new long[RING_SIZE / CHUNK_SIZE][];

    final SortedSlots byMessage = new SortedSlots(this::compare);

    /** The total number of longs removed. */
    private long start;

    /** The total number of longs appended. */
    private long end;

    private long searchQueue;
    private long searchId;

    long start() {
        return start;
    }

    long end() {
        return end;
    }

    private int compare(int offset, int other) {
        int first = Long.compare(queue(offset), queue(other));
        return first != 0 ? first : Long.compare(id(offset), id(other));
    }

    /** Returns the offset of the message's record, or -1. */
    int find(long queue, long id) {
        searchQueue = queue;
        searchId = id;
        return byMessage.find(SEARCH_KEY);
    }

    /** Returns the offset of the oldest record, which must exist. */
    int first() {
        return offset(start);
    }

    private int offset(long number) {
        return (int) (number % RING_SIZE);
    }

    long queue(int offset) {
        return offset == SEARCH_KEY ? searchQueue : get(offset, QUEUE) >>> SENDS_BITS;
    }

    long id(int offset) {
        return offset == SEARCH_KEY ? searchId : get(offset, ID);
    }

    long entry(int offset) {
        return get(offset, ENTRY);
    }

    long fingerprint(int offset) {
        return get(offset, FINGERPRINT);
    }

    /** Returns the number of messages sent with the ack. */
    int sends(int offset) {
        return (int) get(offset, QUEUE) & MAX_SENDS;
    }

    /** Returns the id of one message sent with the ack. */
    long sent(int offset, int send) {
        return get(offset, SENT + send);
    }

    private long get(int offset, int field) {
        int at = at(offset, field);
        return chunks[at / CHUNK_SIZE][at % CHUNK_SIZE];
    }

    private int at(int offset, int field) {
        int at = offset + field;
        return at < RING_SIZE ? at : at - RING_SIZE;
    }

    static int length(int sends) {
        return sends == 0 ? BASE_LENGTH : SENT + sends;
    }

    boolean hasCapacityFor(int sends) {
        return end - start + length(sends) <= CAPACITY;
    }

    /**
     * Appends a record. There must be capacity, and no other record for the message.
     *
     * @param fingerprint the fingerprint of the sends, if any
     * @param sent the ids of the messages sent
     */
    void add(long queue, long id, long entry, long fingerprint, List<Long> sent) {
        int offset = offset(end);
        append(queue << SENDS_BITS | sent.size());
        append(id);
        append(entry);
        if (!sent.isEmpty()) {
            append(fingerprint);
            sent.forEach(this::append);
        }
        if (entry != 0) {
            byMessage.add(offset);
        }
    }

    private void append(long number) {
        int at = offset(end++);
        if (chunks[at / CHUNK_SIZE] == null) {
            chunks[at / CHUNK_SIZE] = new long[CHUNK_SIZE];
        }
        chunks[at / CHUNK_SIZE][at % CHUNK_SIZE] = number;
    }

    /** Removes a record from the index because its message was removed again. */
    void supersede(int offset) {
        byMessage.remove(offset);
        int at = at(offset, ENTRY);
        chunks[at / CHUNK_SIZE][at % CHUNK_SIZE] = 0;
    }

    void removeFirst() {
        int offset = first();
        if (entry(offset) != 0) {
            byMessage.remove(offset);
        }
        start += length(sends(offset));
        if (offset(start) / CHUNK_SIZE != offset / CHUNK_SIZE) {
            chunks[offset / CHUNK_SIZE] = null;
        }
    }

    /**
     * Writes the length in longs as a varint, then for each record: the signed deltas of its first three fields from
     * the previous record; if there are sends, their 8-byte fingerprint and varint ids.
     */
    void write(WireWriter out) {
        out.putVarint(end - start);
        long[] previous = new long[BASE_LENGTH];
        for (long number = start; number < end; number += length(sends(offset(number)))) {
            int offset = offset(number);
            for (int field = 0; field < BASE_LENGTH; field++) {
                out.putSigned(get(offset, field) - previous[field]);
                previous[field] = get(offset, field);
            }
            if (sends(offset) > 0) {
                out.putLong(fingerprint(offset));
            }
            for (int send = 0; send < sends(offset); send++) {
                out.putVarint(sent(offset, send));
            }
        }
    }

    /** Reads into this buffer, which must be empty. */
    void read(WireReader in, long minLength) {
        long numbers = in.getVarint(minLength, CAPACITY, "size of settled deliveries");
        long[] fields = new long[BASE_LENGTH];
        while (end < numbers) {
            for (int field = 0; field < BASE_LENGTH; field++) {
                fields[field] += in.getSigned();
            }
            long queue = fields[QUEUE] >> SENDS_BITS;
            int sends = (int) fields[QUEUE] & MAX_SENDS;
            boolean duplicate = fields[ENTRY] != 0 && find(queue, fields[ID]) >= 0;
            if (queue < 1 || fields[ID] < 1 || duplicate || end + length(sends) > numbers) {
                throw in.malformed("message " + fields[ID] + " of queue " + queue + " was settled twice, or never");
            }
            long fingerprint = sends == 0 ? 0 : in.getLong();
            List<Long> sent = new ArrayList<>();
            for (int i = 0; i < sends; i++) {
                sent.add(in.getVarint(1, Long.MAX_VALUE, "id"));
            }
            add(queue, fields[ID], fields[ENTRY], fingerprint, sent);
        }
    }
}
