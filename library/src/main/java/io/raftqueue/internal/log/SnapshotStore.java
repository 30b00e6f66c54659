package io.raftqueue.internal.log;

import io.raftqueue.internal.log.disk.DiskDirectory;
import io.raftqueue.internal.log.disk.DiskFile;
import io.raftqueue.internal.log.disk.DiskFullException;
import io.raftqueue.internal.wire.WireWriter;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Publishes snapshots. It fsyncs, in order, the data that a snapshot depends on (the log up to its index and the
 * summaries of full segments), the snapshot file, and the directory. Only then may older data be deleted.
 */
final class SnapshotStore {
    private final LogComponents parts;

    /** The lock to publish, install, copy or delete files. */
    final ReentrantLock publishing = new ReentrantLock();

    /** The newest snapshot without its state. */
    private volatile SnapshotFile newest;
    /** The newest snapshot with its state, until memory runs low. */
    private volatile SoftReference<SnapshotFile> newestWithState;

    SnapshotStore(LogComponents parts, SnapshotFile newest) {
        this.parts = parts;
        this.newest = newest.withoutState();
        this.newestWithState = new SoftReference<>(newest);
    }

    /** Returns the newest published snapshot, or {@link SnapshotFile#NONE}. */
    static SnapshotFile find(DiskDirectory disk, Checksum checksum) throws IOException {
        String newest = null;
        long highest = -1;
        for (String name : disk.list()) {
            long index = SnapshotFile.indexOf(name);
            if (index > highest) {
                newest = name;
                highest = index;
            }
        }
        return newest == null ? SnapshotFile.NONE : SnapshotFile.read(disk, newest, checksum);
    }

    /** Returns the newest snapshot with an empty state. */
    SnapshotFile newest() {
        return newest;
    }

    /** Returns the newest snapshot with its state, reading the file if the state is no longer cached. */
    @SuppressWarnings("ReferenceEquality") // whether a newer one was published meanwhile
    SnapshotFile newestWithState() {
        while (true) {
            SnapshotFile cached = newestWithState.get();
            SnapshotFile current = newest;
            long index = current.snapshot().index();
            if (cached != null || index == 0) {
                return cached == null ? current : cached;
            }
            try {
                SnapshotFile read = SnapshotFile.read(parts.disk, SnapshotFile.fileName(index), parts.checksum);
                return read;
            } catch (IOException e) {
                if (newest.snapshot().index() == index) { // else it was deleted, because there is a newer one
                    throw parts.gate.fail("reading the snapshot of entry " + index, e);
                }
            }
        }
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
            put(new SnapshotFile(
                    draft.snapshot(),
                    newest.logStart(),
                    newest.firstSegment(),
                    runsFrom,
                    draft.live(),
                    runs.toByteArray()));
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
                writeDurably(SegmentSummary.fileName(segment), List.of(summary));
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
     */
    void put(SnapshotFile file) throws IOException {
        String old = SnapshotFile.fileName(newest.snapshot().index());
        writeDurably(SnapshotFile.fileName(file.snapshot().index()), file.encode(parts.checksum));
        try {
            parts.disk.sync();
            newestWithState = new SoftReference<>(file);
            newest = file.withoutState();
            parts.disk.delete(old);
        } catch (DiskFullException e) {
            throw new IOException("the snapshot was renamed, but " + e.getMessage(), e);
        }
    }

    private void writeDurably(String name, List<byte[]> bytes) throws IOException {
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

    private void writeTemporary(String temporary, List<byte[]> chunks) throws IOException {
        SegmentPreallocator.requireFreeSpace(
                parts.disk, chunks.stream().mapToLong(chunk -> chunk.length).sum());
        parts.disk.delete(temporary);
        try (DiskFile file = parts.disk.create(temporary)) {
            long at = 0;
            for (byte[] chunk : chunks) {
                file.writeFully(ByteBuffer.wrap(chunk), at);
                at += chunk.length;
            }
            file.force();
        }
    }
}
