package io.raftqueue.internal.engine.net;

import io.raftqueue.internal.base.wire.ByteParts;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Writes the frames of a queue to one connection, many per system call, without blocking. Not thread-safe. */
final class FrameWriter {
    private static final ByteParts EMPTY = ByteParts.of(new byte[0]);

    private final PeerChannel channel;
    private final FrameQueue queue;

    /** The bytes not written yet. */
    private final ByteBuffer buffer;

    /** The last payload if it did not fit, and how much of it did. */
    private ByteParts overflow = EMPTY;

    private int copied;
    private boolean blocked;
    private boolean finishing;
    private @Nullable String dropReason;

    FrameWriter(PeerChannel channel, FrameQueue queue, ByteBuffer buffer) {
        this.channel = channel;
        this.queue = queue;
        this.buffer = buffer.limit(0);
    }

    /** Writes at most one buffer, to bound the caller's delay. */
    void write() throws IOException {
        if (!blocked) {
            fill();
        }
        blocked = !channel.write(buffer);
    }

    private void fill() {
        buffer.clear();
        copyOverflow();
        while (!finishing && buffer.remaining() >= Frames.HEADER) {
            FrameQueue.Frame frame = queue.poll();
            if (frame == null) {
                break;
            }
            dropReason = channel.identityMismatch(frame.to());
            if (dropReason == null) {
                Frames.writeHeader(buffer, frame.payload());
                overflow = frame.payload();
                copyOverflow();
            }
        }
        buffer.flip();
    }

    private void copyOverflow() {
        copied = overflow.copyTo(buffer, copied);
        if (copied == overflow.size()) {
            overflow = EMPTY;
            copied = 0;
        }
    }

    /** Stops taking frames from the queue. Frames already started are still written. */
    void finish() {
        finishing = true;
    }

    /** Whether the last write was partial. */
    boolean isBlocked() {
        return blocked;
    }

    boolean hasMore() {
        return blocked || overflow.size() > 0 || (!finishing && !queue.isEmpty());
    }

    /** Returns why the last frame was dropped, or null if it was not. */
    @Nullable
    String dropReason() {
        return dropReason;
    }
}
