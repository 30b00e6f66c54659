package io.raftqueue.internal.httpclient;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/** The connections to one server: one per request in flight, kept alive for reuse. Thread-safe. */
public final class ConnectionPool implements AutoCloseable {
    /** Shorter than the idle timeouts of nodes, load balancers and firewalls. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private record Idle(ServerConnection connection, long since) {}

    private final ServerAddress server;
    private final @Nullable Supplier<SSLContext> tls;
    private final ScheduledExecutorService timer;
    private final Set<ServerConnection> open = ConcurrentHashMap.newKeySet();

    /** Most recently used first, so that surplus connections expire. */
    private final Deque<Idle> idle = new ConcurrentLinkedDeque<>();

    private final AtomicBoolean evictionScheduled = new AtomicBoolean();
    private final AtomicInteger failedConnects = new AtomicInteger();
    private volatile boolean closed;

    /**
     * Creates a pool that connects lazily.
     *
     * @param tls called for each new connection; null for plain HTTP
     * @param timer times out requests and idle connections; it should remove cancelled tasks
     */
    public ConnectionPool(ServerAddress server, @Nullable Supplier<SSLContext> tls, ScheduledExecutorService timer) {
        this.server = server;
        this.tls = tls;
        this.timer = timer;
    }

    public ServerAddress server() {
        return server;
    }

    /**
     * Sends a request once, and waits for the head of the response. An interrupt closes the connection.
     *
     * @param readTimeoutMillis the maximum time without data from the server
     * @param totalTimeoutMillis the maximum time for the whole exchange, including the response body
     * @throws NotSentException if the server certainly did not receive the request
     * @throws SocketTimeoutException if either timeout expires
     */
    public ClientResponse send(HttpRequest request, int readTimeoutMillis, long totalTimeoutMillis) throws IOException {
        ServerConnection pooled = reusable();
        ServerConnection connection = pooled == null ? unconnected() : pooled;
        Future<?> deadline = timer.schedule(connection::timeOut, totalTimeoutMillis, TimeUnit.MILLISECONDS);
        ClientResponse response = null;
        try {
            connection.setReadTimeout(readTimeoutMillis);
            if (pooled == null) {
                connect(connection);
            }
            response = new ClientResponse(this, connection, connection.exchange(request), deadline);
            return response;
        } catch (NotSentException e) {
            throw e;
        } catch (SSLHandshakeException e) {
            // With TLS 1.3, the first read reveals that the server rejected this client. Without such an alert, the
            // connection simply closed, possibly after the request was received.
            throw pooled == null && String.valueOf(e.getMessage()).contains("Received fatal alert")
                    ? new NotSentException(e)
                    : e;
        } catch (IOException e) {
            throw connection.translate(e);
        } finally {
            if (response == null) {
                deadline.cancel(false);
                discard(connection);
            }
        }
    }

    private @Nullable ServerConnection reusable() {
        for (Idle next = idle.pollFirst(); next != null; next = idle.pollFirst()) {
            if (next.connection().isReusable()) {
                return next.connection();
            }
            discard(next.connection());
        }
        return null;
    }

    private ServerConnection unconnected() throws NotSentException {
        try {
            var connection = new ServerConnection(server);
            open.add(connection);
            return connection;
        } catch (IOException noDescriptor) {
            throw new NotSentException(noDescriptor);
        }
    }

    private void connect(ServerConnection connection) throws NotSentException {
        try {
            if (closed) { // if closed later, close() finds this connection
                throw new IOException("the client is closed");
            }
            connection.open(tls == null ? null : tls.get(), failedConnects.get());
        } catch (IOException | RuntimeException e) {
            failedConnects.incrementAndGet();
            throw new NotSentException(e instanceof IOException failure ? connection.translate(failure) : e);
        }
    }

    void release(ServerConnection connection, boolean reusable) {
        if (reusable) {
            idle.addFirst(new Idle(connection, System.nanoTime()));
            scheduleEviction();
        } else {
            discard(connection);
        }
    }

    /** Schedules eviction only while there are idle connections, so that an unclosed pool can be garbage collected. */
    private void scheduleEviction() {
        if (!idle.isEmpty() && !evictionScheduled.getAndSet(true)) {
            var unused = timer.schedule(this::closeIdle, IDLE_NANOS / 6, TimeUnit.NANOSECONDS);
        }
    }

    private void closeIdle() {
        for (Idle entry : List.copyOf(idle)) {
            if (System.nanoTime() - entry.since() > IDLE_NANOS && idle.remove(entry)) {
                discard(entry.connection());
            }
        }
        evictionScheduled.set(false);
        scheduleEviction();
    }

    /**
     * Closes the idle connections, so that the next request opens a new one, which a load balancer may route to another
     * server.
     */
    public void failOver() {
        for (Idle next = idle.pollFirst(); next != null; next = idle.pollFirst()) {
            discard(next.connection());
        }
    }

    /** Returns how many addresses the host had when it was last resolved; at least 1. */
    public int addressCount() {
        return 1;
    }

    private void discard(ServerConnection connection) {
        connection.close();
        open.remove(connection);
    }

    /** Closes all connections. Requests in flight fail. */
    @Override
    public void close() {
        closed = true;
        open.forEach(this::discard);
    }
}
