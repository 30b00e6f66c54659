package io.raftqueue.internal.engine.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.Transport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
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
    private static final int MAX_INLINE_WRITE_BYTES = 32 << 10;

    private static final int CHECK_MILLIS = 250;

    private final Transport transport;
    private final PeerChannel peer;
    private final FrameQueue queue;
    private final LongSupplier clock;
    private final Selector selector;
    private final SelectionKey key;
    private final byte[] readBuffer = new byte[64];
    private int formatLevel;
    private boolean timedOut;

    /** Never held while waiting for the network. */
    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final FrameWriter writer;

    @GuardedBy("lock")
    private final KeepAliveMonitor keepAlives;

    @GuardedBy("lock")
    private @Nullable IOException failure;

    /** @param buffer belongs to this connection until it is closed */
    OutboundConnection(Transport transport, PeerChannel peer, FrameQueue queue, ByteBuffer buffer, LongSupplier clock)
            throws IOException {
        this.transport = transport;
        this.clock = clock;
        this.keepAlives = new KeepAliveMonitor(clock.getAsLong());
        this.peer = peer;
        this.queue = queue;
        this.formatLevel = peer.formatLevel();
        this.writer = new FrameWriter(peer, queue, buffer);
        this.selector = Selector.open();
        try {
            this.key = peer.channel().configureBlocking(false).register(selector, SelectionKey.OP_READ);
        } catch (IOException | RuntimeException e) {
            selector.close();
            throw e;
        }
    }

    /** Called after a frame was added to the queue. Thread-safe and non-blocking. */
    void frameAdded() {
        boolean written = false;
        if (queue.bytes() <= MAX_INLINE_WRITE_BYTES && lock.tryLock()) {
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
                keepAlives.expect(clock.getAsLong());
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
                if (formatLevel == 0) {
                    readKeepAlives(); // a node of the other transport says so before it closes the connection
                }
                throw failure;
            }
        } finally {
            lock.unlock();
        }
        key.interestOps(more ? SelectionKey.OP_READ | SelectionKey.OP_WRITE : SelectionKey.OP_READ);
        selector.select(ready -> {}, CHECK_MILLIS);
        String closeReason = readKeepAlives();
        if (closeReason != null && blocked) {
            throw new IOException(closeReason);
        } else if (closeReason != null) {
            LOG.debug("{}: {}", peer.channel(), closeReason);
        }
        return closeReason == null;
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
                    keepAlives.expect(clock.getAsLong());
                    if (!writer.hasMore()) {
                        peer.channel().shutdownOutput();
                    }
                } finally {
                    lock.unlock();
                }
            } while (queue.isOpen() && serve());
        } catch (IOException e) {
            LOG.debug("{}: {}", peer.channel(), e.toString());
        }
    }

    /** Reads the keepalives. Returns why the connection has ended, or null if it has not. */
    private @Nullable String readKeepAlives() throws OtherTransportException {
        boolean received = false;
        try {
            for (int count = peer.read(readBuffer); count != 0; count = peer.read(readBuffer)) {
                if (count < 0) {
                    return "the peer closed the connection";
                }
                if (formatLevel == 0) {
                    KeepAlive.checkTransport(transport, readBuffer[0]);
                }
                formatLevel = KeepAlive.level(readBuffer[count - 1]);
                received = true;
            }
        } catch (OtherTransportException e) {
            throw e;
        } catch (IOException e) {
            return e.toString();
        }
        lock.lock();
        try {
            if (received) {
                keepAlives.onReceived(clock.getAsLong());
            }
            timedOut = keepAlives.isOverdue(clock.getAsLong());
            return timedOut ? "the peer has stopped reading" : null;
        } finally {
            lock.unlock();
        }
    }

    /** Whether the connection was abandoned after a keepalive timeout. Called on the link's thread. */
    boolean hasTimedOut() {
        return timedOut;
    }

    /** Returns the level in the last keepalive, or 0 before the first. Called on the link's thread. */
    int formatLevel() {
        return formatLevel;
    }

    /** Returns why the last frame was dropped, or null if it was not. */
    @Nullable
    String dropReason() {
        lock.lock();
        try {
            return writer.dropReason();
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
            peer.channel().close();
        } finally {
            lock.unlock();
        }
    }
}
