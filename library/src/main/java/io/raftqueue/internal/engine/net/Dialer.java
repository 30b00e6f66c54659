package io.raftqueue.internal.engine.net;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.base.tls.TlsConnection;
import io.raftqueue.internal.model.backend.LimitedWarnings;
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

    private static final long TLS_RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Transport transport;
    private final HostPort address;
    private final long processId;
    private final PeerLink.SocketFactory sockets;
    private final @Nullable NodeTls tls;
    private final boolean data;
    private final LimitedWarnings downgrades = new LimitedWarnings(1, LOG::warn);
    /** The number of consecutive failed attempts. */
    private int attempt;

    private long triedTlsAt;

    /** Whether the next connection greets with {@link Frames#claim}. */
    boolean claims;

    Dialer(
            Transport transport,
            HostPort address,
            long processId,
            PeerLink.SocketFactory sockets,
            @Nullable NodeTls tls,
            boolean data) {
        this.transport = transport;
        this.address = address;
        this.processId = processId;
        this.sockets = sockets;
        this.tls = tls;
        this.data = data;
    }

    /**
     * Opens a connection. While a cluster migrates to TLS, falls back to plaintext if the peer does not support TLS.
     *
     * @param onOpening receives each connection before anything is sent, so that another thread can close it
     */
    PeerChannel dial(Consumer<PeerChannel> onOpening) throws IOException {
        String tlsFailure = null;
        if (tls != null) {
            triedTlsAt = System.nanoTime();
            SocketChannel socket = connect(); // a peer that cannot be reached has not failed at TLS
            try {
                return handshake(socket, tls, onOpening, HANDSHAKE_TIMEOUT_MS);
            } catch (OtherTransportException e) {
                throw e;
            } catch (IOException e) {
                tlsFailure = tls.reason(e);
                if (!tls.allowsPlaintext()) {
                    throw new IOException("no TLS connection: " + tlsFailure, e);
                }
            }
        }
        PeerChannel open = new PeerChannel(connect(), null, 0);
        if (tlsFailure != null) {
            downgrades.add("the connection to " + address + " is made without TLS: " + tlsFailure, System.nanoTime());
        }
        onOpening.accept(open);
        open.write(ByteBuffer.wrap(greeting())); // all of it, as the channel still blocks
        return open;
    }

    /**
     * Whether to retry TLS. A plaintext connection may date from when the member had no certificate, or was too busy.
     */
    boolean shouldRetryTls(PeerChannel open) {
        return tls != null && open.tls() == null && System.nanoTime() - triedTlsAt >= TLS_RETRY_NANOS;
    }

    /** Returns a TLS connection to replace a plaintext one, or null if the handshake still fails. */
    @Nullable
    PeerChannel tryUpgrade() {
        triedTlsAt = System.nanoTime();
        try {
            return tls == null ? null : handshake(connect(), tls, onOpening -> {}, BRIEF_HANDSHAKE_TIMEOUT_MS);
        } catch (IOException e) {
            LOG.debug("link to {}: still without TLS: {}", address, e.toString());
            return null;
        }
    }

    /**
     * Starts TLS and waits for the first keepalive, which proves that the peer accepts this node's certificate.
     */
    private PeerChannel handshake(SocketChannel open, NodeTls certificates, Consumer<PeerChannel> onOpening, int millis)
            throws IOException {
        onOpening.accept(new PeerChannel(open, null, 0));
        try {
            TlsConnection secure = certificates.connect(open.socket(), data, millis);
            secure.write(ByteBuffer.wrap(greeting()));
            open.socket().setSoTimeout(millis);
            int keepAlive = secure.input().read();
            if (keepAlive < 0) {
                throw new EOFException("it closed the connection after the handshake: see its log");
            }
            KeepAlive.checkTransport(transport, (byte) keepAlive);
            return new PeerChannel(open, secure, KeepAlive.level((byte) keepAlive));
        } catch (IOException | RuntimeException e) {
            open.close();
            throw e;
        }
    }

    private byte[] greeting() {
        return claims ? Frames.claim(transport, processId) : Frames.greeting(transport, processId);
    }

    /** Tries each of the host's addresses, because some may be unreachable. */
    private SocketChannel connect() throws IOException {
        List<InetSocketAddress> addresses;
        try {
            addresses = address.resolveAll(attempt++);
        } catch (UnknownHostException e) {
            throw new IOException("host " + address.host() + " is not known", e);
        }
        IOException last = null;
        for (InetSocketAddress candidate : addresses) {
            try {
                SocketChannel open = sockets.connect(candidate, CONNECT_TIMEOUT_MS);
                attempt = 0;
                return open;
            } catch (IOException e) {
                last = e;
            }
        }
        throw last == null ? new IOException("host " + address.host() + " has no address") : last;
    }
}
