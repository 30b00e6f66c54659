package io.raftqueue.internal.engine.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.heap.HeapShare;
import io.raftqueue.internal.base.wire.ByteParts;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The frames queued for one connection. Closes itself after a minute without frames. Thread-safe. */
public final class FrameQueue {
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * A payload and its receiver.
     *
     * @param to the id of the target member; null for any node
     */
    public record Frame(ByteParts payload, @Nullable String to) {}

    private final long maxBytes;

    @GuardedBy("this")
    private final ArrayDeque<Frame> frames = new ArrayDeque<>();

    private final HeapShare heap = HeapBudget.ofThisProcess().share();

    @GuardedBy("this")
    private long bytes;

    @GuardedBy("this")
    private long addedAt = System.nanoTime();

    @GuardedBy("this")
    private boolean closed;

    /**
     * @param maxBytes the limit for all frames together; an empty queue accepts one larger frame
     */
    public FrameQueue(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Adds the frame. Returns false if it does not fit, or the queue is closed. */
    public synchronized boolean add(Frame frame) {
        int delta = frame.payload().size();
        if (closed || (bytes > 0 && bytes + delta > maxBytes)) {
            return false;
        }
        frames.add(frame);
        count(delta);
        addedAt = System.nanoTime();
        notifyAll();
        return true;
    }

    public synchronized @Nullable Frame poll() {
        Frame frame = frames.poll();
        if (frame != null) {
            count(-frame.payload().size());
        }
        return frame;
    }

    @GuardedBy("this")
    private void count(long delta) {
        bytes += delta;
        heap.add(delta);
    }

    synchronized long bytes() {
        return bytes;
    }

    synchronized boolean isEmpty() {
        return frames.isEmpty();
    }

    /** Waits for a frame; false when the queue is closed. */
    public synchronized boolean await() throws InterruptedException {
        while (isOpen() && frames.isEmpty()) {
            TimeUnit.NANOSECONDS.timedWait(this, IDLE_NANOS - (System.nanoTime() - addedAt));
        }
        return !closed;
    }

    public synchronized boolean isOpen() {
        if (frames.isEmpty() && System.nanoTime() - addedAt >= IDLE_NANOS) {
            close();
        }
        return !closed;
    }

    synchronized void clear() {
        frames.clear();
        count(-bytes);
    }

    public synchronized void close() {
        if (!closed) {
            closed = true;
            clear();
            heap.close();
            notifyAll();
        }
    }
}
