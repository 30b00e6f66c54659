package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One segment file, with the range of its entries and the offsets of some. The file is opened when it is needed, and
 * closed when idle, because a long backlog has thousands of them. It is deleted only when no thread reads it.
 */
final class Segment {
    /**
     * Kept small, because Linux caches a file in chunks of the size that was written, and each append and fsync walks a
     * whole chunk.
     */
    private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(32 << 10);

    private final DiskDirectory disk;
    final String name;
    final long sequence;
    final long capacity;

    /** Whether this is a {@link CompactedFile}, whose records are not log entries. */
    final boolean compacted;

    final SparseIndex sparseIndex = new SparseIndex();

    /** Whether this process created it as a sparse file, instead of filling it with zeros. */
    final boolean hasHoles;

    private volatile long firstIndex;
    private volatile long lastIndex;
    private volatile long end = SegmentHeader.BYTES;
    private volatile long messages;
    private volatile long liveMessages;
    private volatile @Nullable RunTable runs;

    /** The size of the file of {@link BodyOffsets}, or 0 if there is no usable one. */
    volatile long offsetsBytes;
    /** Whether {@link LogDamage} has recorded this file. */
    volatile boolean damaged;

    @GuardedBy("this")
    private @Nullable DiskFile file;

    private volatile boolean summarized;
    private volatile @Nullable MetadataCache metadata;

    @GuardedBy("this")
    private int refCount;

    @GuardedBy("this")
    private boolean recentlyUsed;
    /** Whether the file was deleted or permanently closed. */
    @GuardedBy("this")
    private boolean closed;

    Segment(DiskDirectory disk, String name, long sequence, long capacity) {
        this(disk, name, sequence, capacity, false);
    }

    Segment(DiskDirectory disk, String name, long sequence, long capacity, boolean hasHoles) {
        this.hasHoles = hasHoles;
        this.disk = disk;
        this.name = name;
        this.sequence = sequence;
        this.capacity = capacity;
        this.compacted = SegmentHeader.sequenceOf(name) < 0;
    }

    /** Index of the first entry; 0 while there is none. */
    long firstIndex() {
        return firstIndex;
    }

    /** Index of the last entry; while there is none, {@code firstIndex - 1}, but at least 0. */
    long lastIndex() {
        return lastIndex;
    }

    boolean isEmpty() {
        return firstIndex == 0;
    }

    long end() {
        return end;
    }

    long remaining() {
        return capacity - end;
    }

    void recordAppend(long index, long bytes) {
        if (firstIndex == 0) {
            firstIndex = index;
        }
        long start = end;
        sparseIndex.add((int) (index - firstIndex), (int) start);
        end = start + bytes;
        lastIndex = index;
    }

    void restore(long first, long last, long restoredEnd) {
        firstIndex = first;
        lastIndex = last;
        end = restoredEnd;
    }

    /** Removes the entries from {@code index} on; {@code offset} is the beginning of their first record. */
    void truncate(long index, long offset) {
        sparseIndex.truncateFrom((int) (index - firstIndex));
        end = offset;
        if (index <= firstIndex) {
            firstIndex = 0;
            lastIndex = 0;
        } else {
            lastIndex = index - 1;
        }
    }

    /** Returns the known number of messages in this segment's entries. */
    long messages() {
        return messages;
    }

    /** Adds to {@link #messages()}. Only for the Raft thread and recovery. */
    void countMessages(long count) {
        long before = messages;
        messages = before + count;
    }

    /** Returns the number of messages of its {@link #runs()} that may still be read from this file. */
    long liveMessages() {
        return liveMessages;
    }

    /** Adds to {@link #liveMessages()}. Only for the {@link MessageIndex}. */
    void countLive(long change) {
        long before = liveMessages;
        liveMessages = before + change;
    }

    /** Whether a snapshot or a summary has stored locations of its messages. */
    boolean hasRuns() {
        return runs != null;
    }

    /** Returns the stored locations of its messages. They are complete if it is summarized. */
    RunTable runs() {
        return Objects.requireNonNull(runs, name);
    }

    void replaceRuns(RunTable table) {
        RunTable old = runs;
        runs = table;
        if (old != null) {
            old.retire();
        }
    }

    /** Whether the summary is durable, which seals the segment against further writes. */
    boolean isSummarized() {
        return summarized;
    }

    void markSummarized() {
        summarized = true;
        sparseIndex.unload();
    }

    /** Makes {@link #delete()} free what the cache holds about this file. */
    void forgetOnDelete(MetadataCache cache) {
        metadata = cache;
    }

    /** Whether the file was deleted or permanently closed. */
    synchronized boolean isClosed() {
        return closed;
    }

    /** Opens the file, until {@link #release()}. Returns false if it was deleted. */
    synchronized boolean acquire() {
        if (closed) {
            return false;
        }
        refCount++;
        recentlyUsed = true;
        return true;
    }

    synchronized void release() {
        refCount--;
        if (refCount == 0 && (closed || summarized)) {
            closeFile(); // a transfer of a long backlog reads thousands of files
        }
    }

    synchronized DiskFile file() throws IOException {
        DiskFile open = file;
        if (open == null) {
            if (closed) {
                throw new IOException(name + " is closed");
            }
            open = disk.open(name);
            file = open;
        }
        return open;
    }

    /** Closes the file if it was not used since the last call. Not for the segment that is being written. */
    synchronized void closeIfIdle() {
        if (refCount == 0 && !recentlyUsed) {
            closeFile();
        }
        recentlyUsed = false;
    }

    /** Closes the file permanently, because another process may open the directory next. */
    synchronized void close() {
        closed = true;
        closeFile();
    }

    /** Unlinks the file immediately. Current readers can finish with the open file. */
    synchronized void delete() throws IOException {
        if (refCount > 0) {
            file(); // a reader may not have opened it yet
        }
        closed = true;
        MetadataCache cache = metadata;
        if (cache != null) {
            cache.forget(name, capacity);
        }
        try {
            if (hasRuns()) {
                runs().retire();
                disk.delete(BodyOffsets.fileName(this));
            }
            disk.delete(name);
        } finally {
            if (refCount == 0) {
                closeFile();
            }
        }
    }

    @GuardedBy("this")
    private void closeFile() {
        DiskFile open = file;
        file = null;
        if (open != null) {
            open.close();
        }
    }

    /** Rewrites and fsyncs the bytes from {@code offset} to the end of the last entry. */
    void rewrite(long offset) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(ZEROS.capacity(), end - offset));
        for (long at = offset; at < end; at += bytes.capacity()) {
            bytes.clear().limit((int) Math.min(bytes.capacity(), end - at));
            Rereads.confirmed(file(), bytes, at);
            file().writeFully(bytes.flip(), at);
        }
        file().force();
    }

    /** Writes and fsyncs zeros from {@code offset} to {@code until}, so that truncated entries never reappear. */
    void zero(long offset, long until) throws IOException {
        zero(file(), offset, until);
        file().force();
    }

    static void zero(DiskFile file, long offset, long until) throws IOException {
        ByteBuffer zeros = ZEROS.duplicate();
        for (long at = offset; at < until; at += zeros.capacity()) {
            zeros.clear().limit((int) Math.min(zeros.capacity(), until - at));
            file.writeFully(zeros, at);
        }
    }
}
