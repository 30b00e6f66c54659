package io.raftqueue.internal.http.server;

import io.undertow.connector.PooledByteBuffer;
import io.undertow.server.protocol.http.HttpServerConnection;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.xnio.conduits.ConduitStreamSourceChannel;
import org.xnio.conduits.StreamSourceConduit;
import org.xnio.ssl.SslConnection;

/**
 * Notices when a client hangs up before its answer. Undertow does not read then, so this class does. What the client
 * sent behind its request, such as the next one, stays in the connection's buffer for Undertow. The watch sees no
 * further than that buffer. Belongs to the connection's I/O thread.
 */
final class DisconnectWatcher {
    private static final int TLS_RECORDS = 3;

    private final HttpServerConnection connection;
    private final StreamSourceConduit conduit;
    private final Runnable hungUp;

    /** How many reads it may take to see the end: over TLS, one for each record, and Java sends another before the last. */
    private final int records;

    private boolean watching;
    private boolean closed;

    /** Whether the client sent so much behind its request that its end cannot be seen. */
    private boolean blind;

    DisconnectWatcher(HttpServerConnection connection, Runnable hungUp) {
        this.connection = connection;
        this.conduit = connection.getOriginalSourceConduit();
        this.hungUp = hungUp;
        this.records = connection.getChannel() instanceof SslConnection ? TLS_RECORDS : 1;
    }

    void start() {
        if (watching || blind || !connection.isOpen()) {
            return;
        }
        watching = true;
        source().setReadListener(channel -> look());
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

    /** Whether the client closed its side. It may be gone, or may still read its answer. */
    boolean hasClosed() {
        start();
        for (int looks = 0; looks < records && !closed && !blind; looks++) {
            look();
        }
        stop();
        return closed;
    }

    /** Whether the client may be gone, but this watch could not see it. */
    boolean isBlind() {
        return blind;
    }

    private void look() {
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
                ended();
            } else if (!buffer.hasRemaining()) {
                blind = true;
                stop();
            }
        } catch (IOException e) {
            ended(); // the connection was reset
        } finally {
            buffer.position(0).limit(size);
            if (size == 0) {
                pooled.close();
            }
            connection.setExtraBytes(size == 0 ? null : pooled);
        }
    }

    private void ended() {
        closed = true;
        stop();
        hungUp.run();
    }
}
