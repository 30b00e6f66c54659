package io.raftqueue.internal.log;

import io.raftqueue.internal.log.SnapshotFile.LiveQueue;
import io.raftqueue.internal.wire.WireWriter;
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
    static final int MAX_FRAME_BYTES = RecordFormat.MAX_PAYLOAD_BYTES;
    private static final int RANGE_BYTES = 3 * Long.BYTES;

    private TransferFormat() {}

    static byte[] frame(byte type, byte[] payload) {
        ByteBuffer b = ByteBuffer.allocate(FRAME_HEADER_BYTES + payload.length + FRAME_TRAILER_BYTES);
        b.put(type).putInt(payload.length).put(payload);
        b.putInt(Checksum.UNSALTED.of(b.array(), 0, FRAME_HEADER_BYTES + payload.length));
        return b.array();
    }

    static byte[] snapshotFrame(TransferredSnapshot transferred) {
        SnapshotFile file = transferred.file();
        StoredSnapshot snapshot = file.snapshot();
        WireWriter out = new WireWriter(256 + snapshot.state().length);
        out.putLong(snapshot.index()).putLong(snapshot.term()).putLong(snapshot.clusterTime());
        file.writeContent(out);
        out.putInt(transferred.taken().size());
        for (MessageRange range : transferred.taken()) {
            out.putLong(range.queueUid()).putLong(range.firstId()).putLong(range.count());
        }
        return frame(SNAPSHOT, out.toByteArray());
    }

    static TransferredSnapshot snapshot(byte[] payload) {
        ByteBuffer in = ByteBuffer.wrap(payload);
        long index = in.getLong();
        long term = in.getLong();
        long time = in.getLong();
        byte[] state = SnapshotFile.bytes(in);
        byte[] configuration = SnapshotFile.bytes(in);
        List<LiveQueue> queues = SnapshotFile.queues(in);
        List<MessageRange> taken = ranges(in);
        SnapshotFile file = new SnapshotFile(
                new StoredSnapshot(index, term, time, state, configuration), index, 0, index + 1, queues, new byte[1]);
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
