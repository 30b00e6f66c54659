package io.raftqueue.internal.http.server;

import io.undertow.connector.PooledByteBuffer;
import io.undertow.server.protocol.http.HttpServerConnection;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.xnio.conduits.ConduitStreamSourceChannel;
import org.xnio.conduits.StreamSourceConduit;
import org.xnio.ssl.SslConnection;

/**
 * Detects that a client disconnects before its response. Undertow does not read during that time, so this class does.
 * Pipelined data, such as the next request, stays in the connection's buffer for Undertow; a disconnect cannot be
 * detected once that buffer is full. Confined to the connection's I/O thread.
 */
final class DisconnectWatcher {
    private static final int TLS_RECORDS = 3;

    private final HttpServerConnection connection;
    private final StreamSourceConduit conduit;
    private final Runnable onDisconnect;

    /**
     * The number of reads needed to see end of stream: over TLS, one per record, and Java sends an extra record before
     * the last.
     */
    private final int records;

    private boolean watching;
    private boolean closed;

    /** Whether pipelined data has filled the buffer, so that end of stream cannot be detected. */
    private boolean bufferFull;

    DisconnectWatcher(HttpServerConnection connection, Runnable onDisconnect) {
        this.connection = connection;
        this.conduit = connection.getOriginalSourceConduit();
        this.onDisconnect = onDisconnect;
        this.records = connection.getChannel() instanceof SslConnection ? TLS_RECORDS : 1;
    }

    void start() {
        if (watching || bufferFull || !connection.isOpen()) {
            return;
        }
        watching = true;
        source().setReadListener(channel -> probe());
        conduit.resumeReads();
    }

    void stop() {
        if (watching) {
            watching = false;
            conduit.suspendReads();
            source().setReadListener(null);
        }
    }

    private ConduitStreamSourceChannel source() {
        return connection.getChannel().getSourceChannel();
    }

    /** Whether the client has closed its side. It may be gone, or may still be reading the response. */
    boolean hasClosed() {
        start();
        for (int probes = 0; probes < records && !closed && !bufferFull; probes++) {
            probe();
        }
        stop();
        return closed;
    }

    /** Whether the client may have disconnected undetected. */
    boolean isBufferFull() {
        return bufferFull;
    }

    private void probe() {
        if (!watching) {
            return;
        }
        PooledByteBuffer before = connection.getExtraBytes();
        PooledByteBuffer pooled =
                before != null ? before : connection.getByteBufferPool().allocate();
        ByteBuffer buffer = pooled.getBuffer();
        int size = before == null ? 0 : buffer.remaining();
        try {
            if (size > 0) {
                buffer.compact();
            }
            int read = conduit.read(buffer);
            size += Math.max(0, read);
            if (read < 0) {
                onEndOfStream();
            } else if (!buffer.hasRemaining()) {
                bufferFull = true;
                stop();
            }
        } catch (IOException e) {
            onEndOfStream(); // the connection was reset
        } finally {
            buffer.position(0).limit(size);
            if (size == 0) {
                pooled.close();
            }
            connection.setExtraBytes(size == 0 ? null : pooled);
        }
    }

    private void onEndOfStream() {
        closed = true;
        stop();
        onDisconnect.run();
    }
}
