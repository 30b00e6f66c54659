package io.raftqueue.internal.base.platform;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;

/**
 * Bounds the direct memory of I/O on heap buffers. The JDK copies those through a direct buffer, and keeps one for each
 * thread with the largest size ever used, while an application may have hundreds of threads and only 10 MB of direct memory.
 * So a large transfer borrows one of a few shared buffers instead. If all are in use, it transfers a small part rather than
 * wait, because their disk or connection may hang. Thread-safe.
 */
public final class TransferBuffers {
    private static final int BUFFERS = 8;

    /** A read or a write of a channel. */
    public interface Transfer {
        int apply(ByteBuffer buffer) throws IOException;
    }

    private final int sharedBytes;
    private final int threadBytes;
    private final Semaphore available = new Semaphore(BUFFERS);
    private final Queue<ByteBuffer> idle = new ConcurrentLinkedQueue<>();

    /**
     * @param sharedBytes the size of a shared buffer, which is allocated when it is first needed
     * @param threadBytes the most that is transferred through the buffer of a thread
     */
    public TransferBuffers(int sharedBytes, int threadBytes) {
        this.sharedBytes = sharedBytes;
        this.threadBytes = threadBytes;
    }

    /** Reads once, perhaps less than fits. A failure leaves the position of the target as it was. */
    public int read(ByteBuffer target, Transfer read) throws IOException {
        return transfer(target, read, true);
    }

    /** Writes once, perhaps not all. A failure leaves the position of the source as it was. */
    public int write(ByteBuffer source, Transfer write) throws IOException {
        return transfer(source, write, false);
    }

    private int transfer(ByteBuffer buffer, Transfer transfer, boolean reads) throws IOException {
        int count;
        if (buffer.isDirect() || buffer.remaining() <= threadBytes) {
            count = transfer.apply(buffer.slice());
        } else if (available.tryAcquire()) {
            try {
                count = throughSharedBuffer(buffer, transfer, reads);
            } finally {
                available.release();
            }
        } else {
            count = transfer.apply(buffer.slice(buffer.position(), threadBytes));
        }
        buffer.position(buffer.position() + Math.max(0, count));
        return count;
    }

    private int throughSharedBuffer(ByteBuffer buffer, Transfer transfer, boolean reads) throws IOException {
        ByteBuffer shared = idle.poll();
        if (shared == null) {
            shared = ByteBuffer.allocateDirect(sharedBytes);
        }
        try {
            shared.clear().limit(Math.min(sharedBytes, buffer.remaining()));
            if (!reads) {
                shared.put(0, buffer, buffer.position(), shared.limit());
            }
            int count = transfer.apply(shared);
            if (reads && count > 0) {
                buffer.put(buffer.position(), shared, 0, count);
            }
            return count;
        } finally {
            idle.add(shared);
        }
    }
}
