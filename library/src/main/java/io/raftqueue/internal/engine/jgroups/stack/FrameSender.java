package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.internal.engine.net.FrameQueue;
import io.raftqueue.internal.engine.net.PeerLink;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import java.util.function.Consumer;
import org.jgroups.annotations.GuardedBy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A bounded queue of frames and a thread that sends them, because an application's stack may block. Thread-safe. */
final class FrameSender {
    private static final Logger LOG = LoggerFactory.getLogger(FrameSender.class);

    private final String name;
    private final Consumer<FrameQueue.Frame> sender;
    private final LimitedWarnings warnings = new LimitedWarnings(1, LOG::warn);

    /** Null before the first frame. It closes itself when it is idle, which ends its thread. */
    @GuardedBy("this")
    private @Nullable FrameQueue queue;

    @GuardedBy("this")
    private boolean closed;

    FrameSender(String name, Consumer<FrameQueue.Frame> sender) {
        this.name = name;
        this.sender = sender;
    }

    /** Queues the frame, or drops it if it does not fit. */
    synchronized void add(ByteParts frame, @Nullable String to) {
        if (closed) {
            return;
        }
        if (queue == null || !queue.isOpen()) {
            var next = new FrameQueue(PeerLink.MAX_QUEUED);
            DaemonThreads.named("raftqueue-to-" + name)
                    .newThread(() -> drain(next))
                    .start();
            queue = next;
        }
        queue.add(new FrameQueue.Frame(frame, to));
    }

    private void drain(FrameQueue frames) {
        try {
            while (frames.await()) {
                FrameQueue.Frame frame = frames.poll();
                if (frame != null) {
                    sender.accept(frame);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException | OutOfMemoryError e) {
            warnings.add("the JGroups stack failed to send to " + name + ": " + e, System.nanoTime());
        } finally {
            frames.close(); // the next frame starts a new thread, and Raft retransmits
        }
    }

    /** Whether it has no thread, because it was unused for a minute. */
    synchronized boolean isIdle() {
        return queue == null || !queue.isOpen();
    }

    synchronized void close() {
        closed = true;
        if (queue != null) {
            queue.close();
        }
    }
}
