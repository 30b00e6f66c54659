package io.raftqueue.internal.net;

import io.raftqueue.internal.text.HostPort;
import io.raftqueue.internal.tls.NodeTls;
import io.raftqueue.internal.tls.TlsConnection;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects to one address and sends the greeting, over TLS if this node has certificates. Owned by the thread of a
 * {@link PeerLink}.
 */
final class Dialer {
    private static final Logger LOG = LoggerFactory.getLogger(Dialer.class);
    private static final int CONNECT_TIMEOUT_MS = 1_000;
    private static final int HANDSHAKE_TIMEOUT_MS = 2_000;
    /** Shorter, because heartbeats wait for it. */
    private static final int BRIEF_HANDSHAKE_TIMEOUT_MS = 200;

    private static final long TLS_AGAIN_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final HostPort address;
    private final long start;
    private final PeerLink.SocketFactory sockets;
    private final @Nullable NodeTls tls;
    private final boolean data;
    private final LimitedWarnings downgrades = new LimitedWarnings(1, LOG::warn);
    /** The number of consecutive failed attempts. */
    private int attempt;

    private long triedTlsAt;

    Dialer(HostPort address, long start, PeerLink.SocketFactory sockets, @Nullable NodeTls tls, boolean data) {
        this.address = address;
        this.start = start;
        this.sockets = sockets;
        this.tls = tls;
        this.data = data;
    }

    /**
     * Opens a connection. While a cluster migrates to TLS, falls back to plaintext if the peer does not support TLS.
     *
     * @param onOpening receives each connection before anything is sent, so that another thread can close it
     */
    Line dial(Consumer<Line> opening) throws IOException {
        String refusal = null;
        if (tls != null) {
            try {
                return secure(tls, opening, HANDSHAKE_TIMEOUT_MS);
            } catch (IOException e) {
                refusal = tls.reason(e);
                if (!tls.prefers()) {
                    throw new IOException("no TLS connection: " + refusal, e);
                }
            }
        }
        Line open = new Line(connect(), null, 0);
        if (refusal != null) {
            downgrades.add("the connection to " + address + " is made without TLS: " + refusal, System.nanoTime());
        }
        opening.accept(open);
        open.write(ByteBuffer.wrap(Frames.greeting(start))); // all of it, as the channel still blocks
        return open;
    }

    /**
     * Whether to retry TLS. A plaintext connection may date from when the member had no certificate, or was too busy.
     */
    boolean mayBeSecured(Line open) {
        return tls != null && open.tls() == null && System.nanoTime() - triedTlsAt >= TLS_AGAIN_NANOS;
    }

    /** Returns a TLS connection to replace a plaintext one, or null if the handshake still fails. */
    @Nullable
    Line secured() {
        try {
            return tls == null ? null : secure(tls, opening -> {}, BRIEF_HANDSHAKE_TIMEOUT_MS);
        } catch (IOException e) {
            LOG.debug("link to {}: still without TLS: {}", address, e.toString());
            return null;
        }
    }

    /**
     * Connects with TLS and waits for the first keepalive, which proves that the peer accepts this node's certificate.
     */
    private Line secure(NodeTls certificates, Consumer<Line> opening, int millis) throws IOException {
        triedTlsAt = System.nanoTime();
        SocketChannel open = connect();
        opening.accept(new Line(open, null, 0));
        try {
            TlsConnection secure = certificates.connect(open.socket(), data, millis);
            secure.write(ByteBuffer.wrap(Frames.greeting(start)));
            open.socket().setSoTimeout(millis);
            int pulse = secure.input().read();
            if (pulse < 0) {
                throw new EOFException("it closed the connection after the handshake: see its log");
            }
            return new Line(open, secure, KeepAlive.level((byte) pulse));
        } catch (IOException | RuntimeException e) {
            open.close();
            throw e;
        }
    }

    /** Tries each of the host's addresses, because some may be unreachable. */
    private SocketChannel connect() throws IOException {
        List<InetSocketAddress> all;
        try {
            all = address.resolveAll(attempt++);
        } catch (UnknownHostException e) {
            throw new IOException("host " + address.host() + " is not known", e);
        }
        IOException last = null;
        for (InetSocketAddress one : all) {
            try {
                SocketChannel open = sockets.connect(one, CONNECT_TIMEOUT_MS);
                attempt = 0;
                return open;
            } catch (IOException e) {
                last = e;
            }
        }
        throw last == null ? new IOException("host " + address.host() + " has no address") : last;
    }
}
