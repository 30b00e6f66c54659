package io.raftqueue.internal.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection of a {@link PeerLink}, after its greeting. A sender writes small frames itself, as far as the socket
 * accepts them without blocking: waking another thread would add two thread switches to each commit. The link's thread
 * writes the rest, and reads the keepalives.
 */
final class OutboundConnection implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(OutboundConnection.class);

    /** Copying and encrypting more than this takes a sender longer than waking the link's thread. */
    private static final int BY_SENDER_BYTES = 32 << 10;

    private static final int CHECK_MILLIS = 250;

    private final Line line;
    private final FrameQueue queue;
    private final Selector selector;
    private final SelectionKey key;
    private final byte[] came = new byte[64];
    private int formatLevel;
    private boolean silent;

    /** Never held while waiting for the network. */
    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final FrameWriter writer;

    @GuardedBy("lock")
    private final Pulses pulses = new Pulses(System.nanoTime());

    @GuardedBy("lock")
    private @Nullable IOException failure;

    /** @param buffer belongs to this connection until it is closed */
    OutboundConnection(Line line, FrameQueue queue, ByteBuffer buffer) throws IOException {
        this.line = line;
        this.queue = queue;
        this.formatLevel = line.formatLevel();
        this.writer = new FrameWriter(line, queue, buffer);
        this.selector = Selector.open();
        try {
            this.key = line.channel().configureBlocking(false).register(selector, SelectionKey.OP_READ);
        } catch (IOException | RuntimeException e) {
            selector.close();
            throw e;
        }
    }

    /** Called after a frame was added to the queue. Thread-safe and non-blocking. */
    void frameAdded() {
        boolean written = false;
        if (queue.bytes() <= BY_SENDER_BYTES && lock.tryLock()) {
            try {
                written = !writer.isBlocked() && write() && !writer.hasMore();
            } finally {
                lock.unlock();
            }
        }
        if (!written) {
            selector.wakeup();
        }
    }

    /** Writes once. A failure is recorded for the link's thread. */
    @GuardedBy("lock")
    private boolean write() {
        if (failure == null) {
            try {
                pulses.expect(System.nanoTime());
                writer.write();
            } catch (IOException e) {
                failure = e;
            } catch (RuntimeException | OutOfMemoryError e) {
                failure = new IOException(e.toString(), e);
            }
        }
        return failure == null;
    }

    /**
     * Writes some queued frames, waits briefly for more, and reads the keepalives. Called on the link's thread.
     *
     * @return false if the connection has closed with no write pending
     * @throws IOException if frames were lost with the connection
     */
    boolean serve() throws IOException {
        boolean more;
        boolean blocked;
        lock.lock();
        try {
            more = writer.hasMore() && write() && writer.hasMore();
            blocked = writer.isBlocked();
            if (failure != null) {
                throw failure;
            }
        } finally {
            lock.unlock();
        }
        key.interestOps(more ? SelectionKey.OP_READ | SelectionKey.OP_WRITE : SelectionKey.OP_READ);
        selector.select(ready -> {}, CHECK_MILLIS);
        String end = readPulses();
        if (end != null && blocked) {
            throw new IOException(end);
        } else if (end != null) {
            LOG.debug("{}: {}", line.channel(), end);
        }
        return end == null;
    }

    /**
     * Writes the frames already started, and waits until the peer has read them and closes the connection. Closing
     * immediately would lose them. Called on the link's thread.
     */
    void finish() {
        try {
            do {
                lock.lock();
                try {
                    writer.finish();
                    pulses.expect(System.nanoTime());
                    if (!writer.hasMore()) {
                        line.channel().shutdownOutput();
                    }
                } finally {
                    lock.unlock();
                }
            } while (queue.isOpen() && serve());
        } catch (IOException e) {
            LOG.debug("{}: {}", line.channel(), e.toString());
        }
    }

    /** Reads the keepalives. Returns why the connection has ended, or null if it has not. */
    private @Nullable String readPulses() {
        boolean heard = false;
        try {
            for (int count = line.read(came); count != 0; count = line.read(came)) {
                if (count < 0) {
                    return "the peer closed the connection";
                }
                formatLevel = KeepAlive.level(came[count - 1]);
                heard = true;
            }
        } catch (IOException e) {
            return e.toString();
        }
        lock.lock();
        try {
            if (heard) {
                pulses.came(System.nanoTime());
            }
            silent = pulses.areOverdue(System.nanoTime());
            return silent ? "the peer has stopped reading" : null;
        } finally {
            lock.unlock();
        }
    }

    /** Whether the connection was abandoned after a keepalive timeout. Called on the link's thread. */
    boolean isSilent() {
        return silent;
    }

    /** Returns the level in the last keepalive, or 0 before the first. Called on the link's thread. */
    int formatLevel() {
        return formatLevel;
    }

    /** Returns why the last frame was dropped, or null if it was not. */
    @Nullable
    String misled() {
        lock.lock();
        try {
            return writer.misled();
        } finally {
            lock.unlock();
        }
    }

    /** Closes the connection. Afterwards no sender takes frames from the queue. */
    @Override
    public void close() throws IOException {
        lock.lock();
        try (selector) {
            failure = new IOException("the connection is closed");
            line.channel().close();
        } finally {
            lock.unlock();
        }
    }
}
