package io.raftqueue.internal.engine.net;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.base.tls.TlsConnection;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The port to which other members connect: one thread accepts, and one reads each connection. Any host may connect, so
 * the greeting has a short timeout and the number of connections is bounded. Connections of non-members are evicted
 * first, and may use little memory.
 */
public final class PeerPort {
    /** The maximum number of connections. Each member needs two. */
    public static final int MAX_INBOUND = 64;

    /** A connection that is idle for this long is closed. Members send every second, or reconnect. */
    private static final long IDLE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);

    /** Well within the timeout of {@link KeepAliveMonitor}. */
    private static final int CHECK_MS = 1_000;
    /** The maximum pause within a frame, because its memory is already allocated. */
    private static final int FRAME_TIMEOUT_MS = 5_000;

    private static final int GREETING_TIMEOUT_MS = 2_000;
    private static final long ACCEPT_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long MEMBER_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private static final Logger LOG = LoggerFactory.getLogger(PeerPort.class);

    private final Transport transport;
    private final int port;
    private final ServerSocket server;
    private final @Nullable NodeTls tls;
    private final Listener listener;
    private final Consumer<Thread> starter;
    private final Set<InboundConnection> inbound = ConcurrentHashMap.newKeySet();
    private final FrameMemory memory = FrameMemory.ofThisProcess();
    private final LimitedWarnings malformedWarnings = new LimitedWarnings(1, LOG::warn);
    private final LimitedWarnings acceptWarnings = new LimitedWarnings(1, LOG::warn);
    private final LimitedWarnings tlsWarnings = new LimitedWarnings(1, LOG::warn);
    private final LimitedWarnings transportWarnings = new LimitedWarnings(1, LOG::warn);
    private final AtomicBoolean claimed = new AtomicBoolean();
    private volatile boolean closed;
    private volatile @Nullable Thread acceptor;

    /** The number of accepted connections. Confined to the accept thread. */
    private long accepted;

    /** Receives events on the threads that read the connections. The source is the address of the other end. */
    public interface Listener {
        /** Called when the peer has presented a member's certificate, before its greeting. */
        default void onAuthenticated(HostPort source, TlsConnection connection) {}

        /** Called when a greeting has arrived. {@code processId} is the random id of the sending process. */
        default void onGreeting(HostPort source, long processId) {}

        /**
         * Called when a frame has arrived. An IllegalArgumentException closes the connection.
         *
         * @param frame a heap buffer, which may be reused after the call
         * @param inline whether the frame is small and no further one is buffered, so that this thread can afford to
         *     process it
         */
        void onFrame(HostPort source, ByteBuffer frame, boolean inline);

        /** Whether the remote process is a member. */
        default boolean isMember(HostPort source) {
            return false;
        }

        default void onClosed(HostPort source) {}
    }

    /**
     * @param tls this node's certificates; null to accept unauthenticated peers
     */
    public PeerPort(
            Transport transport,
            InetSocketAddress at,
            @Nullable NodeTls tls,
            Listener listener,
            Consumer<Thread> starter)
            throws IOException {
        this.transport = transport;
        this.port = at.getPort();
        this.tls = tls;
        this.listener = listener;
        this.starter = starter;
        server = ServerSocketChannel.open().socket(); // its sockets can block again after a read with a timeout
        try {
            server.setReuseAddress(true);
            server.bind(at, MAX_INBOUND);
        } catch (IOException | RuntimeException e) {
            server.close();
            throw e;
        }
    }

    public void open() {
        daemon(this::accept, "raftqueue-accept-" + port);
    }

    private void accept() {
        acceptor = Thread.currentThread();
        while (!closed) {
            try {
                inbound.forEach(InboundConnection::sendKeepAliveIfBusy);
                closeIdle(System.nanoTime());
                server.setSoTimeout(inbound.isEmpty() ? 0 : CHECK_MS); // only this thread adds connections
                admit(server.accept());
            } catch (SocketTimeoutException timeout) {
                // check the connections again
            } catch (IOException | OutOfMemoryError e) {
                if (!closed) {
                    warnCannotAccept(e);
                    // Usually the process has no file descriptors or threads left, so an immediate retry would fail
                    // too.
                    LockSupport.parkNanos(ACCEPT_PAUSE_NANOS);
                }
            }
        }
    }

    private void warnCannotAccept(Throwable cause) {
        try {
            acceptWarnings.add("cannot accept a connection on raft port " + port + ": " + cause, System.nanoTime());
        } catch (OutOfMemoryError e) {
            Supervisor.awaitMemory(); // this thread must go on, or the node would never hear from a member again
        }
    }

    void closeIdle(long now) throws IOException {
        for (InboundConnection connection : inbound) {
            if (connection.idleNanos(now) >= IDLE_TIMEOUT_NANOS) {
                LOG.debug("connection from {} is idle", connection.socket.getRemoteSocketAddress());
                connection.socket.close();
            }
        }
    }

    private void admit(Socket socket) throws IOException {
        InboundConnection connection = new InboundConnection(socket, ++accepted);
        boolean isRead = false;
        try {
            for (InboundConnection evicted :
                    InboundConnection.selectForEviction(MAX_INBOUND - 1, List.copyOf(inbound))) {
                inbound.remove(evicted);
                evicted.socket.close();
            }
            inbound.add(connection);
            daemon(() -> read(connection), "raftqueue-from-" + socket.getRemoteSocketAddress());
            isRead = true;
        } finally {
            if (!isRead) {
                inbound.remove(connection);
                socket.close();
            }
        }
    }

    private void read(InboundConnection connection) {
        Socket socket = connection.socket;
        HostPort source = new HostPort(socket.getInetAddress().getHostAddress(), socket.getPort());
        try (socket) {
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(GREETING_TIMEOUT_MS);
            KeepAlive keepAlive = connection.open(transport, tls, GREETING_TIMEOUT_MS);
            connection.keepAlive = keepAlive;
            TlsConnection secure = connection.tls;
            if (secure != null) {
                listener.onAuthenticated(source, secure);
            }
            socket.setSoTimeout(GREETING_TIMEOUT_MS);
            var buffer = new ReadBuffer(keepAlive);
            DataInputStream in = new DataInputStream(buffer);
            long processId = Frames.readGreeting(transport, in);
            listener.onGreeting(source, processId);
            connection.onGreeting(processId);
            closeReplaced(connection);
            socket.setSoTimeout(0); // with a timeout, each read would take three system calls
            while (!closed) {
                int length = Frames.readLength(in);
                if (length <= FrameMemory.MAX_UNCOUNTED_BYTES) {
                    ByteBuffer frame = Frames.readPayload(in, length);
                    connection.busy = connection.member;
                    listener.onFrame(source, frame, connection.member && buffer.isEmpty());
                } else {
                    readLarge(connection, source, in, length);
                }
                connection.busy = false;
                connection.lastFrameAt = System.nanoTime();
                connection.receivedFrame = true;
                connection.member = connection.member || listener.isMember(source);
            }
        } catch (SocketTimeoutException e) {
            LOG.debug(
                    "connection from {} timed out{}",
                    socket.getRemoteSocketAddress(),
                    connection.greeted ? "" : " and sent no greeting");
        } catch (OtherTransportException e) {
            if (e.claim) {
                claimed.set(true);
            }
            transportWarnings.add(
                    "rejected a node at " + source.host() + ": " + e.getMessage()
                            + "; all members of a cluster need the same transport",
                    System.nanoTime());
        } catch (SSLException e) {
            tlsWarnings.add(
                    "rejected a connection from " + socket.getRemoteSocketAddress() + ": "
                            + (tls == null ? e.getMessage() : tls.reason(e)),
                    System.nanoTime());
        } catch (IOException e) {
            LOG.debug("connection from {} ended: {}", socket.getRemoteSocketAddress(), e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            malformedWarnings.add(
                    "malformed message from " + socket.getRemoteSocketAddress() + ": " + e.getMessage()
                            + "; the connection is closed",
                    System.nanoTime());
        } finally {
            inbound.remove(connection);
            if (!closed) {
                listener.onClosed(source);
            }
        }
    }

    /**
     * Closes superseded connections: a member that reconnects may have lost the old one without this side noticing. Each
     * connection has its own thread, so the one that was just greeted may be the older one.
     */
    private void closeReplaced(InboundConnection greeted) throws IOException {
        for (InboundConnection other : inbound) {
            if (greeted.replaces(other)) {
                other.socket.close();
            } else if (other.replaces(greeted)) {
                greeted.socket.close();
            }
        }
    }

    /** See {@link PeerNetwork#pollClaim}. */
    boolean pollClaim() {
        return claimed.getAndSet(false);
    }

    /** Returns the number of plaintext connections. */
    int plainConnections() {
        return (int) inbound.stream().filter(c -> c.greeted && c.tls == null).count();
    }

    private void readLarge(InboundConnection connection, HostPort source, DataInputStream in, int length)
            throws IOException, InterruptedException {
        // The first frame of a bulk connection is large, but a member is already known from its other connection.
        connection.member = connection.member || listener.isMember(source);
        if (length > FrameMemory.MAX_NON_MEMBER_FRAME_BYTES) {
            awaitMember(connection, source, length);
        }
        boolean member = connection.member;
        connection.busy = member;
        memory.acquire(length, member);
        try {
            connection.socket.setSoTimeout(FRAME_TIMEOUT_MS);
            byte[] reused = memory.borrow(length, member);
            ByteBuffer frame = reused == null ? Frames.readPayload(in, length) : Frames.readPayload(in, length, reused);
            connection.socket.setSoTimeout(0);
            listener.onFrame(source, frame, false);
            if (reused != null) {
                memory.recycle(reused);
            }
        } finally {
            memory.release(length, member);
        }
    }

    /** Waits a little for a member to identify itself on its other connection. */
    private void awaitMember(InboundConnection connection, HostPort source, int length) {
        long startedAt = System.nanoTime();
        while (!connection.member) {
            connection.member = listener.isMember(source);
            if (!connection.member) {
                if (closed || System.nanoTime() - startedAt >= TimeUnit.MILLISECONDS.toNanos(GREETING_TIMEOUT_MS)) {
                    throw new IllegalArgumentException(
                            "a frame of " + length + " bytes from a sender that is not a member");
                }
                LockSupport.parkNanos(MEMBER_POLL_NANOS);
            }
        }
    }

    private static final class ReadBuffer extends BufferedInputStream {
        ReadBuffer(InputStream in) {
            super(in, KeepAlive.MAX_READ_BYTES);
        }

        /** Unlike {@link #available}, without a system call. */
        boolean isEmpty() {
            return pos == count;
        }
    }

    private void daemon(Runnable body, String name) {
        Thread thread = DaemonThreads.create(name, body);
        starter.accept(thread);
    }

    public void close() {
        closed = true;
        try {
            server.close();
            for (InboundConnection connection : inbound) {
                connection.socket.close();
            }
            Thread accepting = acceptor;
            if (accepting != null) {
                accepting.join(CHECK_MS); // the OS keeps the port bound while a thread is blocked in accept
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
