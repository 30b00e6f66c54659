package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot file, {@code snapshot-<index>.snap}. {@link SnapshotFileWriter} writes it under a temporary name, fsyncs
 * and renames it, and then the directory is fsynced. The state and the runs stay in the file; this record holds the rest.
 *
 * <pre>
 *  0  i64  "RQSNAP", 0, version 1
 *  8  i64  total length
 * 16  i64  index, term, cluster time
 * 40  i64  index after which this log begins (0, or that of an installed snapshot)
 * 48  i64  first segment: those with lower numbers are obsolete
 * 56  i64  first entry whose runs are in here; those of entries before are in summaries
 * 64  i32  length, state
 *  …  i32  length, configuration
 *  …  i32  number of queues; for each: i64 uid, i64 first waiting id, i64 next id
 *  …       the {@link RunTable} of the entries from there on, which are in one segment
 *  …  u32  CRC-32C of the incarnation and the bytes before
 * </pre>
 *
 * @param runs as {@link MessageIndex#encodeRuns} produces them
 */
record SnapshotFile(
        StoredSnapshot snapshot,
        long logStart,
        long firstSegment,
        long runsFrom,
        List<LiveQueue> queues,
        EncodedState runs) {
    private static final long MAGIC = 0x5251534E41500001L;
    private static final String PREFIX = "snapshot-";
    private static final String SUFFIX = ".snap";
    /** The largest index in a file name: see {@link #indexOf}. */
    private static final long MAX_INDEX = 999_999_999_999_999_999L;

    private static final int STATE_OFFSET = 64;
    /** The number of bytes before those of the state. */
    static final int HEAD_BYTES = STATE_OFFSET + Integer.BYTES;

    /** The waiting messages of one queue: {@code head <= id < next}. */
    record LiveQueue(long uid, long head, long next) {
        MessageRange waiting() {
            return new MessageRange(uid, head, next - head);
        }
    }

    /** A field with an invalid value, and its offset in the file. */
    record InvalidField(long offset, String description) {}

    static final EncodedState NO_RUNS = EncodedState.of(new byte[1]);

    static final SnapshotFile NONE = new SnapshotFile(
            new StoredSnapshot(0, 0, 0, EncodedState.of(new byte[0]), new byte[0]), 0, 0, 1, List.of(), NO_RUNS);

    static String fileName(long index) {
        String digits = Long.toString(index);
        return PREFIX + "0".repeat(Math.max(0, 12 - digits.length())) + digits + SUFFIX;
    }

    static boolean isName(String name) {
        return indexOf(name) >= 0;
    }

    /** Returns the index in a name, or -1 if it is not a snapshot's. */
    static long indexOf(String name) {
        if (!name.startsWith(PREFIX) || !name.endsWith(SUFFIX)) {
            return -1;
        }
        String digits = name.substring(PREFIX.length(), name.length() - SUFFIX.length());
        return digits.matches("[0-9]{12,18}") ? Long.parseLong(digits) : -1;
    }

    /** Encodes the fields before the bytes of the state. */
    byte[] encodeHead(int stateBytes, int tailBytes) {
        WireWriter head = new WireWriter(HEAD_BYTES);
        head.putLong(MAGIC).putLong((long) HEAD_BYTES + stateBytes + tailBytes);
        head.putLong(snapshot.index()).putLong(snapshot.term()).putLong(snapshot.clusterTime());
        head.putLong(logStart).putLong(firstSegment).putLong(runsFrom);
        return head.putInt(stateBytes).toByteArray();
    }

    /** Writes the configuration and the queues in the layout shared with transfers. */
    void writeMembersAndQueues(WireWriter out) {
        out.putInt(snapshot.configuration().length).putBytes(snapshot.configuration());
        out.putInt(queues.size());
        for (LiveQueue queue : queues) {
            out.putLong(queue.uid()).putLong(queue.head()).putLong(queue.next());
        }
    }

    /** Returns a copy with another encoded configuration. */
    SnapshotFile withConfiguration(byte[] members) {
        var copy = new StoredSnapshot(
                snapshot.index(), snapshot.term(), snapshot.clusterTime(), snapshot.state(), members);
        return new SnapshotFile(copy, logStart, firstSegment, runsFrom, queues, runs);
    }

    SnapshotFile withState(EncodedState state) {
        var copy = new StoredSnapshot(
                snapshot.index(), snapshot.term(), snapshot.clusterTime(), state, snapshot.configuration());
        return new SnapshotFile(copy, logStart, firstSegment, runsFrom, queues, runs);
    }

    SnapshotFile withRuns(EncodedState stored) {
        return new SnapshotFile(snapshot, logStart, firstSegment, runsFrom, queues, stored);
    }

    /**
     * Returns the first entry that a start from this snapshot needs. Its own last entry is among them, because the log may be truncated
     * right after it, and must have a last entry.
     */
    long firstNeededEntry() {
        return Math.min(snapshot.index(), runsFrom);
    }

    /** Returns the place of the runs of a snapshot that was read or published. */
    RunTable.Region runsInFile() {
        StateInFile stored = (StateInFile) runs;
        return new RunTable.Region(stored.name(), stored.position(), stored.size());
    }

    /** Returns the state of a snapshot that was read or published. */
    StateInFile stateInFile() {
        return (StateInFile) snapshot.state();
    }

    /**
     * Verifies the whole file and reads all but the state and the runs.
     *
     * @param gate is failed if the state cannot be read later
     */
    static SnapshotFile read(DiskDirectory disk, String name, Checksum checksum, FailureGate gate) throws IOException {
        SnapshotFile found;
        try (DiskFile file = disk.open(name)) {
            ByteBuffer head = readHead(disk, name, file, checksum);
            int stateBytes = head.getInt(STATE_OFFSET);
            long tailStart = (long) HEAD_BYTES + stateBytes;
            int tailBytes = (int) (head.getLong(8) - tailStart - Integer.BYTES);
            // The tail is loaded only after the check: by a damaged length, it might include most of the state.
            int stateCrc = StateInFile.scan(file, HEAD_BYTES, stateBytes, (bytes, count) -> {});
            int tailCrc = StateInFile.scan(file, tailStart, tailBytes, (bytes, count) -> {});
            CRC32C headCrc = checksum.start();
            headCrc.update(head.flip());
            int upToTail = Checksum.concat((int) headCrc.getValue(), stateCrc, stateBytes);
            ByteBuffer stored = Rereads.confirmed(file, tailStart + tailBytes, Integer.BYTES);
            if (stored.getInt(0) != Checksum.concat(upToTail, tailCrc, tailBytes)) {
                throw corruption(disk, name, "its checksum does not match", null);
            }
            long end = tailStart + tailBytes;
            long runsStart = skipList(file, skipList(file, tailStart, 1, end), 3 * Long.BYTES, end);
            ByteBuffer tail = Rereads.confirmed(file, tailStart, (int) (runsStart - tailStart));
            int runBytes = (int) (end - runsStart);
            int runsCrc = StateInFile.scan(file, runsStart, runBytes, (bytes, count) -> {});
            found = decode(
                    head.position(16),
                    new StateInFile(disk, gate, name, HEAD_BYTES, stateBytes, stateCrc),
                    tail.flip(),
                    new StateInFile(disk, gate, name, runsStart, runBytes, runsCrc));
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            throw corruption(disk, name, "its content does not fit its checksum", e);
        }
        InvalidField invalid = found.findInvalidField();
        if (invalid != null) {
            throw new CorruptLogException(disk, name, invalid.offset(), invalid.description() + " cannot be");
        }
        if (!fileName(found.snapshot.index()).equals(name)) {
            throw corruption(disk, name, "it was written as " + fileName(found.snapshot.index()), null);
        }
        return found;
    }

    /** Returns the position after a count and that many items, which must end within the limit. */
    private static long skipList(DiskFile file, long position, int itemBytes, long limit) throws IOException {
        ByteBuffer count = Rereads.confirmed(file, position, Integer.BYTES);
        long end = position + Integer.BYTES + Integer.toUnsignedLong(count.getInt(0)) * itemBytes;
        if (end > limit) {
            throw new IllegalArgumentException("a length of " + count.getInt(0));
        }
        return end;
    }

    /** Reads the fields before the state, and checks that their lengths fit the file. */
    private static ByteBuffer readHead(DiskDirectory disk, String name, DiskFile file, Checksum checksum)
            throws IOException {
        long length = file.size();
        ByteBuffer head = Rereads.confirmed(file, 0, (int) Math.min(length, HEAD_BYTES));
        if (length >= 8
                && head.getLong(0) >>> 8 == MAGIC >>> 8
                && head.getLong(0) > MAGIC
                && !isIntactExceptForVersion(file, checksum)) {
            throw new WrongDirectoryException(disk.path() + "/" + name + " has format " + (head.getLong(0) & 0xFF)
                    + ", this release reads up to 1: start the release that wrote it, or a newer one");
        }
        if (length >= 80 && head.getLong(0) == MAGIC && head.getLong(8) == length) {
            int stateBytes = head.getInt(STATE_OFFSET);
            long tailBytes = length - HEAD_BYTES - stateBytes;
            if (stateBytes >= 0 && tailBytes >= Integer.BYTES && tailBytes <= Integer.MAX_VALUE) {
                return head;
            }
        }
        throw corruption(disk, name, "its checksum does not match", null);
    }

    /** Tells a damaged version from that of a newer release, whose checksum would cover the newer version. */
    private static boolean isIntactExceptForVersion(DiskFile file, Checksum checksum) throws IOException {
        long end = file.size() - Integer.BYTES;
        if (end < Long.BYTES || end > Integer.MAX_VALUE) {
            return false;
        }
        CRC32C crc = checksum.start();
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, MAGIC));
        int restBytes = (int) end - Long.BYTES;
        int restCrc = StateInFile.scan(file, Long.BYTES, restBytes, (bytes, count) -> {});
        ByteBuffer stored = Rereads.confirmed(file, end, Integer.BYTES);
        return stored.getInt(0) == Checksum.concat((int) crc.getValue(), restCrc, restBytes);
    }

    /** Returns the first invalid value, or null if there is none. The runs are checked when they are restored. */
    @Nullable
    InvalidField findInvalidField() {
        long index = snapshot.index();
        if (index <= 0 || index > MAX_INDEX) {
            return new InvalidField(16, "index " + index);
        }
        if (snapshot.term() < 0) {
            return new InvalidField(24, "term " + snapshot.term());
        }
        if (snapshot.clusterTime() < 0) {
            return new InvalidField(32, "cluster time " + snapshot.clusterTime());
        }
        if (logStart < 0 || logStart > index) {
            return new InvalidField(40, "a log that begins after entry " + logStart + " and reaches entry " + index);
        }
        if (firstSegment < 0 || firstSegment > MAX_INDEX) {
            return new InvalidField(48, "first segment " + firstSegment);
        }
        if (runsFrom <= logStart || runsFrom > index + 1) {
            return new InvalidField(56, "runs from entry " + runsFrom + " of " + (logStart + 1) + " to " + index);
        }
        return findInvalidQueue();
    }

    private @Nullable InvalidField findInvalidQueue() {
        long at = STATE_OFFSET + 12L + snapshot.state().size() + snapshot.configuration().length;
        long waiting = 0;
        for (int i = 0; i < queues.size(); i++) {
            LiveQueue queue = queues.get(i);
            boolean ascending = i == 0 || queue.uid() > queues.get(i - 1).uid();
            waiting += queue.next() - queue.head();
            if (!ascending || queue.head() < 0 || queue.next() < queue.head() || waiting < 0) {
                return new InvalidField(
                        at + 24L * i,
                        "queue " + queue.uid() + " with messages " + queue.head() + " to " + (queue.next() - 1));
            }
        }
        return null;
    }

    private static SnapshotFile decode(ByteBuffer head, EncodedState state, ByteBuffer in, EncodedState runs) {
        long index = head.getLong();
        long term = head.getLong();
        long time = head.getLong();
        long logStart = head.getLong();
        long firstSegment = head.getLong();
        long runsFrom = head.getLong();
        byte[] configuration = bytes(in);
        List<LiveQueue> queues = queues(in);
        return new SnapshotFile(
                new StoredSnapshot(index, term, time, state, configuration),
                logStart,
                firstSegment,
                runsFrom,
                queues,
                runs);
    }

    static byte[] bytes(ByteBuffer in) {
        int length = in.getInt();
        if (length < 0 || length > in.remaining()) {
            throw new IllegalArgumentException("a length of " + length);
        }
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }

    static List<LiveQueue> queues(ByteBuffer in) {
        int count = in.getInt();
        if (count < 0) {
            throw new IllegalArgumentException(count + " queues");
        }
        List<LiveQueue> queues = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            queues.add(new LiveQueue(in.getLong(), in.getLong(), in.getLong()));
        }
        return queues;
    }

    private static CorruptLogException corruption(
            DiskDirectory disk, String name, String description, @Nullable Throwable cause) {
        return new CorruptLogException(disk.path(), name, 0, description, cause);
    }
}
