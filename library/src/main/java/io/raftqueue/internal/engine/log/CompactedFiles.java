package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The compacted files, oldest first. The {@link MessageIndex} knows which one a message is read from. */
final class CompactedFiles {
    private static final long SEQUENCE_GAP = 1_000_000;

    private final LogComponents parts;
    private volatile List<CompactedFile> files = List.of();
    private final Map<Segment, CompactedFile> bySegment = new ConcurrentHashMap<>();
    private final AtomicLong nextSequence = new AtomicLong(1);

    CompactedFiles(LogComponents parts) {
        this.parts = parts;
    }

    /** Opens the files of the directory. Removes files of a snapshot that was not published. */
    void recover(long snapshotIndex) throws IOException {
        List<CompactedFile> found = new ArrayList<>();
        List<String> damaged = new ArrayList<>();
        for (String name : parts.disk.list()) {
            long sequence = SegmentHeader.sequenceOf(SegmentHeader.Kind.COMPACTED, name, ".seg");
            if (sequence < 0) {
                continue;
            }
            nextSequence.accumulateAndGet(sequence + 1, Math::max);
            CompactedFile file;
            try {
                file = open(name);
            } catch (CorruptLogException | WrongDirectoryException invalid) {
                if (parts.damage.mayQuarantine(name, invalid)) {
                    parts.damage.quarantine(name, invalid);
                } else {
                    parts.reportCorruption(invalid);
                    damaged.add(name);
                }
                continue;
            }
            if (file.installedWith > snapshotIndex) {
                file.segment.delete();
            } else {
                found.add(file);
                bySegment.put(file.segment, file);
            }
        }
        files = List.copyOf(found);
        for (String name : damaged) {
            salvage(name);
        }
    }

    /** Copies the records of a file without a valid header or summary, within the dry run. They name their queue and IDs themselves. */
    private void salvage(String name) throws IOException {
        try (DiskFile file = parts.disk.open(name);
                CompactedFileWriter copy = newWriter(0)) {
            var cursor = new SegmentCursor(
                    file, SegmentHeader.BYTES, file.size(), parts.checksum, CompactedFileWriter.RECORD_BYTES);
            while (cursor.nextConfirmed() == SegmentCursor.ReadResult.RECORD) {
                copy.add(cursor.entry().payload());
            }
            if (copy.messages() > 0) {
                add(open(copy.publish()));
            }
        }
    }

    /** An absent file may return, and must not find a new one under its name. */
    void avoidNamesOfAbsentFiles(long snapshotIndex) {
        nextSequence.addAndGet(SEQUENCE_GAP + snapshotIndex % SEQUENCE_GAP); // it may follow an earlier gap
    }

    List<CompactedFile> all() {
        return files;
    }

    /** Starts a new file with a unique sequence number. Thread-safe. */
    CompactedFileWriter newWriter(long installedWith) throws IOException {
        return newWriter(installedWith, SegmentPreallocator.margin(parts.options.segmentBytes()));
    }

    /** Like {@link #newWriter(long)}, for a file that must leave this much disk space. */
    CompactedFileWriter newWriter(long installedWith, long keptFree) throws IOException {
        return new CompactedFileWriter(parts, nextSequence.getAndIncrement(), installedWith, keptFree);
    }

    CompactedFile open(String name) throws IOException {
        long sequence = SegmentHeader.sequenceOf(SegmentHeader.Kind.COMPACTED, name, ".seg");
        return CompactedFile.open(parts.records, parts.gate, name, sequence, parts.incarnation);
    }

    synchronized void add(CompactedFile file) {
        List<CompactedFile> updated = new ArrayList<>(files);
        updated.add(file);
        bySegment.put(file.segment, file);
        files = List.copyOf(updated);
    }

    synchronized void remove(CompactedFile file) throws IOException {
        List<CompactedFile> remaining = new ArrayList<>(files);
        remaining.remove(file);
        bySegment.remove(file.segment);
        file.segment.delete(); // if memory or space is lacking, it stays listed and the next reclamation tries again
        files = List.copyOf(remaining);
    }

    /** Returns the file of a compacted segment, or null if it was deleted. */
    @Nullable
    CompactedFile of(Segment segment) {
        return bySegment.get(segment);
    }

    void close() {
        files.forEach(file -> file.segment.close());
    }
}
