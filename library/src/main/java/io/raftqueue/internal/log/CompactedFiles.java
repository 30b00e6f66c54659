package io.raftqueue.internal.log;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The compacted files, oldest first. If several contain a message, the newest wins. */
final class CompactedFiles {
    private final LogComponents parts;
    private volatile List<CompactedFile> files = List.of();
    private final AtomicLong nextSequence = new AtomicLong(1);

    CompactedFiles(LogComponents parts) {
        this.parts = parts;
    }

    /** Opens the files of the directory. Removes files of a snapshot that was not published. */
    void recover(long snapshotIndex) throws IOException {
        List<CompactedFile> found = new ArrayList<>();
        for (String name : parts.disk.list()) {
            long sequence = SegmentHeader.sequenceOf(SegmentHeader.Kind.COMPACTED, name, ".seg");
            if (sequence < 0) {
                continue;
            }
            nextSequence.accumulateAndGet(sequence + 1, Math::max);
            CompactedFile file = open(name);
            if (file.installedWith > snapshotIndex) {
                file.segment.delete();
            } else {
                found.add(file);
            }
        }
        files = List.copyOf(found);
    }

    List<CompactedFile> all() {
        return files;
    }

    /** Starts a new file with a unique sequence number. Thread-safe. */
    CompactedFileWriter newWriter(long installedWith) throws IOException {
        return new CompactedFileWriter(parts, nextSequence.getAndIncrement(), installedWith);
    }

    CompactedFile open(String name) throws IOException {
        long sequence = SegmentHeader.sequenceOf(SegmentHeader.Kind.COMPACTED, name, ".seg");
        return CompactedFile.open(parts.records, name, sequence, parts.incarnation);
    }

    synchronized void add(CompactedFile file) {
        List<CompactedFile> updated = new ArrayList<>(files);
        updated.add(file);
        files = List.copyOf(updated);
    }

    synchronized void remove(CompactedFile file) throws IOException {
        List<CompactedFile> remaining = new ArrayList<>(files);
        remaining.remove(file);
        files = List.copyOf(remaining);
        file.segment.delete();
    }

    synchronized void replaceAll(List<CompactedFile> installed) throws IOException {
        List<CompactedFile> old = files;
        files = List.copyOf(installed);
        for (CompactedFile file : old) {
            file.segment.delete();
        }
    }

    /** Returns the message's body and possibly those of the next ids, or null if no file has the message. */
    @Nullable
    List<byte[]> bodies(long uid, long id, int window) {
        List<CompactedFile> current;
        do {
            current = files;
            for (int i = current.size() - 1; i >= 0; i--) {
                CompactedFile file = current.get(i);
                RunList.Location location = file.locate(uid, id);
                List<byte[]> bodies =
                        location == null ? null : file.bodies(location, window, parts.gate, parts.disk.path());
                if (bodies != null) {
                    return bodies;
                }
            }
        } while (current != files); // the bodies of a concurrently deleted file are in a newer one
        return null;
    }

    void close() {
        files.forEach(file -> file.segment.close());
    }
}
