package io.raftqueue.internal.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.log.disk.DiskFullException;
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
 * <p>Bodies are written to compacted files as they arrive. These files have the snapshot's index, and are valid only
 * after it is published; after a crash before that, the next start removes them. Bodies that this log already has are
 * not sent: the receiver asks the sender to skip them.
 */
public final class IncomingSnapshot implements AutoCloseable {
    /** The maximum number of bytes buffered while the disk is full. */
    private static final int MOST_PENDING = 4 << 20;
    /**
     * The maximum number of bytes copied from the local log per chunk. The sender must read as many to find the next
     * offset.
     */
    private static final long OWN_AT_ONCE = 32 << 20;

    private final LogParts parts;
    private final Runnable beforeOldIsGone;
    private final Consumer<StoredSnapshot> installed;

    @GuardedBy("this")
    private final List<String> written = new ArrayList<>();

    @GuardedBy("this")
    private byte[] pending = new byte[0];

    @GuardedBy("this")
    private long offset;

    @GuardedBy("this")
    private boolean begun;

    @GuardedBy("this")
    private long messages;
    /** The messages to receive. Of the range at {@link #range}, {@link #receivedInRange} have arrived. */
    @GuardedBy("this")
    private List<MessageRange> ranges = List.of();

    @GuardedBy("this")
    private int range;

    @GuardedBy("this")
    private long ofRange;

    @GuardedBy("this")
    private @Nullable TransferredSnapshot snapshot;

    @GuardedBy("this")
    private @Nullable CompactedFileWriter writer;

    @GuardedBy("this")
    private boolean complete;

    @GuardedBy("this")
    private boolean closed;

    @GuardedBy("this")
    private boolean lackedRoom;
    /** Whether a local message differs from the received one. If so, the local log is no longer used as a source. */
    @GuardedBy("this")
    private boolean differs;

    IncomingSnapshot(LogParts parts, Runnable beforeOldIsGone, Consumer<StoredSnapshot> installed) {
        this.parts = parts;
        this.beforeOldIsGone = beforeOldIsGone;
        this.installed = installed;
    }

    /** Returns the offset from which the sender must continue. */
    public synchronized long offset() {
        return offset;
    }

    public synchronized boolean complete() {
        return complete;
    }

    /** Appends a chunk if it starts at {@link #offset()}. Returns the next expected offset. */
    public synchronized long write(long at, byte[] piece) {
        parts.gate.check();
        if (lackedRoom && !closed) {
            lackedRoom = false;
            takeFrames();
        }
        if (closed || at != offset || complete || (lackedRoom && pending.length > MOST_PENDING)) {
            return offset;
        }
        byte[] joined = Arrays.copyOf(pending, pending.length + piece.length);
        System.arraycopy(piece, 0, joined, pending.length, piece.length);
        pending = joined;
        offset += piece.length;
        takeFrames();
        return offset;
    }

    @GuardedBy("this")
    private void takeFrames() {
        int used = 0;
        try {
            if (!begun && pending.length >= TransferFormat.MAGIC_BYTES) {
                if (ByteBuffer.wrap(pending).getLong() != TransferFormat.MAGIC) {
                    restart();
                    return;
                }
                begun = true;
                used = TransferFormat.MAGIC_BYTES;
            }
            while (begun && !complete && pending.length - used >= TransferFormat.FRAME_HEAD) {
                int length = ByteBuffer.wrap(pending).getInt(used + 1);
                int whole = TransferFormat.FRAME_HEAD + length + TransferFormat.FRAME_TAIL;
                if (length < 0 || length > TransferFormat.LARGEST_FRAME) {
                    restart();
                    return;
                }
                if (pending.length - used < whole) {
                    break;
                }
                if (!take(pending[used], used, length)) {
                    restart();
                    return;
                }
                used += whole;
            }
            pending = Arrays.copyOfRange(pending, used, pending.length);
            used = 0;
            takeOwn();
        } catch (DiskFullException noRoom) {
            lackedRoom = true; // the frame stays buffered and is written with the next chunk
        } catch (IOException e) {
            throw parts.gate.fail("receiving a snapshot", e);
        } catch (IllegalArgumentException | BufferUnderflowException nonsense) {
            restart();
            return;
        }
        pending = Arrays.copyOfRange(pending, used, pending.length);
    }

    @GuardedBy("this")
    private boolean take(byte type, int at, int length) throws IOException {
        int end = at + TransferFormat.FRAME_HEAD + length;
        if (ByteBuffer.wrap(pending).getInt(end) != Checksum.UNSALTED.of(pending, at, end - at)) {
            return false;
        }
        byte[] payload = Arrays.copyOfRange(pending, at + TransferFormat.FRAME_HEAD, end);
        TransferredSnapshot known = snapshot;
        if (type == TransferFormat.SNAPSHOT && known == null) {
            TransferredSnapshot first = TransferFormat.snapshot(payload);
            snapshot = first;
            ranges = first.messages();
            return true;
        }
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
        ofRange += count;
        return true;
    }

    /** Copies the next frames from the local log for as long as it has all their messages. */
    @GuardedBy("this")
    private void takeOwn() throws IOException {
        TransferredSnapshot known = snapshot;
        for (long taken = 0; known != null && !complete && !differs && taken < OWN_AT_ONCE; ) {
            MessageRange now = current();
            byte[] payload = now == null
                    ? null
                    : parts.bodies.record(
                            new MessageRange(now.queueUid(), now.firstId() + ofRange, now.count() - ofRange));
            if (payload == null) {
                return;
            }
            byte[] frame = TransferFormat.frame(TransferFormat.MESSAGES, payload);
            differs = frame.length < pending.length
                    || !Arrays.equals(pending, 0, pending.length, frame, 0, pending.length);
            if (!differs) {
                if (!add(known, payload, CompactedFile.messagesIn(payload))) {
                    restart();
                    return;
                }
                offset += frame.length - pending.length;
                pending = new byte[0];
                taken += frame.length;
            }
        }
    }

    /** Returns the range of the next message, or null after the last one. */
    @GuardedBy("this")
    private @Nullable MessageRange current() {
        if (range < ranges.size() && ofRange == ranges.get(range).count()) {
            range++;
            ofRange = 0;
        }
        return range == ranges.size() ? null : ranges.get(range);
    }

    /** Whether the record has the next messages, without a gap. A gap would be noticed only after a restart. */
    @GuardedBy("this")
    private boolean isNext(byte[] payload, int count) {
        MessageRange now = current();
        if (now == null) {
            return false;
        }
        ByteBuffer b = ByteBuffer.wrap(payload);
        return b.getLong(0) == now.queueUid()
                && b.getLong(8) == now.firstId() + ofRange
                && count <= now.count() - ofRange;
    }

    @GuardedBy("this")
    private long expected() {
        return ranges.stream().mapToLong(MessageRange::count).sum();
    }

    /** Restarts the transfer from the beginning after malformed or lost data. */
    @GuardedBy("this")
    private void restart() {
        discard();
        differs |= offset > 0; // the messages copied from the local log may have been wrong
        pending = new byte[0];
        offset = 0;
        begun = false;
        messages = 0;
        ranges = List.of();
        range = 0;
        ofRange = 0;
        snapshot = null;
        complete = false;
    }

    /**
     * Checks the snapshot and installs it. It replaces the old snapshot, the message index and the bodies, and the log
     * is empty then.
     *
     * @return the snapshot to load into the state, or null if the log already holds all of it
     */
    public synchronized @Nullable StoredSnapshot install() {
        TransferredSnapshot arrived = snapshot;
        if (!complete || arrived == null || closed) {
            throw new IllegalStateException("the snapshot has not arrived completely: " + offset + " bytes are here");
        }
        parts.snapshots.publishing.lock();
        parts.writer.files.lock();
        try {
            parts.gate.check();
            StoredSnapshot stored = arrived.file().snapshot();
            boolean known =
                    stored.index() <= parts.snapshots.newest().snapshot().index();
            if (known || parts.holds(stored.index(), stored.term())) {
                close();
                return null;
            }
            parts.requireNotCommitted(stored.index());
            if (writer != null) {
                written.add(writer.publish());
                writer = null;
            }
            parts.install(arrived, written, beforeOldIsGone);
            closed = true;
            installed.accept(stored);
            return stored;
        } catch (DiskFullException e) {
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

    /** Aborts an unfinished transfer and deletes the received data. */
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
            if (writer != null) {
                writer.close();
                writer = null;
            }
            for (String name : written) {
                parts.disk.delete(name);
            }
            written.clear();
        } catch (IOException e) {
            throw parts.gate.fail("removing an unfinished snapshot", e);
        }
    }
}
