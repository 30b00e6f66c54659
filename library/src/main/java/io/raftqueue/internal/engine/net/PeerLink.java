package io.raftqueue.internal.engine.net;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.base.wire.ByteParts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The outbound link to one address: a bounded queue, and one thread that connects and reconnects. Senders never block:
 * frames that do not fit are dropped, so a frozen or dead member costs the others no time and at most
 * {@link #MAX_QUEUED} of memory.
 */
public final class PeerLink {
    /** The maximum bytes in the queue. An empty queue accepts one larger frame. */
    public static final long MAX_QUEUED = MemoryLimits.OUTBOUND_FRAMES;

    private static final Logger LOG = LoggerFactory.getLogger(PeerLink.class);
    private static final int WRITE_BUFFER_BYTES = 256 << 10;
    private static final long FIRST_BACKOFF_MS = 10;
    private static final long MAX_BACKOFF_MS = 500;
    private static final long UNREACHABLE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Transport transport;
    private final HostPort address;
    private final @Nullable NodeTls tls;
    private final Dialer dialer;
    private final LongSupplier keepAliveClock;
    private final Consumer<PeerLink> whenIdle;
    private final FrameQueue queue = new FrameQueue(MAX_QUEUED);
    private final Thread thread;

    /** The current channel, set even while it is being opened. */
    private volatile @Nullable PeerChannel channel;

    private volatile @Nullable OutboundConnection connection;

    /** The highest format level that the peer can read; 0 until it has reported that on the current connection. */
    private volatile int formatLevel;

    private volatile long failingSince = System.nanoTime();
    private volatile @Nullable String lastError;

    /** How the last connection ended, if the peer had sent nothing on it. */
    private volatile @Nullable String noResponseReason;

    /** Whether {@link #lastError} occurred after the peer had accepted a connection. */
    private volatile boolean failedAfterConnect;

    /** Whether the last connection reached a node of the other transport. */
    private volatile boolean otherTransport;

    /** Whether a frame for a member was queued since the last attempt to connect. */
    private volatile boolean toMember;

    private long backoff = FIRST_BACKOFF_MS;

    public interface SocketFactory {
        SocketChannel connect(InetSocketAddress to, int timeoutMillis) throws IOException;
    }

    /**
     * @param processId a random id of this process
     * @param tls this node's certificates; null to connect without TLS
     * @param data whether this link is for bulk data
     * @param whenIdle called on the link's thread when it closes because it was idle
     */
    public PeerLink(
            Transport transport,
            HostPort address,
            long processId,
            SocketFactory sockets,
            @Nullable NodeTls tls,
            boolean data,
            Consumer<PeerLink> whenIdle) {
        this(transport, address, processId, sockets, tls, data, whenIdle, System::nanoTime);
    }

    /** @param keepAliveClock the clock, in nanoseconds, by which keepalives become overdue */
    PeerLink(
            Transport transport,
            HostPort address,
            long processId,
            SocketFactory sockets,
            @Nullable NodeTls tls,
            boolean data,
            Consumer<PeerLink> whenIdle,
            LongSupplier keepAliveClock) {
        this.transport = transport;
        this.keepAliveClock = keepAliveClock;
        this.tls = tls;
        this.address = address;
        this.dialer = new Dialer(transport, address, processId, sockets, tls, data);
        this.whenIdle = whenIdle;
        thread = DaemonThreads.create("raftqueue-to-" + address, this::run);
    }

    public void start(Consumer<Thread> starter) {
        starter.accept(thread);
    }

    /** Writes or queues the payload. Returns false if it was dropped. */
    public boolean send(ByteParts payload, @Nullable String to) {
        if (!queue.add(new FrameQueue.Frame(payload, to))) {
            return false;
        }
        OutboundConnection open = connection;
        if (open != null) {
            open.frameAdded();
        }
        return true;
    }

    public void close() {
        queue.close();
        disconnect();
        thread.interrupt();
    }

    void awaitClosed(long millis) throws InterruptedException {
        thread.join(millis);
    }

    private void run() {
        try {
            while (true) {
                try {
                    connectUntilIdle();
                    whenIdle.accept(this);
                    return;
                } catch (OutOfMemoryError e) { // while waiting, or while handling a failure
                    Supervisor.awaitMemory();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            disconnect();
            queue.close();
        }
    }

    private void connectUntilIdle() throws InterruptedException {
        disconnect();
        ByteBuffer buffer = null;
        while (queue.await()) {
            boolean connected = false;
            try {
                if (buffer == null) {
                    buffer = tls == null
                            ? ByteBuffer.allocateDirect(WRITE_BUFFER_BYTES)
                            : ByteBuffer.allocate(WRITE_BUFFER_BYTES);
                }
                dialer.claims = otherTransport && toMember;
                toMember = false;
                PeerChannel open = dialer.dial(opening -> channel = opening);
                connected = true;
                while (open != null) {
                    open = serve(open, buffer);
                }
            } catch (IOException | RuntimeException | OutOfMemoryError e) {
                backOff(e, connected); // there may be memory again later
            }
        }
    }

    /** Uses a connection until it closes. Returns the TLS connection that replaces it, if any. */
    private @Nullable PeerChannel serve(PeerChannel open, ByteBuffer buffer) throws IOException {
        channel = open;
        var serving = new OutboundConnection(transport, open, queue, buffer, keepAliveClock);
        try (serving) {
            connection = serving;
            serving.frameAdded(); // only a write shows whether the problem is resolved
            do {
                if (serving.formatLevel() > 0) {
                    formatLevel = serving.formatLevel();
                    otherTransport = false;
                    noResponseReason = null;
                    backoff = FIRST_BACKOFF_MS;
                }
                if (!otherTransport) {
                    lastError = serving.dropReason();
                }
                PeerChannel secured = dialer.shouldRetryTls(open) ? dialer.tryUpgrade() : null;
                if (secured != null) {
                    serving.finish();
                    return secured;
                }
            } while (queue.isOpen() && serving.serve());
            return null;
        } finally {
            connection = null;
            if (serving.formatLevel() > 0) {
                otherTransport = false; // an older release responds to a claim, and closes the connection
            }
            formatLevel = 0; // the peer may come back as another release
            noResponseReason = serving.formatLevel() == 0 ? describeNoResponse(serving) : null;
        }
    }

    private String describeNoResponse(OutboundConnection ended) {
        return ended.hasTimedOut()
                ? "it accepts connections, but does not respond: its process may be suspended, or have no "
                        + "processor time"
                : "it closes each connection without a response: "
                        + (tls == null ? "it may require a certificate, " : "") + "its log says why";
    }

    private void backOff(Throwable failure, boolean connected) throws InterruptedException {
        LOG.debug("link to {}: {}", address, failure.toString());
        disconnect();
        if (lastError == null) {
            failingSince = System.nanoTime();
        }
        otherTransport = failure instanceof OtherTransportException;
        failedAfterConnect = connected && !otherTransport;
        lastError = failure.getMessage() == null ? failure.toString() : failure.getMessage();
        queue.clear(); // the queued messages are stale by now, and Raft retransmits
        Thread.sleep(backoff);
        backoff = Math.min(MAX_BACKOFF_MS, backoff * 2);
    }

    /**
     * Returns the highest format level that the peer can read; 0 until it has reported that on the current connection.
     */
    public int formatLevel() {
        return formatLevel;
    }

    /** Why the last message could not be sent, or null if it was sent. */
    @Nullable
    public String connectionProblem() {
        String known = lastError;
        String noResponse = noResponseReason;
        return noResponse == null || (known != null && !failedAfterConnect) ? known : noResponse;
    }

    boolean usesOtherTransport() {
        return otherTransport;
    }

    /** Records that the cluster has a member at this address. */
    void expectMember() {
        toMember = true;
    }

    /** Whether there has been no connection to this address for a while. */
    public boolean isUnreachable() {
        return !connected() && System.nanoTime() - failingSince >= UNREACHABLE_AFTER_NANOS;
    }

    boolean connected() {
        PeerChannel open = channel;
        return open != null && open.isOpen();
    }

    private void disconnect() {
        PeerChannel open = channel;
        channel = null;
        try {
            if (open != null) {
                open.channel().close();
            }
        } catch (IOException e) {
            LOG.debug("closing the link to {}: {}", address, e.toString());
        }
    }
}
