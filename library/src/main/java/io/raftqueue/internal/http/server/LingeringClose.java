package io.raftqueue.internal.http.server;

import io.undertow.connector.PooledByteBuffer;
import io.undertow.server.HttpServerExchange;
import io.undertow.server.protocol.http.HttpServerConnection;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.xnio.IoUtils;
import org.xnio.XnioExecutor;
import org.xnio.conduits.StreamSourceConduit;

/**
 * Closes a connection whose response was sent before the request body was read. Closing immediately would reset the
 * connection, and a client that is still sending might miss the response. This class therefore discards the rest of the
 * body for a limited time first, under a bandwidth limit shared by all such connections.
 */
final class LingeringClose {
    private static final long MAX_BYTES = 64 << 20;
    private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long BYTES_PER_SECOND = 16 << 20;
    private static final long BURST_BYTES = 2 << 20;
    private static final int MAX_CONSECUTIVE_READS = 16;
    private static final int POLL_MILLIS = 10;
    private static final int THROTTLED_POLL_MILLIS = 200;

    /** Thousands of rejected clients may stall at once, so silent ones are polled less and less often. */
    private static final int SILENT_POLL_MILLIS = 1_000;

    /** Creates the bandwidth limiter that all lingering connections of one server share. */
    static BandwidthLimiter newLimiter() {
        return new BandwidthLimiter(BYTES_PER_SECOND, BURST_BYTES);
    }

    private final HttpServerExchange exchange;
    private final HttpServerConnection connection;
    private final StreamSourceConduit conduit;
    private final BandwidthLimiter limiter;
    private final long startNanos = System.nanoTime();
    private long total;
    private int pollMillis = POLL_MILLIS;
    private XnioExecutor.@Nullable Key nextPoll;

    LingeringClose(HttpServerExchange exchange, BandwidthLimiter limiter) {
        this.exchange = exchange;
        this.connection = (HttpServerConnection) exchange.getConnection();
        this.conduit = connection.getOriginalSourceConduit();
        this.limiter = limiter;
    }

    /** Must be called on the I/O thread, after the response is written. */
    void start() {
        try {
            conduit.suspendReads();
            connection.getChannel().getSourceChannel().setReadListener(null);
            connection.getOriginalSinkConduit().terminateWrites();
            connection.getOriginalSinkConduit().flush();
            discard();
            if (connection.isOpen()) {
                connection.addCloseListener(closed -> onClosed());
            }
        } catch (IOException e) {
            end();
        }
    }

    /** The timer would keep an evicted connection on the heap, which is no longer charged for it. */
    private void onClosed() {
        if (nextPoll != null && nextPoll.remove()) {
            exchange.endExchange();
        }
    }

    private void discard() {
        boolean allowed = true;
        long before = total;
        try (PooledByteBuffer pooled = connection.getByteBufferPool().allocate()) {
            // With TLS, a read also returns nothing while the next record is incomplete.
            for (int reads = 0, empty = 0; reads < MAX_CONSECUTIVE_READS && empty < 2 && allowed; reads++) {
                pooled.getBuffer().clear();
                int read = conduit.read(pooled.getBuffer());
                if (read < 0) {
                    end();
                    return;
                }
                empty = read == 0 ? empty + 1 : 0;
                total += read;
                allowed = limiter.allows(read);
            }
            if (total > MAX_BYTES || System.nanoTime() - startNanos > MAX_NANOS || !connection.isOpen()) {
                end();
                return;
            }
            pollMillis = total > before ? POLL_MILLIS : Math.min(SILENT_POLL_MILLIS, 2 * pollMillis);
            nextPoll = connection
                    .getIoThread()
                    .executeAfter(this::discard, allowed ? pollMillis : THROTTLED_POLL_MILLIS, TimeUnit.MILLISECONDS);
        } catch (IOException | RuntimeException e) {
            end();
        }
    }

    private void end() {
        IoUtils.safeClose(connection);
        exchange.endExchange();
    }
}
