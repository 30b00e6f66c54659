package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.wire.WireWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The newest snapshot with the bodies of its messages, and with some messages that were taken before it, as one stream
 * of {@link TransferFormat}. It is read in chunks, from any offset; only one frame is in memory, and
 * the state is read from the snapshot's file.
 *
 * <p>While it is open, that file is kept, even if a newer snapshot replaces it. Its messages are not reclaimed
 * either: those that wait in the snapshot, and the taken ones that were
 * readable when the transfer began. Close it at the end of the transfer.
 */
public final class OutgoingSnapshot implements AutoCloseable {
    /** The initial buffer size, enough for most transfers of a short backlog. */
    private static final int INITIAL_BUFFER_BYTES = 16 << 10;

    /** The initial size for later chunks, which are mostly full, and then are neither grown nor copied. */
    private static final int LATER_BUFFER_BYTES = 512 << 10;

    /** A receiver goes back only a few chunks, or to the start. So only the recent positions are kept, this far apart. */
    private static final int POSITION_SPACING = 256 << 10;

    private static final int MAX_POSITIONS = 512;

    /** What a receiver stores for a record in addition: its header, and at most as much again in the file's table. */
    private static final int RECORD_OVERHEAD = 2 * RecordFormat.HEADER_BYTES;

    /** The position of a frame: its first message and the number of preceding messages. */
    private record FramePosition(int range, long nextId, long messages) {}

    private final LogComponents parts;
    private final Reclaimer reclaimer;
    private final SnapshotFile file;
    private final Function<StoredSnapshot, List<MessageRange>> takenBefore;

    @GuardedBy("this")
    private final TreeMap<Long, FramePosition> framePositions = new TreeMap<>();

    @GuardedBy("this")
    private TransferFormat.@Nullable Opening opening;

    @GuardedBy("this")
    private List<MessageRange> ranges = List.of();

    @GuardedBy("this")
    private byte[] frame = new byte[0];

    @GuardedBy("this")
    private long frameStart;

    @GuardedBy("this")
    private FramePosition nextFrame = new FramePosition(0, 0, 0);

    @GuardedBy("this")
    private boolean last;

    @GuardedBy("this")
    private int measuredRanges;

    @GuardedBy("this")
    private long measuredInRange;

    @GuardedBy("this")
    private long measuredBytes;

    private volatile List<MessageRange> pinnedMessages;
    private final AtomicBoolean closed = new AtomicBoolean();

    /** @param file must be {@linkplain SnapshotStore#retain retained}; closing releases it */
    OutgoingSnapshot(
            LogComponents parts,
            Reclaimer reclaimer,
            SnapshotFile file,
            Function<StoredSnapshot, List<MessageRange>> takenBefore) {
        this.parts = parts;
        this.reclaimer = reclaimer;
        this.file = file;
        this.takenBefore = takenBefore;
        this.pinnedMessages = new TransferredSnapshot(file, List.of()).messages();
    }

    /** Returns the messages that must stay readable while this transfer is open. */
    List<MessageRange> pinnedMessages() {
        return pinnedMessages;
    }

    /** Whether this transfer keeps the file of a replaced snapshot that is larger than a segment. */
    boolean pinsLargeFile() {
        return index() != parts.snapshots.newest().snapshot().index()
                && file.stateInFile().size() > parts.options.segmentBytes();
    }

    public long index() {
        return file.snapshot().index();
    }

    /** Returns the term of the entry at {@link #index}. */
    public long term() {
        return file.snapshot().term();
    }

    /**
     * Whether the transfer is closed, possibly because the disk is nearly full. The last read may then be incomplete.
     */
    public boolean isClosed() {
        return closed.get();
    }

    /** Reads up to {@code maxBytes} starting at the offset. Returns an empty array at the end of the stream. */
    public synchronized byte[] read(long offset, int maxBytes) {
        // Retains the file once more, because another thread may close this transfer during the read.
        if (isClosed() || !parts.snapshots.retain(index())) {
            return new byte[0];
        }
        try {
            TransferFormat.Opening begun = opening == null ? begin() : opening;
            if (offset < frameStart) {
                rewind(begun, offset);
            }
            WireWriter out =
                    new WireWriter(Math.min(maxBytes, offset == 0 ? INITIAL_BUFFER_BYTES : LATER_BUFFER_BYTES));
            readUpToTail(begun.head(), offset, maxBytes, out);
            readFrames(offset + out.size(), maxBytes, out);
            return out.toByteArray();
        } finally {
            parts.snapshots.release(index());
        }
    }

    /**
     * Continues to measure the disk space that a receiver needs, by reading about {@code maxBytes} of messages. Returns that space
     * after the last message; 0 before, and if the transfer is closed.
     */
    public synchronized long measure(long maxBytes) {
        TransferFormat.Opening begun = opening;
        if (begun == null || isClosed()) {
            return 0;
        }
        for (long limit = measuredBytes + maxBytes; measuredRanges < ranges.size(); ) {
            MessageRange range = ranges.get(measuredRanges);
            byte[] record = measuredBytes >= limit
                    ? null
                    : parts.bodies.record(new MessageRange(
                            range.queueUid(), range.firstId() + measuredInRange, range.count() - measuredInRange));
            if (record == null) {
                return 0;
            }
            measuredBytes += record.length + RECORD_OVERHEAD;
            measuredInRange += CompactedFile.messagesIn(record);
            if (measuredInRange == range.count()) {
                measuredRanges++;
                measuredInRange = 0;
            }
        }
        return measuredBytes + begun.head().length + file.stateInFile().size() + begun.tail().length;
    }

    /** Returns the bytes of messages that {@link #measure} has added up so far. They stop growing if the stream is unreadable. */
    public synchronized long measuredBytes() {
        return measuredBytes;
    }

    /** Copies the requested bytes that belong to the head of the stream or to the state. */
    private void readUpToTail(byte[] head, long offset, int maxBytes, WireWriter out) {
        if (offset < head.length) {
            out.putBytes(head, (int) offset, Math.min(head.length - (int) offset, maxBytes));
        }
        StateInFile state = file.stateInFile();
        long from = offset + out.size() - head.length;
        long count = Math.min(state.size() - from, maxBytes - out.size());
        if (count > 0) {
            int start = out.size();
            out.skip((int) count);
            state.read((int) from, ByteBuffer.wrap(out.backing(), start, (int) count));
        }
    }

    @GuardedBy("this")
    private void readFrames(long offset, int maxBytes, WireWriter out) {
        long at = offset;
        while (out.size() < maxBytes) {
            if (at < frameStart + frame.length) {
                int from = (int) (at - frameStart);
                int length = Math.min(frame.length - from, maxBytes - out.size());
                out.putBytes(frame, from, length);
                at += length;
            } else if (last) {
                break;
            } else {
                frameStart += frame.length;
                rememberPosition();
                buildFrame(nextFrame);
            }
        }
    }

    @GuardedBy("this")
    private void rememberPosition() {
        if (framePositions.isEmpty() || frameStart - framePositions.lastKey() >= POSITION_SPACING) {
            framePositions.put(frameStart, nextFrame);
        }
        if (framePositions.size() > MAX_POSITIONS) {
            framePositions.pollFirstEntry();
        }
    }

    @GuardedBy("this")
    private TransferFormat.Opening begin() {
        // The receiver would notice damage too, but could only ask for the same bytes again.
        file.stateInFile().verify();
        List<MessageRange> taken = new ArrayList<>(takenBefore.apply(file.snapshot()));
        if (parts.damage.status().exists()) {
            taken.removeIf(
                    this::isDamaged); // a repair fetches only waiting messages, so the transfer would never continue
        }
        TransferredSnapshot started = pin(taken);
        TransferFormat.Opening begun = TransferFormat.opening(started);
        ranges = started.messages();
        moveToTail(begun);
        opening = begun;
        return begun;
    }

    private boolean isDamaged(MessageRange messages) {
        try {
            for (long id = messages.firstId(); id < messages.end(); id++) {
                parts.bodies.bodies(messages.queueUid(), id, 0);
            }
            return false;
        } catch (MissingBodiesException damage) {
            return true;
        }
    }

    /** Pins the messages under {@link SnapshotStore#publishing}, so that they stay readable until this transfer is closed. */
    private TransferredSnapshot pin(List<MessageRange> taken) {
        parts.snapshots.publishing.lock();
        try {
            TransferredSnapshot started =
                    new TransferredSnapshot(file, parts.messages.readableBefore(file.queues(), taken));
            pinnedMessages = started.messages();
            return started;
        } finally {
            parts.snapshots.publishing.unlock();
        }
    }

    @GuardedBy("this")
    private long firstIdOf(int range) {
        return range < ranges.size() ? ranges.get(range).firstId() : 0;
    }

    /** Makes the part of the first frame that follows the state the current frame. */
    @GuardedBy("this")
    private void moveToTail(TransferFormat.Opening begun) {
        framePositions.clear();
        nextFrame = new FramePosition(0, firstIdOf(0), 0);
        frame = begun.tail();
        frameStart = (long) begun.head().length + file.stateInFile().size();
        last = false;
    }

    @GuardedBy("this")
    private void rewind(TransferFormat.Opening begun, long offset) {
        var position = framePositions.floorEntry(offset);
        if (position == null) {
            moveToTail(begun);
        } else {
            frameStart = position.getKey();
            buildFrame(position.getValue());
        }
    }

    /** Builds the frame at the position and records the position of the next one. */
    @GuardedBy("this")
    private void buildFrame(FramePosition position) {
        if (position.range() == ranges.size()) {
            frame = TransferFormat.frame(
                    TransferFormat.END,
                    ByteBuffer.allocate(Long.BYTES).putLong(position.messages()).array());
            last = true;
            return;
        }
        last = false;
        // If a body is missing, the empty frame lets the read after the repair continue at this position.
        frame = new byte[0];
        nextFrame = position;
        MessageRange range = ranges.get(position.range());
        byte[] record = parts.bodies.record(
                new MessageRange(range.queueUid(), position.nextId(), range.end() - position.nextId()));
        if (record == null && isClosed()) {
            last = true;
            return;
        }
        if (record == null) {
            parts.damage.checkUnlocatedInTransfer(range.queueUid(), position.nextId());
            throw parts.gate.fail(
                    "reading message " + position.nextId() + " of queue " + range.queueUid() + " for a transfer",
                    new IOException("the message belongs to snapshot " + index() + ", but its body is missing"));
        }
        int count = CompactedFile.messagesIn(record);
        long id = position.nextId() + count;
        frame = TransferFormat.frame(TransferFormat.MESSAGES, record);
        long messages = position.messages() + count;
        nextFrame = id == range.end()
                ? new FramePosition(position.range() + 1, firstIdOf(position.range() + 1), messages)
                : new FramePosition(position.range(), id, messages);
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            reclaimer.unregister(this);
            parts.snapshots.release(index());
        }
    }
}
