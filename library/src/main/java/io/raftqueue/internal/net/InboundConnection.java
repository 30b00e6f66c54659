package io.raftqueue.internal.net;

import io.raftqueue.internal.tls.NodeTls;
import io.raftqueue.internal.tls.TlsConnection;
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
    volatile boolean greeted;
    volatile boolean spoke;
    /** Whether the process at the other end is a member's. */
    volatile boolean member;

    /** Whether its thread may be waiting for something else than bytes: for memory, the raft thread or the disk. */
    volatile boolean busy;

    volatile long heardAt = System.nanoTime();
    /** Null while it is not known, and for a connection without TLS. */
    volatile @Nullable TlsConnection tls;

    /** Null until it is open. */
    volatile @Nullable KeepAlive pulses;

    private volatile long start;

    InboundConnection(Socket socket) {
        this.socket = socket;
    }

    /**
     * Agrees on TLS if the node has certificates. A connection without TLS is refused then, unless the node is on its way
     * from one to the other.
     */
    KeepAlive open(@Nullable NodeTls certificates, int millis) throws IOException {
        if (certificates == null) {
            return new KeepAlive(socket.getInputStream(), socket.getOutputStream());
        }
        PushbackInputStream in = new PushbackInputStream(socket.getInputStream());
        int first = in.read();
        if (first < 0) {
            throw new EOFException("it ended at once");
        }
        in.unread(first);
        if (first == TLS_HANDSHAKE) {
            TlsConnection secure = certificates.accept(socket, in, millis);
            tls = secure;
            return new KeepAlive(secure.input(), secure.output());
        }
        if (!certificates.prefers()) {
            throw new SSLHandshakeException("it comes without TLS: start that node with a certificate; while a cluster"
                    + " changes to TLS, its nodes may accept both (prefer)");
        }
        return new KeepAlive(in, socket.getOutputStream());
    }

    /** For another thread than its own, which sends no pulses while it is busy. */
    void pulseIfBusy() {
        KeepAlive reading = pulses;
        try {
            if (busy && reading != null) {
                reading.pulseIfDue();
            }
        } catch (IOException ended) {
            // its own thread finds that, too
        }
    }

    /** For how long no byte has come, not even of a large frame. */
    long silentNanos(long now) {
        KeepAlive reading = pulses;
        return now - (reading == null ? heardAt : reading.pulsedAt());
    }

    void greeted(long process) {
        start = process;
        greeted = true;
    }

    /** Whether the same process made both connections, for the same kind of messages, so that only the newer one counts. */
    boolean replaces(InboundConnection other) {
        TlsConnection own = tls;
        TlsConnection its = other.tls;
        return other != this
                && own != null
                && its != null
                && other.greeted
                && other.start == start
                && its.owner().equals(own.owner())
                && its.protocol().equals(own.protocol());
    }

    /** A copy of its state at one moment, because the state may change while connections are compared. */
    private record Standing(InboundConnection connection, int rank, long silent) {
        static final Comparator<Standing> WORST_FIRST = Comparator.comparingInt(Standing::rank)
                .thenComparing(Comparator.comparingLong(Standing::silent).reversed());

        static Standing of(InboundConnection c, long now) {
            long silent = now - c.heardAt;
            return new Standing(c, rankOf(c, silent), silent);
        }

        private static int rankOf(InboundConnection c, long silent) {
            if (c.member) {
                return 4;
            } else if (!c.spoke && silent < NEW_NANOS) {
                return 3;
            } else if (c.spoke) {
                return 2;
            }
            return c.greeted ? 1 : 0;
        }
    }

    /**
     * Chooses the connections to close so that at most {@code most} stay. First go those without a greeting, then those
     * with only a greeting, then senders that are not members, then new connections, then members; in each group, first
     * the one that was silent for longest.
     */
    static List<InboundConnection> beyond(int most, Collection<InboundConnection> open) {
        long now = System.nanoTime();
        return open.stream()
                .map(c -> Standing.of(c, now))
                .sorted(Standing.WORST_FIRST)
                .limit(Math.max(0, open.size() - most))
                .map(Standing::connection)
                .toList();
    }
}
