package io.raftqueue.internal.engine.net;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.base.tls.TlsConnection;
import java.io.EOFException;
import java.io.IOException;
import java.io.PushbackInputStream;
import java.net.Socket;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/** A connection to this node's Raft port. The thread that reads it keeps its state up to date. */
final class InboundConnection {
    /** Members send a greeting and a message within this time. */
    private static final long NEW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    /** The first byte of a connection with TLS. */
    private static final int TLS_HANDSHAKE = 0x16;

    final Socket socket;

    /** The position in the order in which the port accepted its connections. */
    private final long sequence;

    volatile boolean greeted;
    volatile boolean receivedFrame;
    /** Whether the remote process is a member. */
    volatile boolean member;

    /** Whether its thread may be blocked on something other than the socket: memory, the Raft thread or the disk. */
    volatile boolean busy;

    volatile long lastFrameAt = System.nanoTime();
    /** Null while it is not known, and for a connection without TLS. */
    volatile @Nullable TlsConnection tls;

    /** Null until it is open. */
    volatile @Nullable KeepAlive keepAlive;

    private volatile long processId;

    InboundConnection(Socket socket, long sequence) {
        this.socket = socket;
        this.sequence = sequence;
    }

    /**
     * Performs the TLS handshake if the node has certificates. A plaintext connection is then rejected, unless the node
     * is migrating to or from TLS.
     */
    KeepAlive open(Transport transport, @Nullable NodeTls certificates, int millis) throws IOException {
        if (certificates == null) {
            return new KeepAlive(transport, socket.getInputStream(), socket.getOutputStream());
        }
        PushbackInputStream in = new PushbackInputStream(socket.getInputStream());
        int first = in.read();
        if (first < 0) {
            throw new EOFException("it closed the connection immediately");
        }
        in.unread(first);
        if (first == TLS_HANDSHAKE) {
            TlsConnection secure = certificates.accept(socket, in, millis);
            tls = secure;
            return new KeepAlive(transport, secure.input(), secure.output());
        }
        if (!certificates.allowsPlaintext()) {
            throw new SSLHandshakeException(
                    "it connected without TLS: start that node with a certificate; while a cluster migrates to "
                            + "TLS, its nodes may accept both (prefer)");
        }
        return new KeepAlive(transport, in, socket.getOutputStream());
    }

    /** Sends a keepalive on behalf of the reader thread, which sends none while it is busy. */
    void sendKeepAliveIfBusy() {
        KeepAlive reading = keepAlive;
        try {
            if (busy && reading != null) {
                reading.sendIfDue();
            }
        } catch (IOException closed) {
            // the reader thread will notice it too
        }
    }

    /** Returns the time since the last byte was received, including bytes of an incomplete frame. */
    long idleNanos(long now) {
        KeepAlive reading = keepAlive;
        return now - (reading == null ? lastFrameAt : reading.lastActiveAt());
    }

    void onGreeting(long process) {
        processId = process;
        greeted = true;
    }

    /**
     * Whether the same process opened both connections for the same kind of messages, and this one later, so that it
     * supersedes the other.
     */
    boolean replaces(InboundConnection other) {
        TlsConnection thisTls = tls;
        TlsConnection otherTls = other.tls;
        return sequence > other.sequence
                && thisTls != null
                && otherTls != null
                && greeted
                && other.greeted
                && other.processId == processId
                && otherTls.peerNames().equals(thisTls.peerNames())
                && otherTls.protocol().equals(thisTls.protocol());
    }

    /** A snapshot of a connection's state, which may change while connections are sorted. */
    private record EvictionRank(InboundConnection connection, int rank, long idleNanos) {
        static final Comparator<EvictionRank> WORST_FIRST = Comparator.comparingInt(EvictionRank::rank)
                .thenComparing(Comparator.comparingLong(EvictionRank::idleNanos).reversed());

        static EvictionRank of(InboundConnection c, long now) {
            long idleNanos = now - c.lastFrameAt;
            return new EvictionRank(c, rankOf(c, idleNanos), idleNanos);
        }

        private static int rankOf(InboundConnection c, long idleNanos) {
            if (c.member) {
                return 4;
            } else if (!c.receivedFrame && idleNanos < NEW_NANOS) {
                return 3;
            } else if (c.receivedFrame) {
                return 2;
            }
            return c.greeted ? 1 : 0;
        }
    }

    /**
     * Selects the connections to close so that at most {@code limit} remain. The eviction order is: no greeting, only a
     * greeting, non-members, new connections, members; within each group, the longest idle first.
     */
    static List<InboundConnection> selectForEviction(int limit, Collection<InboundConnection> open) {
        long now = System.nanoTime();
        return open.stream()
                .map(c -> EvictionRank.of(c, now))
                .sorted(EvictionRank.WORST_FIRST)
                .limit(Math.max(0, open.size() - limit))
                .map(EvictionRank::connection)
                .toList();
    }
}
