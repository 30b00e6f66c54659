package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives another member's {@link OutgoingSnapshot}, and replaces the whole log with it when it is complete. A crash
 * before {@link #install()} has returned leaves either the old state or the new one.
 *
 * <p>The state is written as it arrives to a temporary file, which becomes the snapshot file at the installation.
 *
 * <p>Bodies are written to compacted files as they arrive. These files have the snapshot's index, and are valid only
 * after it is published; after a crash before that, the next start removes them. Bodies that this log already has are
 * not sent: the receiver asks the sender to skip them.
 */
public final class IncomingSnapshot implements AutoCloseable {
    /** The maximum number of bytes buffered while the disk is full. */
    private static final int MAX_PENDING_BYTES = 4 << 20;
    /**
     * The maximum number of bytes copied from the local log per chunk. The sender must read as many to find the next
     * offset.
     */
    private static final long MAX_LOCAL_COPY_BYTES = 32 << 20;

    /** Names the temporary file. No snapshot has this index, so the node's own snapshots never use that name. */
    private static final long TEMPORARY_INDEX = 0;

    private final LogComponents parts;
    private final Runnable beforeDiscardingOld;
    private final Consumer<StoredSnapshot> onInstalled;

    @GuardedBy("this")
    private final List<String> written = new ArrayList<>();

    /** The received bytes that are not yet processed. */
    @GuardedBy("this")
    private WireWriter pending = new WireWriter(0);

    @GuardedBy("this")
    private SnapshotFileWriter stateFile;

    /** Null until the magic number has arrived. */
    @GuardedBy("this")
    private @Nullable SnapshotFrameReader firstFrame;

    @GuardedBy("this")
    private long offset;

    @GuardedBy("this")
    private long messages;
    /** The messages to receive. Of the range at {@link #range}, {@link #receivedInRange} have arrived. */
    @GuardedBy("this")
    private List<MessageRange> ranges = List.of();

    @GuardedBy("this")
    private int range;

    @GuardedBy("this")
    private long receivedInRange;

    @GuardedBy("this")
    private @Nullable TransferredSnapshot snapshot;

    @GuardedBy("this")
    private @Nullable CompactedFileWriter writer;

    @GuardedBy("this")
    private boolean complete;

    @GuardedBy("this")
    private boolean closed;

    @GuardedBy("this")
    private boolean diskWasFull;
    /** Whether a local message differs from the received one. If so, the local log is no longer used as a source. */
    @GuardedBy("this")
    private boolean localLogDiffers;

    IncomingSnapshot(LogComponents parts, Runnable beforeDiscardingOld, Consumer<StoredSnapshot> onInstalled) {
        this.parts = parts;
        this.beforeDiscardingOld = beforeDiscardingOld;
        this.onInstalled = onInstalled;
        this.stateFile = new SnapshotFileWriter(parts.disk, TEMPORARY_INDEX);
    }

    /** Returns the offset from which the sender must continue. */
    public synchronized long offset() {
        return offset;
    }

    /** Whether the last write has found the disk full. The next one tries again. */
    public synchronized boolean isDiskFull() {
        return diskWasFull;
    }

    /** Returns the disk space that is available to this transfer: what is free, and what it has stored. */
    public synchronized long capacity() {
        try {
            return parts.disk.usableBytes() + offset - pending.size();
        } catch (IOException e) {
            throw parts.gate.fail("checking the free space", e);
        }
    }

    public synchronized boolean complete() {
        return complete;
    }

    /**
     * Appends the part of a chunk from {@link #offset()} on, if there is one. A chunk begins earlier if it was in flight while
     * messages were copied from the local log. Returns the next expected offset.
     */
    public synchronized long write(long position, byte[] chunk) {
        parts.gate.check();
        if (diskWasFull && !closed) {
            diskWasFull = false;
            processFrames();
        }
        boolean continues =
                position == offset || (position >= 0 && position < offset && offset - position < chunk.length);
        if (closed || !continues || complete || (diskWasFull && pending.size() > MAX_PENDING_BYTES)) {
            return offset;
        }
        int known = (int) (offset - position);
        pending.putBytes(chunk, known, chunk.length - known);
        offset = position + chunk.length;
        processFrames();
        return offset;
    }

    @GuardedBy("this")
    private void processFrames() {
        byte[] bytes = pending.backing();
        int used = 0;
        try {
            SnapshotFrameReader first = firstFrame;
            if (first == null) {
                if (pending.size() < TransferFormat.MAGIC_BYTES) {
                    return;
                }
                if (ByteBuffer.wrap(bytes).getLong() != TransferFormat.MAGIC) {
                    restart();
                    return;
                }
                first = readerInto(stateFile);
                firstFrame = first;
                used = TransferFormat.MAGIC_BYTES;
            }
            while (snapshot == null && used < pending.size()) {
                used += first.read(bytes, used, pending.size() - used);
                if (!onFirstFrameRead(first)) {
                    restart();
                    return;
                }
            }
            while (!complete && pending.size() - used >= TransferFormat.FRAME_HEADER_BYTES) {
                int length = ByteBuffer.wrap(bytes).getInt(used + 1);
                int frameBytes = TransferFormat.FRAME_HEADER_BYTES + length + TransferFormat.FRAME_TRAILER_BYTES;
                if (length < 0 || length > TransferFormat.MAX_FRAME_BYTES) {
                    restart();
                    return;
                }
                if (pending.size() - used < frameBytes) {
                    break;
                }
                if (!processFrame(bytes, used, length)) {
                    restart();
                    return;
                }
                used += frameBytes;
            }
            dropPending(used);
            used = 0;
            copyFromLocalLog();
        } catch (DiskFullException diskFull) {
            diskWasFull = true; // the frame stays buffered and is written with the next chunk
        } catch (IOException e) {
            throw parts.gate.fail("receiving a snapshot", e);
        } catch (IllegalArgumentException | BufferUnderflowException malformed) {
            restart();
            return;
        }
        dropPending(used);
    }

    @GuardedBy("this")
    private void dropPending(int count) {
        if (count > 0) {
            int rest = pending.size() - count;
            pending = new WireWriter(rest).putBytes(pending.backing(), count, rest);
        }
    }

    /** The state may use the disk reserve, because the snapshot may be what frees this member's disk. */
    private SnapshotFrameReader readerInto(SnapshotFileWriter file) {
        return new SnapshotFrameReader(
                (bytes, from, count) -> parts.reserve.useFor(() -> file.append(bytes, from, count)));
    }

    /** Called after each piece of the first frame. Returns false if an fsync on a full disk has lost earlier ones. */
    @GuardedBy("this")
    private boolean onFirstFrameRead(SnapshotFrameReader first) throws IOException {
        try {
            stateFile.forceIfDue();
        } catch (DiskFullException lost) {
            diskWasFull = true;
            return false;
        }
        TransferredSnapshot arrived = first.snapshot();
        if (arrived != null) {
            snapshot = arrived;
            ranges = arrived.messages();
        }
        return true;
    }

    @GuardedBy("this")
    private boolean processFrame(byte[] bytes, int position, int length) throws IOException {
        int end = position + TransferFormat.FRAME_HEADER_BYTES + length;
        if (ByteBuffer.wrap(bytes).getInt(end) != Checksum.UNSALTED.of(bytes, position, end - position)) {
            return false;
        }
        byte type = bytes[position];
        byte[] payload = Arrays.copyOfRange(bytes, position + TransferFormat.FRAME_HEADER_BYTES, end);
        TransferredSnapshot known = snapshot;
        if (type == TransferFormat.MESSAGES && known != null) {
            int count = CompactedFile.messagesIn(payload);
            if (!isNext(payload, count)) {
                return false;
            }
            return add(known, payload, count);
        }
        if (type == TransferFormat.END && known != null) {
            complete = ByteBuffer.wrap(payload).getLong() == messages && messages == expected();
            return complete;
        }
        return false;
    }

    /**
     * Writes a record. Returns false if earlier messages were lost: an fsync failed on a full disk, and a retry would
     * falsely succeed.
     */
    @GuardedBy("this")
    private boolean add(TransferredSnapshot known, byte[] payload, int count) throws IOException {
        CompactedFileWriter open = writer;
        if (open != null && open.isFull()) {
            try {
                written.add(open.publish());
            } catch (DiskFullException lost) {
                diskWasFull = true;
                return false;
            }
            writer = null; // cleared now, because creating the next file may fail on a full disk
            open = null;
        }
        if (open == null) {
            open = parts.compacted.newWriter(known.file().snapshot().index());
        }
        writer = open;
        open.add(payload);
        messages += count;
        receivedInRange += count;
        return true;
    }

    /** Copies the next frames from the local log for as long as it has all their messages. */
    @GuardedBy("this")
    private void copyFromLocalLog() throws IOException {
        TransferredSnapshot known = snapshot;
        for (long copiedBytes = 0;
                known != null && !complete && !localLogDiffers && copiedBytes < MAX_LOCAL_COPY_BYTES; ) {
            MessageRange nextRange = current();
            byte[] payload = nextRange == null
                    ? null
                    : parts.bodies.recordIfIntact(new MessageRange(
                            nextRange.queueUid(),
                            nextRange.firstId() + receivedInRange,
                            nextRange.count() - receivedInRange));
            if (payload == null) {
                return;
            }
            byte[] frame = TransferFormat.frame(TransferFormat.MESSAGES, payload);
            localLogDiffers = frame.length < pending.size()
                    || !Arrays.equals(pending.backing(), 0, pending.size(), frame, 0, pending.size());
            if (!localLogDiffers) {
                if (!add(known, payload, CompactedFile.messagesIn(payload))) {
                    restart();
                    return;
                }
                offset += frame.length - pending.size();
                pending = new WireWriter(0);
                copiedBytes += frame.length;
            }
        }
    }

    /** Returns the range of the next message, or null after the last one. */
    @GuardedBy("this")
    private @Nullable MessageRange current() {
        if (range < ranges.size() && receivedInRange == ranges.get(range).count()) {
            range++;
            receivedInRange = 0;
        }
        return range == ranges.size() ? null : ranges.get(range);
    }

    /** Whether the record has the next messages, without a gap. A gap would be noticed only after a restart. */
    @GuardedBy("this")
    private boolean isNext(byte[] payload, int count) {
        MessageRange nextRange = current();
        if (nextRange == null) {
            return false;
        }
        ByteBuffer b = ByteBuffer.wrap(payload);
        return b.getLong(0) == nextRange.queueUid()
                && b.getLong(8) == nextRange.firstId() + receivedInRange
                && count <= nextRange.count() - receivedInRange;
    }

    @GuardedBy("this")
    private long expected() {
        return ranges.stream().mapToLong(MessageRange::count).sum();
    }

    /** Restarts the transfer from the beginning after malformed or lost data. */
    @GuardedBy("this")
    private void restart() {
        discard();
        localLogDiffers |= offset > 0; // the messages copied from the local log may have been wrong
        pending = new WireWriter(0);
        offset = 0;
        stateFile = new SnapshotFileWriter(parts.disk, TEMPORARY_INDEX);
        firstFrame = null;
        messages = 0;
        ranges = List.of();
        range = 0;
        receivedInRange = 0;
        snapshot = null;
        complete = false;
    }

    /**
     * Checks the snapshot and installs it. It replaces the old snapshot, the message index and the bodies, and the log
     * is empty then.
     *
     * @return the snapshot to load into the state, or null if the log already holds all of it
     * @throws NoSpaceException if the disk is full; the log is unchanged, and this transfer is closed
     */
    public synchronized @Nullable StoredSnapshot install() {
        TransferredSnapshot received = snapshot;
        if (!complete || received == null || closed) {
            throw new IllegalStateException("the snapshot has not arrived completely: " + offset + " bytes are here");
        }
        parts.snapshots.publishing.lock();
        parts.writer.files.lock();
        try {
            parts.gate.check();
            StoredSnapshot stored = received.file().snapshot();
            boolean known =
                    stored.index() <= parts.snapshots.newest().snapshot().index();
            if (known || parts.contains(stored.index(), stored.term())) {
                close();
                return null;
            }
            parts.requireNotCommitted(stored.index());
            if (writer != null) {
                written.add(writer.publish());
                writer = null;
            }
            try {
                parts.install(received, stateFile, written, beforeDiscardingOld);
            } catch (RuntimeException | Error e) {
                parts.gate.abort(e); // the received files may be the only copy now, and still count as unused
                throw e;
            }
            closed = true;
            StoredSnapshot installed = parts.snapshots.newest().snapshot();
            onInstalled.accept(installed);
            return installed;
        } catch (DiskFullException e) {
            abandonOnFullDisk(e);
            throw new NoSpaceException(
                    "not enough disk space to install a snapshot in " + parts.disk.path() + " (" + e.getMessage() + ")",
                    e);
        } catch (IOException e) {
            throw parts.gate.fail("installing a snapshot", e);
        } finally {
            parts.writer.files.unlock();
            parts.snapshots.publishing.unlock();
        }
    }

    /** A failed fsync may have lost received bytes, so the transfer must be repeated. It can then use the reserve. */
    @GuardedBy("this")
    private void abandonOnFullDisk(DiskFullException full) {
        close();
        try {
            boolean unused = parts.reserve.release(full);
        } catch (IOException e) {
            throw parts.gate.fail("releasing the disk reserve", e);
        }
    }

    /**
     * Aborts an unfinished transfer and deletes the received data. A failed log keeps the published files: its installation may have
     * renamed their snapshot, which only the next start can tell.
     */
    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            discard();
        }
    }

    @GuardedBy("this")
    private void discard() {
        try {
            stateFile.close();
            if (writer != null) {
                writer.close();
                writer = null;
            }
            for (String name : written) {
                parts.disk.delete(name);
            }
        } catch (LogFailedException refused) {
            // The next start deletes them, unless their snapshot is installed.
        } catch (IOException e) {
            throw parts.gate.fail("removing an unfinished snapshot", e);
        }
        written.clear();
    }
}
