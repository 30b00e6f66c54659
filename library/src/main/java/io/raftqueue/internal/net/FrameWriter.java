package io.raftqueue.internal.net;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Writes the frames of a queue to one connection, many per system call, without blocking. Not thread-safe. */
final class FrameWriter {
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

    private final PeerChannel channel;
    private final FrameQueue queue;

    /** The bytes not written yet. {@code overflow} is the part of the last payload that did not fit. */
    private final ByteBuffer buffer;

    private ByteBuffer overflow = EMPTY;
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
                overflow = ByteBuffer.wrap(frame.payload());
                copyOverflow();
            }
        }
        buffer.flip();
    }

    private void copyOverflow() {
        int fitting = Math.min(overflow.remaining(), buffer.remaining());
        buffer.put(overflow.array(), overflow.position(), fitting);
        overflow = fitting == overflow.remaining() ? EMPTY : overflow.position(overflow.position() + fitting);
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
        return blocked || overflow.hasRemaining() || (!finishing && !queue.isEmpty());
    }

    /** Returns why the last frame was dropped, or null if it was not. */
    @Nullable
    String dropReason() {
        return dropReason;
    }
}
