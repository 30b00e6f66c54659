package io.raftqueue.internal.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.log.disk.DiskDirectory;
import io.raftqueue.internal.log.disk.DiskFullException;
import java.io.IOException;

/**
 * The file {@value #NAME}. It is deleted when the disk is full, to make room for takes, snapshots and a start. Even writes
 * inside a file need room if the file system copies on write.
 */
final class Reserve {
    static final String NAME = "reserve";

    interface Writing {
        void write() throws IOException;
    }

    interface Opening<T> {
        T open() throws IOException;
    }

    private final DiskDirectory disk;
    private final int segmentBytes;
    private volatile boolean there;
    /** Whether it was written since the start. Before, a backup may share its blocks, and deleting it frees nothing. */
    @GuardedBy("this")
    private boolean own;

    private volatile boolean givenUp;

    Reserve(DiskDirectory disk, int segmentBytes) throws IOException {
        this.disk = disk;
        this.segmentBytes = segmentBytes;
        this.there = disk.list().contains(NAME);
    }

    private long bytes() {
        return segmentBytes + Preallocation.margin(segmentBytes);
    }

    boolean isThere() {
        return there;
    }

    /** Bytes of the deleted reserve, which sends must not use. */
    long missingBytes() {
        return givenUp ? bytes() : 0;
    }

    /** Deletes the reserve. Returns false if it is gone already, or if it is not room that is missing. */
    synchronized boolean giveUp(DiskFullException full) throws IOException {
        if (!there || !full.isForWantOfRoom()) {
            return false;
        }
        there = false;
        givenUp = true;
        disk.delete(NAME);
        disk.sync();
        return true;
    }

    /** Writes, and again without the reserve if the disk is full. */
    void useFor(Writing writing) throws IOException {
        try {
            writing.write();
        } catch (DiskFullException full) {
            if (!giveUp(full)) {
                throw full;
            }
            writing.write();
        }
    }

    /** Opens files at the start, and again without the reserve if the disk is full. */
    static <T> T useAtStart(DiskDirectory disk, Opening<T> opening) throws IOException {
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

    /** Creates the reserve again, if it is missing or older than this start, and there is enough room. */
    synchronized void keep() throws IOException {
        if (!(there && own) && disk.usableBytes() > 4L * segmentBytes) {
            Preallocation.requireRoom(disk, bytes());
            Preallocation.writeZeros(disk, NAME + DataDirectory.TEMPORARY, bytes(), file -> {});
            disk.rename(NAME + DataDirectory.TEMPORARY, NAME);
            disk.sync();
            there = true;
            own = true;
            givenUp = false;
        }
    }
}
