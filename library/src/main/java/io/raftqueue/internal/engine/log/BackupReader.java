package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireWriter.ChunkSink;
import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * Reads a backup sequentially and verifies its checksums, holding one frame of messages or one chunk of the
 * state in memory. The content must not be trusted
 * until {@link #readAll} has returned.
 */
public final class BackupReader {
    /**
     * A summary of a valid backup.
     *
     * @param bodies the number of bodies in it. That is not the number of messages, which only the state knows: the log also stores
     *     error texts and results, and keeps removed messages that lie between others
     * @param bytes its length
     */
    public record Content(BackupOrigin origin, long bodies, long bytes) {}

    /** Receives the backup's snapshot: the first frame in chunks, and each later one after it has been verified. */
    interface Sink {
        void accept(byte[] frame) throws IOException;
    }

    private final InputStream in;
    private final Sink sink;
    private final ChunkSink state;
    private long position;

    private BackupReader(InputStream in, Sink sink, ChunkSink state) {
        this.in = in;
        this.sink = sink;
        this.state = state;
    }

    /** Verifies a backup without changing anything. */
    public static Content check(InputStream in) throws IOException {
        return check(in, (bytes, count) -> {});
    }

    /** Like {@link #check(InputStream)}, and passes on the encoded state. */
    public static Content check(InputStream in, ChunkSink state) throws IOException {
        return readAll(in, frame -> {}, state);
    }

    /**
     * Restores a backup into an empty log. Atomic: after a crash the log is either unchanged or fully restored.
     *
     * @throws CorruptBackupException if the backup is incomplete or corrupt; the log is unchanged
     * @throws NoSpaceException if the disk is full; the log is unchanged
     */
    public static Content restore(InputStream in, SegmentedLog log) throws IOException {
        return restore(in, log, (bytes, count) -> {});
    }

    /** Like {@link #restore(InputStream, SegmentedLog)}, and passes on the encoded state. */
    public static Content restore(InputStream in, SegmentedLog log, ChunkSink state) throws IOException {
        try (IncomingSnapshot snapshot = log.receiveSnapshot()) {
            Content content = readAll(
                    in,
                    frame -> {
                        long next = snapshot.offset() + frame.length;
                        if (snapshot.write(snapshot.offset(), frame) != next) {
                            throw noSpace();
                        }
                    },
                    state);
            if (!snapshot.complete()) {
                throw noSpace();
            }
            snapshot.install();
            ClockCheckpoint clock = content.origin().clock();
            if (clock != null) {
                log.saveClockDurably(clock);
            }
            return content;
        }
    }

    private static NoSpaceException noSpace() {
        return new NoSpaceException(
                "not enough disk space for the backup: free some space or choose another directory", null);
    }

    /**
     * Reads a backup to its end.
     *
     * @throws CorruptBackupException if it is incomplete or corrupt; the caller must discard what the sink received
     */
    private static Content readAll(InputStream in, Sink sink, ChunkSink state) throws IOException {
        BackupReader reader = new BackupReader(in, sink, state);
        try {
            return reader.read();
        } catch (SnapshotFrameReader.DamagedFrameException damaged) {
            throw reader.corruption("its checksum does not match");
        } catch (IllegalArgumentException | BufferUnderflowException malformed) {
            throw reader.corruption("its content is invalid (" + malformed.getMessage() + ")");
        }
    }

    private CorruptBackupException corruption(String reason) {
        return new CorruptBackupException(reason + ", at byte " + position);
    }

    private Content read() throws IOException {
        long magic = ByteBuffer.wrap(bytes(Long.BYTES)).getLong();
        if (magic >>> 8 != BackupFormat.MAGIC >>> 8) {
            position = 0;
            throw corruption("it has no backup header");
        } else if (magic != BackupFormat.MAGIC) {
            throw new CorruptBackupException("it has format " + (magic & 0xFF)
                    + ", and this release reads up to 1: use the release that wrote it, or a newer one");
        }
        BackupOrigin origin = BackupFormat.decodeOrigin(payload(readFrame(), BackupFormat.ORIGIN));
        byte[] begin = bytes(TransferFormat.MAGIC_BYTES);
        if (ByteBuffer.wrap(begin).getLong() != TransferFormat.MAGIC) {
            throw corruption("its snapshot has an unsupported format");
        }
        sink.accept(begin);
        TransferredSnapshot snapshot = readFirstFrame();
        long bodies = readMessages(snapshot.messages());
        byte[] last = readFrame();
        if (ByteBuffer.wrap(payload(last, TransferFormat.END)).getLong() != bodies) {
            throw corruption("messages are missing");
        }
        sink.accept(last);
        long end = position;
        if (in.read() >= 0) {
            throw corruption("it has trailing data");
        }
        return new Content(origin, bodies, end);
    }

    private TransferredSnapshot readFirstFrame() throws IOException {
        SnapshotFrameReader frame = new SnapshotFrameReader(
                (bytes, from, count) -> state.accept(Arrays.copyOfRange(bytes, from, from + count), count));
        while (true) {
            byte[] chunk = bytes(Math.min(frame.missing(), StateInFile.CHUNK_BYTES));
            frame.read(chunk, 0, chunk.length);
            sink.accept(chunk);
            TransferredSnapshot snapshot = frame.snapshot();
            if (snapshot != null) {
                return snapshot;
            }
        }
    }

    private long readMessages(List<MessageRange> ranges) throws IOException {
        long all = 0;
        for (MessageRange range : ranges) {
            for (long id = range.firstId(); id < range.end(); ) {
                byte[] frame = readFrame();
                byte[] payload = payload(frame, TransferFormat.MESSAGES);
                int count = CompactedFile.messagesIn(payload);
                ByteBuffer b = ByteBuffer.wrap(payload);
                if (b.getLong(0) != range.queueUid() || b.getLong(8) != id || count > range.end() - id) {
                    throw corruption("messages are missing");
                }
                sink.accept(frame);
                id += count;
            }
            all += range.count();
        }
        return all;
    }

    /** Reads the next frame and verifies its checksum. */
    private byte[] readFrame() throws IOException {
        byte[] head = bytes(TransferFormat.FRAME_HEADER_BYTES);
        int length = ByteBuffer.wrap(head).getInt(1);
        if (length < 0 || length > TransferFormat.MAX_FRAME_BYTES) {
            throw corruption("its checksum does not match");
        }
        byte[] rest = bytes(length + TransferFormat.FRAME_TRAILER_BYTES);
        byte[] frame = ByteBuffer.allocate(head.length + rest.length)
                .put(head)
                .put(rest)
                .array();
        int end = head.length + length;
        if (ByteBuffer.wrap(frame).getInt(end) != Checksum.UNSALTED.of(frame, 0, end)) {
            throw corruption("its checksum does not match");
        }
        return frame;
    }

    private byte[] payload(byte[] frame, byte type) throws IOException {
        if (frame[0] != type) {
            throw corruption("found a frame of type " + frame[0] + " where type " + type + " was expected");
        }
        int end = frame.length - TransferFormat.FRAME_TRAILER_BYTES;
        return Arrays.copyOfRange(frame, TransferFormat.FRAME_HEADER_BYTES, end);
    }

    /**
     * Reads exactly {@code count} bytes. The buffer grows as data arrives, so a corrupt length cannot exhaust memory.
     */
    private byte[] bytes(int count) throws IOException {
        byte[] read = in.readNBytes(count);
        position += read.length;
        if (read.length < count) {
            throw corruption(position == 0 ? "it is empty" : "it is truncated");
        }
        return read;
    }
}
