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
    private static final long RECENT_BYTES = MemoryLimits.ofThisProcess().compactedReadCache();

    private record Key(CompactedFile file, long ordinal) {}

    private final LogParts parts;
    private volatile List<CompactedFile> files = List.of();

    @GuardedBy("recent")
    private final Map<Key, byte[]> recent = new LinkedHashMap<>(16, 0.75f, true);

    @GuardedBy("recent")
    private long recentBytes;

    private final AtomicLong nextSequence = new AtomicLong(1);

    CompactedFiles(LogParts parts) {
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
        List<CompactedFile> more = new ArrayList<>(files);
        more.add(file);
        files = List.copyOf(more);
    }

    synchronized void remove(CompactedFile file) throws IOException {
        List<CompactedFile> fewer = new ArrayList<>(files);
        fewer.remove(file);
        files = List.copyOf(fewer);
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
        List<CompactedFile> now;
        do {
            now = files;
            for (int i = now.size() - 1; i >= 0; i--) {
                CompactedFile file = now.get(i);
                RunList.Place place = file.place(uid, id);
                byte[] payload = place == null ? null : record(file, place.entry());
                if (place != null && payload != null) {
                    return CompactedFile.bodyAt(payload, place.slot());
                }
            }
        } while (now != files); // the bodies of a concurrently deleted file are in a newer one
        return null;
    }

    /** Reads a record through the cache, because its following messages are usually read next. */
    private byte @Nullable [] record(CompactedFile file, long ordinal) {
        Key key = new Key(file, ordinal);
        synchronized (recent) {
            byte[] known = recent.get(key);
            if (known != null) {
                return known;
            }
        }
        byte[] payload = file.read(ordinal, parts.gate, parts.disk.path());
        if (payload != null) {
            synchronized (recent) {
                recentBytes += recent.put(key, payload) == null ? payload.length : 0;
                var oldest = recent.values().iterator();
                while (recentBytes > RECENT_BYTES && oldest.hasNext()) {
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
