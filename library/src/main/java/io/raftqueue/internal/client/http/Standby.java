package io.raftqueue.internal.client.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An idle connection on which one thread already reads, so that another can send a small request without waking it: the
 * response does that. It is used for at most one request.
 */
public final class Standby {
    /** With its head, a request of this size fits into any empty socket buffer, so writing it cannot block. */
    public static final int MAX_BODY_BYTES = 4 << 10;

    private final ConnectionPool pool;
    private final ServerConnection connection;
    final long since;

    /** Non-null once a request has been accepted. */
    private volatile @Nullable RequestTimeout timeout;

    /** Whether it has ended without a request. */
    @GuardedBy("this")
    private boolean ended;

    Standby(ConnectionPool pool, ServerConnection connection, long since) {
        this.pool = pool;
        this.connection = connection;
        this.since = since;
    }

    /**
     * Writes the request, without blocking. If the connection has ended, nothing is written. Either way the reading thread
     * learns the outcome.
     *
     * @param progressTimeoutMillis see {@link ConnectionPool#send}
     */
    public void write(HttpRequest request, int progressTimeoutMillis) {
        // An interrupt would close the connection after the request counts as written.
        if (Thread.currentThread().isInterrupted() || !pool.isCurrent(connection)) {
            cancel();
            return;
        }
        RequestTimeout started = pool.newTimeout(progressTimeoutMillis, 0);
        synchronized (this) {
            if (ended) {
                return;
            }
            timeout = started;
        }
        boolean written = false;
        try {
            connection.setTimeout(started);
            started.awaitHead(request.body().length);
            connection.writeSmall(request);
            written = true;
        } catch (IOException e) {
            // the reading thread fails too, and reports it
        } finally {
            if (!written) {
                connection.close();
            }
        }
    }

    /** Ends the wait, unless a request has been accepted. Any thread may call it. */
    public void cancel() {
        synchronized (this) {
            if (timeout != null) {
                return;
            }
            ended = true;
        }
        pool.discard(connection);
    }

    /**
     * Waits until a response begins or the connection ends. An interrupt ends it.
     *
     * @return whether a request may have been written. If so, {@link #response} must follow; otherwise none will be
     */
    public boolean await() {
        try {
            connection.awaitInput();
        } finally {
            pool.onStandbyEnded(this);
            cancel();
        }
        return timeout != null;
    }

    /** Reads the head of the response, like {@link ConnectionPool#send}. */
    public ClientResponse response() throws IOException {
        return pool.receive(connection, Objects.requireNonNull(timeout), true, connection::readHead);
    }
}
