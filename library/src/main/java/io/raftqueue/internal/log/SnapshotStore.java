package io.raftqueue.internal.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.log.disk.DiskDirectory;
import io.raftqueue.internal.log.disk.DiskFile;
import io.raftqueue.internal.log.disk.DiskFullException;
import io.raftqueue.internal.wire.WireWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Publishes snapshots. It fsyncs, in order, the data that a snapshot depends on (the log up to its index and the
 * summaries of full segments), the snapshot file, and the directory. Only then may older data be deleted.
 */
final class SnapshotStore {
    private final LogComponents parts;

    /** The lock to publish, install, copy or delete files. */
    final ReentrantLock publishing = new ReentrantLock();

    private volatile SnapshotFile newest;

    /** The number of readers of each snapshot file, by index. A replaced file is deleted after its last reader. */
    @GuardedBy("this")
    private final Map<Long, Integer> readers = new HashMap<>();

    SnapshotStore(LogComponents parts, SnapshotFile newest) {
        this.parts = parts;
        this.newest = newest;
    }

    /** Returns the newest published snapshot, or {@link SnapshotFile#NONE}. */
    static SnapshotFile find(DiskDirectory disk, Checksum checksum, FailureGate gate) throws IOException {
        String newest = null;
        long highest = -1;
        for (String name : disk.list()) {
            long index = SnapshotFile.indexOf(name);
            if (index > highest) {
                newest = name;
                highest = index;
            }
        }
        return newest == null ? SnapshotFile.NONE : SnapshotFile.read(disk, newest, checksum, gate);
    }

    /** Returns the newest snapshot. Its state is readable until it is replaced, or while it is retained. */
    SnapshotFile newest() {
        return newest;
    }

    /**
     * Returns the disk space to keep free in addition to the watermark. Only the next snapshot lets segments be deleted,
     * and it is written beside the newest. The {@link DiskReserve} covers a small one.
     */
    long spaceForNext() {
        int bytes = newest.snapshot().state().size();
        return bytes > parts.options.segmentBytes() ? bytes : 0;
    }

    /** Keeps the file of a snapshot until {@link #release}. Returns false if it is already gone. */
    synchronized boolean retain(long index) {
        if (!isNeeded(index)) {
            return false;
        }
        readers.merge(index, 1, Integer::sum);
        return true;
    }

    void release(long index) {
        synchronized (this) {
            readers.computeIfPresent(index, (unused, count) -> count == 1 ? null : count - 1);
            if (isNeeded(index)) {
                return;
            }
        }
        try {
            if (!parts.gate.isClosed() && parts.gate.cause() == null) { // otherwise the next start deletes it
                parts.disk.delete(SnapshotFile.fileName(index));
            }
        } catch (DiskFullException full) {
            // Windows needs space to mark a file that another program has open. The next start deletes it.
        } catch (IOException e) {
            throw parts.gate.fail("deleting the snapshot of entry " + index, e);
        }
    }

    @GuardedBy("this")
    private boolean isNeeded(long index) {
        return index == newest.snapshot().index() || readers.containsKey(index);
    }

    void publish(SnapshotDraft draft) {
        publishing.lock();
        try {
            parts.gate.check();
            long index = draft.snapshot().index();
            if (index <= newest.snapshot().index()) {
                return;
            }
            if (index > parts.writer.written()) {
                throw new IllegalArgumentException(
                        "a snapshot of entry " + index + ", but the log ends with " + parts.writer.written());
            }
            parts.writer.sync();
            long runsFrom = summarize(index);
            WireWriter runs = new WireWriter(1024);
            parts.messages.writeRuns(runs, runsFrom, index);
            SnapshotFile fields = new SnapshotFile(
                    draft.snapshot(),
                    newest.logStart(),
                    newest.firstSegment(),
                    runsFrom,
                    draft.live(),
                    runs.toByteArray());
            parts.reserve.useFor(() -> {
                try (SnapshotFileWriter file = new SnapshotFileWriter(parts.disk, index)) {
                    file.write(draft.snapshot().state());
                    put(fields, file);
                }
            });
            parts.messages.onSnapshotPublished(draft);
        } catch (DiskFullException e) {
            throw new NoSpaceException(
                    "not enough disk space for a snapshot in " + parts.disk.path() + " (" + e.getMessage()
                            + "): the previous snapshot remains",
                    e);
        } catch (IOException e) {
            throw parts.gate.fail(
                    "publishing the snapshot of entry " + draft.snapshot().index(), e);
        } finally {
            publishing.unlock();
        }
    }

    /** Writes the summaries of full segments up to the index. Returns the first entry that is in no summary. */
    private long summarize(long index) throws IOException {
        long runsFrom = newest.logStart() + 1;
        List<Segment> written = new ArrayList<>();
        for (Segment segment : parts.writer.fullSegmentsUpTo(index)) {
            if (!segment.isSummarized()) {
                byte[] summary = SegmentSummary.encode(
                        segment,
                        parts.terms,
                        parts.internal,
                        parts.checksum,
                        out -> parts.messages.writeRuns(out, segment.firstIndex(), segment.lastIndex()));
                writeDurably(SegmentSummary.fileName(segment), summary);
                written.add(segment);
            }
            runsFrom = segment.lastIndex() + 1;
        }
        if (!written.isEmpty()) {
            parts.disk.sync();
            written.forEach(Segment::markSummarized); // only now, because the directory fsync may fail on a full disk
        }
        return Math.max(runsFrom, newest.runsFrom());
    }

    /**
     * Publishes a snapshot in place of the newest. If the disk is full, the previous one stays valid. After the rename
     * any error is fatal, because it is unknown which of the two a restart would find.
     *
     * @param file has received the whole state
     */
    void put(SnapshotFile fields, SnapshotFileWriter file) throws IOException {
        long old = newest.snapshot().index();
        SnapshotFile published = file.publish(fields, parts.checksum, parts.gate);
        try {
            parts.disk.sync();
            boolean beingRead;
            synchronized (this) {
                newest = published;
                beingRead = isNeeded(old);
            }
            if (!beingRead) {
                parts.disk.delete(SnapshotFile.fileName(old));
            }
        } catch (DiskFullException e) {
            throw new IOException("the snapshot was renamed, but " + e.getMessage(), e);
        }
    }

    private void writeDurably(String name, byte[] bytes) throws IOException {
        String temporary = name + DataDirectory.TEMPORARY;
        try {
            writeTemporary(temporary, bytes);
        } catch (DiskFullException full) {
            parts.disk.delete(temporary);
            if (!parts.reserve.release(full)) {
                throw full;
            }
            writeTemporary(temporary, bytes);
        }
        parts.disk.rename(temporary, name);
    }

    private void writeTemporary(String temporary, byte[] bytes) throws IOException {
        SegmentPreallocator.requireFreeSpace(parts.disk, bytes.length);
        parts.disk.delete(temporary);
        try (DiskFile file = parts.disk.create(temporary)) {
            file.writeFully(ByteBuffer.wrap(bytes), 0);
            file.force();
        }
    }
}
