package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import java.io.IOException;

/**
 * The file {@value #NAME}, which reserves disk space. It is deleted when the disk is full, to free space for takes,
 * snapshots and startup. On a copy-on-write file system even overwrites need space.
 */
final class DiskReserve {
    static final String NAME = "reserve";

    interface WriteAction {
        void write() throws IOException;
    }

    interface OpenAction<T> {
        T open() throws IOException;
    }

    private final DiskDirectory disk;
    private final int segmentBytes;
    private volatile boolean present;
    /**
     * Whether this process wrote the file. An older file may share its blocks with a backup, so deleting it may free
     * nothing.
     */
    @GuardedBy("this")
    private boolean writtenSinceStart;

    private volatile boolean released;

    DiskReserve(DiskDirectory disk, int segmentBytes) throws IOException {
        this.disk = disk;
        this.segmentBytes = segmentBytes;
        this.present = disk.list().contains(NAME);
    }

    long bytes() {
        return segmentBytes + SegmentPreallocator.margin(segmentBytes);
    }

    boolean isPresent() {
        return present;
    }

    /** Returns the size of the released reserve, which sends must not use. */
    long missingBytes() {
        return released ? bytes() : 0;
    }

    /** Deletes the reserve. Returns false if it is already gone or the error was not caused by a lack of space. */
    synchronized boolean release(DiskFullException full) throws IOException {
        if (!present || !full.isOutOfSpace()) {
            return false;
        }
        released = true; // before the space is free, because sends must not use it
        try {
            disk.delete(NAME);
            present = false;
        } finally {
            released = !present;
        }
        disk.sync();
        return true;
    }

    /** Runs the write. If the disk is full, releases the reserve and retries. */
    void useFor(WriteAction writing) throws IOException {
        try {
            writing.write();
        } catch (DiskFullException full) {
            if (!release(full)) {
                throw full;
            }
            writing.write();
        }
    }

    /** Opens files at startup. If the disk is full, releases the reserve and retries. */
    static <T> T useAtStart(DiskDirectory disk, OpenAction<T> opening) throws IOException {
        try {
            return opening.open();
        } catch (DiskFullException full) {
            if (!disk.list().contains(NAME)) {
                throw full;
            }
            disk.delete(NAME);
            disk.sync();
            return opening.open();
        }
    }

    /** Recreates the reserve if it is missing or predates this process, provided there is enough space. */
    synchronized void replenish() throws IOException {
        if (!(present && writtenSinceStart) && disk.usableBytes() > 4L * segmentBytes) {
            SegmentPreallocator.requireFreeSpace(disk, bytes());
            SegmentPreallocator.writeZeros(disk, NAME + DataDirectory.TEMPORARY, bytes(), file -> {});
            disk.rename(NAME + DataDirectory.TEMPORARY, NAME);
            present = true;
            writtenSinceStart = true;
            released = false;
            disk.sync();
        }
    }
}
