package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.log.SnapshotFile.LiveQueue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The format in which a snapshot is sent with its bodies: 8 bytes {@code RQXFER}, 0, version 2, then frames
 *
 * <pre>
 *  0  u8   type
 *  1  i32  length n
 *  5  n    payload
 *  …  u32  CRC-32C of 16 zeros and the bytes before
 *
 * type 1, first: i64 index, term, cluster time; i32 length, state; i32 length, configuration;
 *                i32 number of queues; for each: i64 uid, first waiting id, next id
 *                i32 number of ranges of taken messages; for each: i64 uid, first id, number of messages
 * type 2:        messages of one queue with consecutive ids, as in a {@link CompactedFile}
 * type 3, last:  i64 number of messages
 * </pre>
 *
 * Messages are sorted by queue and id. Each queue begins with taken messages, which callers of the receiver may not
 * have read yet; then all waiting ones follow. The ranges of taken messages are in the order of the queues, disjoint,
 * and before the first waiting id. Version 1 had no taken messages.
 */
final class TransferFormat {
    static final long MAGIC = 0x5251584645520002L;
    static final int MAGIC_BYTES = Long.BYTES;
    static final int FRAME_HEADER_BYTES = 5;
    static final int FRAME_TRAILER_BYTES = 4;
    static final byte SNAPSHOT = 1;
    static final byte MESSAGES = 2;
    static final byte END = 3;
    /** The limit of the frames that are held in memory: all but the first. */
    static final int MAX_FRAME_BYTES = RecordFormat.MAX_PAYLOAD_BYTES;
    /** The bytes of the first frame before those of the state. */
    static final int SNAPSHOT_HEAD_BYTES = FRAME_HEADER_BYTES + 3 * Long.BYTES + Integer.BYTES;
    /** The limit of the first frame's payload after the state, which is held in memory. */
    static final int MAX_TAIL_BYTES = 32 << 20;
    /** Leaves a quarter of the tail to the configuration and the taken messages. */
    static final int MAX_QUEUES = 1 << 20;
    /** The largest state that fits the first frame's length with any tail. No larger one is written. */
    static final int MAX_STATE_BYTES = Integer.MAX_VALUE - SNAPSHOT_HEAD_BYTES - MAX_TAIL_BYTES;

    private static final int RANGE_BYTES = 3 * Long.BYTES;

    private TransferFormat() {}

    static byte[] frame(byte type, byte[] payload) {
        ByteBuffer b = ByteBuffer.allocate(FRAME_HEADER_BYTES + payload.length + FRAME_TRAILER_BYTES);
        b.put(type).putInt(payload.length).put(payload);
        b.putInt(Checksum.UNSALTED.of(b.array(), 0, FRAME_HEADER_BYTES + payload.length));
        return b.array();
    }

    /**
     * The beginning of a stream, around the bytes of the state.
     *
     * @param head the magic number, and the first frame up to the state
     * @param tail the rest of that frame
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Opening(byte[] head, byte[] tail) {}

    /** @param transferred its state must be in a file */
    static Opening opening(TransferredSnapshot transferred) {
        SnapshotFile file = transferred.file();
        StoredSnapshot snapshot = file.snapshot();
        StateInFile state = file.stateInFile();
        WireWriter tail = new WireWriter(256);
        file.writeMembersAndQueues(tail);
        tail.putInt(transferred.taken().size());
        for (MessageRange range : transferred.taken()) {
            tail.putLong(range.queueUid()).putLong(range.firstId()).putLong(range.count());
        }
        WireWriter head = new WireWriter(MAGIC_BYTES + SNAPSHOT_HEAD_BYTES).putLong(MAGIC);
        head.putByte(SNAPSHOT).putInt(SNAPSHOT_HEAD_BYTES - FRAME_HEADER_BYTES + state.size() + tail.size());
        head.putLong(snapshot.index()).putLong(snapshot.term()).putLong(snapshot.clusterTime());
        Opening opening = new Opening(
                head.putInt(state.size()).toByteArray(), tail.putInt(0).toByteArray());
        Checksum.UNSALTED.seal(opening.head(), MAGIC_BYTES, state, opening.tail());
        return opening;
    }

    /**
     * Decodes the first frame, and returns its snapshot with an empty state.
     *
     * @param head the frame up to the state
     * @param in its payload after the state
     */
    static TransferredSnapshot snapshot(ByteBuffer head, ByteBuffer in) {
        if (head.get(0) != SNAPSHOT) {
            throw new IllegalArgumentException("a frame of type " + head.get(0) + " in place of the snapshot");
        }
        long index = head.position(FRAME_HEADER_BYTES).getLong();
        long term = head.getLong();
        long time = head.getLong();
        EncodedState state = EncodedState.of(new byte[0]);
        byte[] configuration = SnapshotFile.bytes(in);
        List<LiveQueue> queues = SnapshotFile.queues(in);
        List<MessageRange> taken = ranges(in);
        SnapshotFile file = new SnapshotFile(
                new StoredSnapshot(index, term, time, state, configuration),
                index,
                0,
                index + 1,
                queues,
                SnapshotFile.NO_RUNS);
        TransferredSnapshot transferred = new TransferredSnapshot(file, taken);
        String invalid = in.hasRemaining() ? in.remaining() + " trailing bytes" : transferred.findInvalidField();
        if (invalid != null) {
            throw new IllegalArgumentException("invalid snapshot: " + invalid);
        }
        return transferred;
    }

    private static List<MessageRange> ranges(ByteBuffer in) {
        int count = in.getInt();
        if (count < 0 || count > in.remaining() / RANGE_BYTES) {
            throw new IllegalArgumentException(count + " ranges in " + in.remaining() + " bytes");
        }
        List<MessageRange> ranges = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ranges.add(new MessageRange(in.getLong(), in.getLong(), in.getLong()));
        }
        return ranges;
    }
}
