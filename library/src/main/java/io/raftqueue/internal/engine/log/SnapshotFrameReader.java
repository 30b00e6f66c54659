package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads the first frame of a {@link TransferFormat} stream in pieces. The frame has three parts: a head of fixed size,
 * the state, which is passed on and not kept, and a tail that ends with the checksum.
 */
final class SnapshotFrameReader {
    /** Receives the state, before the frame's checksum is verified. */
    interface StateSink {
        void accept(byte[] bytes, int from, int count) throws IOException;
    }

    /** The frame's checksum does not match, or its lengths cannot be those that were written. */
    static final class DamagedFrameException extends IllegalArgumentException {
        private static final long serialVersionUID = 1L;

        DamagedFrameException() {
            super("its checksum does not match");
        }
    }

    private final StateSink state;
    private final CRC32C crc = Checksum.UNSALTED.start();
    private final ByteBuffer head = ByteBuffer.allocate(TransferFormat.SNAPSHOT_HEAD_BYTES);
    /** Grows as data arrives, so that a damaged length allocates nothing. */
    private final WireWriter tail = new WireWriter(256);

    private int stateMissing;
    private int tailBytes;
    private @Nullable TransferredSnapshot snapshot;

    SnapshotFrameReader(StateSink state) {
        this.state = state;
    }

    /** Returns the verified snapshot with an empty state, or null until the whole frame was read. */
    @Nullable
    TransferredSnapshot snapshot() {
        return snapshot;
    }

    /** Returns the number of bytes up to the end of the current part. */
    int missing() {
        if (head.hasRemaining()) {
            return head.remaining();
        }
        return stateMissing > 0 ? stateMissing : tailBytes - tail.size();
    }

    /**
     * Reads at most {@link #missing} of the bytes, and returns their number. If the sink throws, none were read.
     *
     * @throws IllegalArgumentException if the frame is damaged or invalid
     * @throws java.nio.BufferUnderflowException if it ends before its last field
     */
    int read(byte[] bytes, int from, int available) throws IOException {
        int count = Math.min(available, missing());
        if (head.hasRemaining()) {
            head.put(bytes, from, count);
            if (!head.hasRemaining()) {
                onHead();
            }
        } else if (stateMissing > 0) {
            state.accept(bytes, from, count);
            crc.update(bytes, from, count);
            stateMissing -= count;
        } else {
            tail.putBytes(bytes, from, count);
            if (tail.size() == tailBytes) {
                onTail();
            }
        }
        return count;
    }

    private void onHead() {
        int stateBytes = head.getInt(head.capacity() - Integer.BYTES);
        long rest = (long) head.getInt(1) + TransferFormat.FRAME_HEADER_BYTES - head.capacity() - stateBytes;
        if (stateBytes < 0
                || stateBytes > TransferFormat.MAX_STATE_BYTES
                || rest < 0
                || rest > TransferFormat.MAX_TAIL_BYTES) {
            throw new DamagedFrameException();
        }
        crc.update(head.flip());
        stateMissing = stateBytes;
        tailBytes = (int) rest + TransferFormat.FRAME_TRAILER_BYTES;
    }

    private void onTail() {
        int end = tailBytes - TransferFormat.FRAME_TRAILER_BYTES;
        crc.update(tail.backing(), 0, end);
        if (ByteBuffer.wrap(tail.backing()).getInt(end) != (int) crc.getValue()) {
            throw new DamagedFrameException();
        }
        snapshot = TransferFormat.snapshot(head.flip(), ByteBuffer.wrap(tail.backing(), 0, end));
        head.position(head.limit());
    }
}
