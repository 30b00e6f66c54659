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
    static final int ROOM = 6 << 20;

    private static final int PIECE = 1_024;

    /** One chunk more than {@link #CAPACITY}, so that the first and last records never share a chunk. */
    private static final int PLACES = ROOM + PIECE;

    // The fields of each record.
    /** The queue uid, with the number of sends in the low bits. */
    private static final int QUEUE = 0;

    private static final int ID = 1;

    /**
     * The entry of the latest delivery; negative if the message was not removed by its ack. 0 if a newer record
     * supersedes this one, which is then no longer indexed.
     */
    private static final int ENTRY = 2;

    private static final int SHORT = 3;

    // Present only if there are sends: their fingerprint, then their ids.
    private static final int MARK = 3;
    private static final int SENT = 4;

    private static final int SENDS_BITS = 7;
    private static final int MOST_SENDS = (1 << SENDS_BITS) - 1;

    /** A sentinel offset that stands for the message {@link #find} is searching for. */
    private static final int WANTED = Integer.MAX_VALUE;

    final long[][] pieces = new long[PLACES / PIECE][];

    final SortedPlaces byMessage = new SortedPlaces(this::compare);

    /** The total number of longs removed. */
    private long start;

    /** The total number of longs appended. */
    private long end;

    private long wantedQueue;
    private long wantedId;

    long start() {
        return start;
    }

    long end() {
        return end;
    }

    private int compare(int place, int other) {
        int first = Long.compare(queue(place), queue(other));
        return first != 0 ? first : Long.compare(id(place), id(other));
    }

    /** Returns the offset of the message's record, or -1. */
    int find(long queue, long id) {
        wantedQueue = queue;
        wantedId = id;
        return byMessage.find(WANTED);
    }

    /** Returns the offset of the oldest record, which must exist. */
    int first() {
        return place(start);
    }

    private int place(long number) {
        return (int) (number % PLACES);
    }

    long queue(int place) {
        return place == WANTED ? wantedQueue : get(place, QUEUE) >>> SENDS_BITS;
    }

    long id(int place) {
        return place == WANTED ? wantedId : get(place, ID);
    }

    long entry(int place) {
        return get(place, ENTRY);
    }

    long mark(int place) {
        return get(place, MARK);
    }

    /** Returns the number of messages sent with the ack. */
    int sends(int place) {
        return (int) get(place, QUEUE) & MOST_SENDS;
    }

    /** Returns the id of one message sent with the ack. */
    long sent(int place, int send) {
        return get(place, SENT + send);
    }

    private long get(int place, int field) {
        int at = at(place, field);
        return pieces[at / PIECE][at % PIECE];
    }

    private int at(int place, int field) {
        int at = place + field;
        return at < PLACES ? at : at - PLACES;
    }

    static int length(int sends) {
        return sends == 0 ? SHORT : SENT + sends;
    }

    boolean hasRoomFor(int sends) {
        return end - start + length(sends) <= ROOM;
    }

    /**
     * Appends a record. There must be capacity, and no other record for the message.
     *
     * @param fingerprint the fingerprint of the sends, if any
     * @param sent the ids of the messages sent
     */
    void add(long queue, long id, long entry, long mark, List<Long> sent) {
        int place = place(end);
        append(queue << SENDS_BITS | sent.size());
        append(id);
        append(entry);
        if (!sent.isEmpty()) {
            append(mark);
            sent.forEach(this::append);
        }
        if (entry != 0) {
            byMessage.add(place);
        }
    }

    private void append(long number) {
        int at = place(end++);
        if (pieces[at / PIECE] == null) {
            pieces[at / PIECE] = new long[PIECE];
        }
        pieces[at / PIECE][at % PIECE] = number;
    }

    /** Removes a record from the index because its message was removed again. */
    void replace(int place) {
        byMessage.remove(place);
        int at = at(place, ENTRY);
        pieces[at / PIECE][at % PIECE] = 0;
    }

    void removeFirst() {
        int place = first();
        if (entry(place) != 0) {
            byMessage.remove(place);
        }
        start += length(sends(place));
        if (place(start) / PIECE != place / PIECE) {
            pieces[place / PIECE] = null;
        }
    }

    /**
     * Writes the length in longs as a varint, then for each record: the signed deltas of its first three fields from
     * the previous record; if there are sends, their 8-byte fingerprint and varint ids.
     */
    void write(WireWriter out) {
        out.putVarint(end - start);
        long[] previous = new long[SHORT];
        for (long number = start; number < end; number += length(sends(place(number)))) {
            int place = place(number);
            for (int field = 0; field < SHORT; field++) {
                out.putSigned(get(place, field) - previous[field]);
                previous[field] = get(place, field);
            }
            if (sends(place) > 0) {
                out.putLong(mark(place));
            }
            for (int send = 0; send < sends(place); send++) {
                out.putVarint(sent(place, send));
            }
        }
    }

    /** Reads into this buffer, which must be empty. */
    void read(WireReader in, long least) {
        long numbers = in.getVarint(least, ROOM, "size of settled deliveries");
        long[] fields = new long[SHORT];
        while (end < numbers) {
            for (int field = 0; field < SHORT; field++) {
                fields[field] += in.getSigned();
            }
            long queue = fields[QUEUE] >> SENDS_BITS;
            int sends = (int) fields[QUEUE] & MOST_SENDS;
            boolean twice = fields[ENTRY] != 0 && find(queue, fields[ID]) >= 0;
            if (queue < 1 || fields[ID] < 1 || twice || end + length(sends) > numbers) {
                throw in.malformed("message " + fields[ID] + " of queue " + queue + " was settled twice, or never");
            }
            long mark = sends == 0 ? 0 : in.getLong();
            List<Long> sent = new ArrayList<>();
            for (int i = 0; i < sends; i++) {
                sent.add(in.getVarint(1, Long.MAX_VALUE, "id"));
            }
            add(queue, fields[ID], fields[ENTRY], mark, sent);
        }
    }
}
