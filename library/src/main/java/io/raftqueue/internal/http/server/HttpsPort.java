package io.raftqueue.internal.http.server;

import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.tls.NodeTls;
import io.undertow.connector.ByteBufferPool;
import io.undertow.connector.PooledByteBuffer;
import io.undertow.protocols.ssl.UndertowXnioSsl;
import io.undertow.server.DefaultByteBufferPool;
import io.undertow.server.HttpServerExchange;
import io.undertow.server.protocol.http.HttpOpenListener;
import io.undertow.server.protocol.http.HttpServerConnection;
import io.undertow.util.PooledAdaptor;
import java.io.IOException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xnio.IoUtils;
import org.xnio.OptionMap;
import org.xnio.Options;
import org.xnio.Sequence;
import org.xnio.StreamConnection;
import org.xnio.Xnio;
import org.xnio.XnioExecutor;
import org.xnio.conduits.PushBackStreamSourceConduit;
import org.xnio.ssl.SslConnection;

/**
 * Serves TLS on a server's port. Plain HTTP connections are accepted too, so that they can be sent a helpful error; the
 * first byte distinguishes the two.
 */
final class HttpsPort {
    private static final Logger LOG = LoggerFactory.getLogger(ServerLog.NAME);

    /** Every TLS connection begins with this byte, and no HTTP request does. */
    private static final byte HANDSHAKE = 0x16;

    /** The maximum number of concurrent handshakes. */
    private static final int HANDSHAKE_THREADS = 2;

    /** Must hold one TLS record. */
    private static final int BUFFER_BYTES = 17 << 10;

    private static final OptionMap VERSIONS =
            OptionMap.create(Options.SSL_ENABLED_PROTOCOLS, Sequence.of("TLSv1.3", "TLSv1.2"));

    private final NodeTls tls;
    private final HttpOpenListener listener;
    private final ConnectionLimiter connections;
    private final ByteBufferPool buffers = new DefaultByteBufferPool(true, BUFFER_BYTES, -1, 4);

    /** Runs the CPU-intensive handshake tasks, which on an I/O thread would delay all other clients. */
    private final ThreadPoolExecutor handshakes = new ThreadPoolExecutor(
            HANDSHAKE_THREADS, HANDSHAKE_THREADS, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                Thread thread = DaemonThreads.create("raftqueue-http-handshake", task);
                thread.setUncaughtExceptionHandler((failedThread, failure) -> handshakeFailed(failure));
                return thread;
            });

    private final UndertowXnioSsl ssl;

    HttpsPort(NodeTls tls, Xnio xnio, HttpOpenListener listener, ConnectionLimiter connections) {
        handshakes.allowCoreThreadTimeOut(true);
        this.tls = tls;
        this.listener = listener;
        this.connections = connections;
        this.ssl = new UndertowXnioSsl(xnio, OptionMap.EMPTY, buffers, tls.https(), handshakes);
    }

    private static void handshakeFailed(Throwable failure) {
        if (failure instanceof RejectedExecutionException) {
            LOG.debug("the server was closed during a handshake", failure);
        } else {
            LOG.error("a handshake failed unexpectedly", failure);
        }
    }

    static boolean isSecure(HttpServerExchange exchange) {
        return ((HttpServerConnection) exchange.getConnection()).getChannel() instanceof SslConnection;
    }

    /** Waits for the first byte, up to the idle timeout. Must be called on the connection's I/O thread. */
    void accept(StreamConnection connection) {
        XnioExecutor.Key timeout = connection
                .getIoThread()
                .executeAfter(
                        () -> IoUtils.safeClose(connection), UndertowServer.NO_REQUEST_MILLIS, TimeUnit.MILLISECONDS);
        connection.setCloseListener(closed -> timeout.remove()); // the timer would keep an evicted connection
        connection.getSourceChannel().setReadListener(readable -> begin(connection, timeout));
        connection.getSourceChannel().resumeReads();
    }

    private void begin(StreamConnection connection, XnioExecutor.Key timeout) {
        PooledByteBuffer first = buffers.allocate();
        try {
            int read = connection.getSourceChannel().read(first.getBuffer());
            if (read == 0) {
                first.close();
                return;
            }
            timeout.remove();
            connection.getSourceChannel().suspendReads();
            connection.getSourceChannel().setReadListener(null);
            if (read < 0) {
                first.close();
                IoUtils.safeClose(connection);
                return;
            }
        } catch (IOException e) {
            LOG.debug("a connection failed before its first byte", e);
            timeout.remove();
            first.close();
            IoUtils.safeClose(connection);
            return;
        }
        first.getBuffer().flip();
        if (first.getBuffer().get(0) != HANDSHAKE) {
            connections.meterHeads(connection, first.getBuffer().remaining());
            listener.handleEvent(connection, first);
            return;
        }
        var source =
                new PushBackStreamSourceConduit(connection.getSourceChannel().getConduit());
        source.pushBack(new PooledAdaptor(first));
        connection.getSourceChannel().setConduit(source);
        SslConnection secure = current().wrapExistingConnection(connection, VERSIONS, false);
        secure.getSourceChannel()
                .setConduit(new KeyUpdateConduit(secure.getSourceChannel().getConduit()));
        connections.replace(connection, secure);
        connections.meterHeads(secure, 0);
        listener.handleEvent(secure);
    }

    /** Returns the SSL provider, updated to the current certificate. */
    @SuppressWarnings("ReferenceEquality")
    private UndertowXnioSsl current() {
        if (ssl.getSslContext() != tls.https()) {
            ssl.updateSSLContext(tls.https());
        }
        return ssl;
    }

    void close() {
        handshakes.shutdownNow();
        buffers.close();
    }
}
