package io.raftqueue.internal.net;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Writes the frames of a queue to one connection, many in a system call, and never waits for it. Not thread-safe. */
final class FrameWriter {
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    private final Line line;
    private final FrameQueue queue;

    /** What the connection has not taken yet, and the part of the last payload that did not fit behind it. */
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

    /** Writes one buffer at most, so that its caller is not kept long. */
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

    /** From now on it writes only what it has begun. */
    void finish() {
        finishing = true;
    }

    /** Whether the connection took only a part of the last write. */
    boolean isBlocked() {
        return blocked;
    }

    boolean hasMore() {
        return blocked || rest.hasRemaining() || (!finishing && !queue.isEmpty());
    }

    /** Why the last frame was left out; null if it was not. */
    @Nullable
    String misled() {
        return misled;
    }
}
