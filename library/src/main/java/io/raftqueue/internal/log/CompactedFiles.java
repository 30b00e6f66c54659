package io.raftqueue.internal.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.heap.MemoryLimits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The compacted files, oldest first. If several contain a message, the newest wins. */
final class CompactedFiles {
    private static final long MAX_CACHE_BYTES = MemoryLimits.ofThisProcess().compactedReadCache();

    private record Key(CompactedFile file, long ordinal) {}

    private final LogComponents parts;
    private volatile List<CompactedFile> files = List.of();

    @GuardedBy("recent")
    private final Map<Key, byte[]> recent = new LinkedHashMap<>(16, 0.75f, true);

    @GuardedBy("recent")
    private long recentBytes;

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
        return CompactedFile.open(parts.disk, name, sequence, parts.incarnation, parts.checksum);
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

    byte @Nullable [] body(long uid, long id) {
        List<CompactedFile> current;
        do {
            current = files;
            for (int i = current.size() - 1; i >= 0; i--) {
                CompactedFile file = current.get(i);
                RunList.Location location = file.locate(uid, id);
                byte[] payload = location == null ? null : record(file, location.entry());
                if (location != null && payload != null) {
                    return CompactedFile.bodyAt(payload, location.slot());
                }
            }
        } while (current != files); // the bodies of a concurrently deleted file are in a newer one
        return null;
    }

    /** Reads a record through the cache, because its following messages are usually read next. */
    private byte @Nullable [] record(CompactedFile file, long ordinal) {
        Key key = new Key(file, ordinal);
        synchronized (recent) {
            byte[] cached = recent.get(key);
            if (cached != null) {
                return cached;
            }
        }
        byte[] payload = file.read(ordinal, parts.gate, parts.disk.path());
        if (payload != null) {
            synchronized (recent) {
                recentBytes += recent.put(key, payload) == null ? payload.length : 0;
                var oldest = recent.values().iterator();
                while (recentBytes > MAX_CACHE_BYTES && oldest.hasNext()) {
                    recentBytes -= oldest.next().length;
                    oldest.remove();
                }
            }
        }
        return payload;
    }

    void close() {
        files.forEach(file -> file.segment.close());
    }
}
