package io.raftqueue.internal.net;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Writes the frames of a queue to one connection, many per system call, without blocking. Not thread-safe. */
final class FrameWriter {
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    private final Line line;
    private final FrameQueue queue;

    /** The bytes not written yet. {@code overflow} is the part of the last payload that did not fit. */
    private final ByteBuffer buffer;

    private ByteBuffer rest = NOTHING;
    private boolean blocked;
    private boolean finishing;
    private @Nullable String misled;

    FrameWriter(Line line, FrameQueue queue, ByteBuffer buffer) {
        this.line = line;
        this.queue = queue;
        this.buffer = buffer.limit(0);
    }

    /** Writes at most one buffer, to bound the caller's delay. */
    void write() throws IOException {
        if (!blocked) {
            fill();
        }
        blocked = !line.write(buffer);
    }

    private void fill() {
        buffer.clear();
        copyRest();
        while (!finishing && buffer.remaining() >= Frames.HEADER) {
            FrameQueue.Frame frame = queue.poll();
            if (frame == null) {
                break;
            }
            misled = line.whyNotTo(frame.to());
            if (misled == null) {
                Frames.writeHeader(buffer, frame.payload());
                rest = ByteBuffer.wrap(frame.payload());
                copyRest();
            }
        }
        buffer.flip();
    }

    private void copyRest() {
        int fitting = Math.min(rest.remaining(), buffer.remaining());
        buffer.put(rest.array(), rest.position(), fitting);
        rest = fitting == rest.remaining() ? NOTHING : rest.position(rest.position() + fitting);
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
        return blocked || rest.hasRemaining() || (!finishing && !queue.isEmpty());
    }

    /** Returns why the last frame was dropped, or null if it was not. */
    @Nullable
    String misled() {
        return misled;
    }
}
