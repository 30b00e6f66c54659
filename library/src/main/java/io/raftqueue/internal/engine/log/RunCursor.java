package io.raftqueue.internal.engine.log;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** Decodes the bytes of a {@link RunTable}, from their beginning or from a mark. Not thread-safe. */
final class RunCursor {
    /** No queue header and no group is longer. */
    static final int MAX_ITEM_BYTES = 64;

    /** The group that was read last. */
    final RunGroup group = new RunGroup();

    long uid;

    /** The number of groups of the current queue that follow. At 0, the header of the next queue follows. */
    int groupsLeft;

    private long idBefore;
    private long entryBefore;

    void readQueue(ByteBuffer in) {
        uid = in.getLong();
        long groups = RunList.varint(in);
        if (groups < 0 || groups > Integer.MAX_VALUE) {
            throw new IllegalArgumentException(groups + " groups of runs");
        }
        groupsLeft = (int) groups;
        idBefore = 0;
        entryBefore = 0;
    }

    /** Reads a group of bytes that have not been validated. */
    void readValidGroup(ByteBuffer in) {
        long id = idBefore;
        long entry = entryBefore;
        readGroup(in);
        if (!group.isValid(id, entry)) {
            throw new IllegalArgumentException("invalid runs");
        }
    }

    void readGroup(ByteBuffer in) {
        group.read(in, idBefore, entryBefore);
        idBefore = group.nextId();
        entryBefore = group.lastEntry();
        groupsLeft--;
    }

    /** Moves to the beginning of the next group. Returns false if the buffer has none. */
    boolean seekGroup(ByteBuffer in) {
        while (groupsLeft == 0 && in.hasRemaining()) {
            readQueue(in);
        }
        return in.hasRemaining();
    }

    /** Positions before some groups, in ascending order, from which decoding can resume. */
    static final class Marks {
        // The fields of a mark.
        private static final int UID = 0;
        private static final int ID = 1;
        private static final int ENTRY = 2;
        private static final int GROUPS_AND_OFFSET = 3;
        private static final int FIELDS = 4;

        private long[] fields = new long[FIELDS];
        private int size;

        void add(RunCursor cursor, int offset) {
            int at = FIELDS * size++;
            if (at == fields.length) {
                fields = Arrays.copyOf(fields, 2 * at);
            }
            fields[at + UID] = cursor.uid;
            fields[at + ID] = cursor.idBefore;
            fields[at + ENTRY] = cursor.entryBefore;
            fields[at + GROUPS_AND_OFFSET] = (long) cursor.groupsLeft << 32 | offset;
        }

        /** Frees unused capacity after the last mark was added. */
        void trim() {
            fields = Arrays.copyOf(fields, FIELDS * size);
        }

        int size() {
            return size;
        }

        int offset(int mark) {
            return (int) fields[FIELDS * mark + GROUPS_AND_OFFSET];
        }

        RunCursor cursor(int mark) {
            RunCursor cursor = new RunCursor();
            cursor.uid = fields[FIELDS * mark + UID];
            cursor.idBefore = fields[FIELDS * mark + ID];
            cursor.entryBefore = fields[FIELDS * mark + ENTRY];
            cursor.groupsLeft = (int) (fields[FIELDS * mark + GROUPS_AND_OFFSET] >>> 32);
            return cursor;
        }

        /** Whether the message can lie after this mark. */
        boolean precedes(int mark, long uid, long id) {
            long marked = fields[FIELDS * mark + UID];
            return marked < uid || (marked == uid && fields[FIELDS * mark + ID] <= id);
        }

        /** Returns the last mark that precedes the message, or the first mark. */
        int floor(long uid, long id) {
            int low = 0;
            int high = size - 1;
            while (low < high) {
                int middle = (low + high + 1) >>> 1;
                if (precedes(middle, uid, id)) {
                    low = middle;
                } else {
                    high = middle - 1;
                }
            }
            return low;
        }

        long memoryBytes() {
            return (long) Long.BYTES * fields.length;
        }
    }
}
