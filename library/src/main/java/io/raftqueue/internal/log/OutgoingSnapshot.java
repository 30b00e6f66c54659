package io.raftqueue.internal.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.wire.WireWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The newest snapshot with the bodies of its messages, and with some messages that were taken before it, as one stream
 * of {@link TransferFormat}. It is read in chunks, from any offset; only one frame is in memory.
 *
 * <p>While it is open, its messages are not reclaimed: those that wait in the snapshot, and the taken ones that were
 * readable when the transfer began. Close it at the end of the transfer.
 */
public final class OutgoingSnapshot implements AutoCloseable {
    /** The initial buffer size, enough for most transfers of a short backlog. */
    private static final int INITIAL_BUFFER_BYTES = 16 << 10;

    /** The position of a frame: its first message and the number of preceding messages. */
    private record FramePosition(int range, long nextId, long messages) {}

    private final LogComponents parts;
    private final Reclaimer reclaimer;
    private final SnapshotFile file;
    private final Function<StoredSnapshot, List<MessageRange>> takenBefore;

    @GuardedBy("this")
    private final TreeMap<Long, FramePosition> framePositions = new TreeMap<>();

    @GuardedBy("this")
    private @Nullable TransferredSnapshot transferred;

    @GuardedBy("this")
    private List<MessageRange> ranges = List.of();

    @GuardedBy("this")
    private byte[] frame = new byte[0];

    @GuardedBy("this")
    private long frameStart;

    @GuardedBy("this")
    private boolean last;

    private volatile List<MessageRange> pinnedMessages;
    private volatile boolean closed;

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

    public long index() {
        return file.snapshot().index();
    }

    public long term() {
        return file.snapshot().term();
    }

    /**
     * Whether the transfer is closed, possibly because the disk is nearly full. The last read may then be incomplete.
     */
    boolean isClosed() {
        return closed;
    }

    /** Reads up to {@code maxBytes} starting at the offset. Returns an empty array at the end of the stream. */
    public synchronized byte[] read(long offset, int maxBytes) {
        if (closed) {
            return new byte[0];
        }
        if (transferred == null) {
            begin();
        } else if (offset < frameStart) {
            rewind(offset);
        }
        WireWriter out = new WireWriter(Math.min(maxBytes, INITIAL_BUFFER_BYTES));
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
                buildFrame(Objects.requireNonNull(
                        framePositions.get(frameStart), "a frame's end is the next one's beginning"));
            }
        }
        return out.toByteArray();
    }

    @GuardedBy("this")
    private void begin() {
        TransferredSnapshot started = pin(takenBefore.apply(file.snapshot()));
        transferred = started;
        ranges = started.messages();
        frame = firstFrame(started);
        framePositions.put((long) frame.length, new FramePosition(0, firstIdOf(0), 0));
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

    private static byte[] firstFrame(TransferredSnapshot transferred) {
        byte[] first = TransferFormat.snapshotFrame(transferred);
        return ByteBuffer.allocate(TransferFormat.MAGIC_BYTES + first.length)
                .putLong(TransferFormat.MAGIC)
                .put(first)
                .array();
    }

    @GuardedBy("this")
    private void rewind(long offset) {
        var position = framePositions.floorEntry(offset);
        if (position == null) {
            frame = firstFrame(Objects.requireNonNull(transferred, "the transfer has started"));
            frameStart = 0;
            last = false;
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
        MessageRange range = ranges.get(position.range());
        byte[] record = parts.bodies.record(
                new MessageRange(range.queueUid(), position.nextId(), range.end() - position.nextId()));
        if (record == null && closed) {
            frame = new byte[0];
            last = true;
            return;
        }
        if (record == null) {
            throw parts.gate.fail(
                    "reading message " + position.nextId() + " of queue " + range.queueUid() + " for a transfer",
                    new IOException("the message belongs to snapshot " + index() + ", but its body is missing"));
        }
        int count = CompactedFile.messagesIn(record);
        long id = position.nextId() + count;
        frame = TransferFormat.frame(TransferFormat.MESSAGES, record);
        long messages = position.messages() + count;
        FramePosition next = id == range.end()
                ? new FramePosition(position.range() + 1, firstIdOf(position.range() + 1), messages)
                : new FramePosition(position.range(), id, messages);
        framePositions.put(frameStart + frame.length, next);
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            reclaimer.unregister(this);
        }
    }
}
