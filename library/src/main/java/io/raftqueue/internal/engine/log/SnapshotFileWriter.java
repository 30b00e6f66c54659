package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Writes a {@link SnapshotFile} under a temporary name: first the state, as it is produced or received, and then the
 * fields around it. Closing deletes the file unless it was published. Not thread-safe.
 */
final class SnapshotFileWriter implements AutoCloseable {
    /** One fsync of a whole large state would delay those of the log, on which every call waits. */
    private static final int FORCE_EVERY_BYTES = 8 << 20;

    private final DiskDirectory disk;
    private final String temporary;
    private final CRC32C stateCrc = new CRC32C();
    private @Nullable DiskFile file;
    private int stateBytes;
    private int forcedBytes;

    /** @param index names the temporary file, which is created at the first write */
    SnapshotFileWriter(DiskDirectory disk, long index) {
        this.disk = disk;
        this.temporary = SnapshotFile.fileName(index) + DataDirectory.TEMPORARY;
    }

    /** Writes a whole state. */
    void write(EncodedState state) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(StateInFile.CHUNK_BYTES);
        try {
            state.writeTo((bytes, count) -> {
                for (int from = 0; from < count; ) {
                    int length = Math.min(count - from, buffer.remaining());
                    buffer.put(bytes, from, length);
                    from += length;
                    if (!buffer.hasRemaining()) {
                        flush(buffer);
                    }
                }
            });
            flush(buffer);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private void flush(ByteBuffer buffer) {
        try {
            int from = buffer.arrayOffset();
            append(buffer.array(), from, buffer.position());
            forceIfDue();
            buffer.clear();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Appends bytes to the state. After a full disk the call can be repeated. */
    void append(byte[] bytes, int from, int count) throws IOException {
        if (count > TransferFormat.MAX_STATE_BYTES - stateBytes) {
            throw tooLarge(
                    "its state has more than " + TransferFormat.MAX_STATE_BYTES + " bytes",
                    "consume or purge delayed, grouped, retried and dead messages");
        }
        write(ByteBuffer.wrap(bytes, from, count), (long) SnapshotFile.HEAD_BYTES + stateBytes);
        stateCrc.update(bytes, from, count);
        stateBytes += count;
    }

    /** Fsyncs if much was appended. After a full disk the written bytes may be lost, so the writer must be closed. */
    void forceIfDue() throws IOException {
        if (stateBytes - forcedBytes >= FORCE_EVERY_BYTES) {
            file().force();
            forcedBytes = stateBytes;
        }
    }

    /**
     * Completes, fsyncs and renames the file. The rename is durable after the next directory fsync. After a failure
     * the writer must be closed.
     *
     * @param fields everything but the state, for which the written bytes are used
     * @return the same snapshot, with its state and runs in the file
     */
    SnapshotFile publish(SnapshotFile fields, Checksum checksum, FailureGate gate) throws IOException {
        if (fields.queues().size() > TransferFormat.MAX_QUEUES) {
            throw tooLarge("it has more than " + TransferFormat.MAX_QUEUES + " queues", "delete queues");
        }
        String name = SnapshotFile.fileName(fields.snapshot().index());
        StateInFile state =
                new StateInFile(disk, gate, name, SnapshotFile.HEAD_BYTES, stateBytes, (int) stateCrc.getValue());
        WireWriter lists = new WireWriter(256);
        fields.writeMembersAndQueues(lists);
        long listsStart = state.position() + stateBytes;
        write(ByteBuffer.wrap(lists.backing(), 0, lists.size()), listsStart);
        int listsCrc = Checksum.plain(lists.backing(), 0, lists.size());

        FileAppender end = new FileAppender(disk, file(), listsStart + lists.size());
        end.append(fields.runs());
        StateInFile runs = new StateInFile(disk, gate, name, listsStart + lists.size(), end.size(), end.crc());

        byte[] head = fields.encodeHead(stateBytes, lists.size() + runs.size() + Integer.BYTES);
        int crc = Checksum.concat(checksum.of(head, 0, head.length), state.crc(), stateBytes);
        crc = Checksum.concat(crc, listsCrc, lists.size());
        end.appendInt(Checksum.concat(crc, runs.crc(), runs.size()));
        end.flush();
        write(ByteBuffer.wrap(head), 0);
        DiskFile complete = file();
        complete.force();
        complete.close(); // Windows does not rename every open file
        disk.rename(temporary, name);
        file = null;
        return fields.withState(state).withRuns(runs);
    }

    private void write(ByteBuffer bytes, long position) throws IOException {
        SegmentPreallocator.requireFreeSpace(disk, bytes.remaining());
        file().writeFully(bytes, position);
    }

    private DiskFile file() throws IOException {
        DiskFile open = file;
        if (open == null) {
            disk.delete(temporary);
            open = disk.create(temporary);
            file = open;
        }
        return open;
    }

    private NoSpaceException tooLarge(String cause, String remedy) {
        return new NoSpaceException(
                "a snapshot in " + disk.path() + " is too large for its format, because " + cause
                        + ". The previous snapshot remains, and the log grows until a new one fits: " + remedy
                        + ", or move queues to another cluster",
                null);
    }

    @Override
    public void close() throws IOException {
        DiskFile unpublished = file;
        if (unpublished != null) {
            file = null;
            unpublished.close();
            disk.delete(temporary);
        }
    }
}
