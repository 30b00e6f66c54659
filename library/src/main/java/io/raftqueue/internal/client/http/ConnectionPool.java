package io.raftqueue.internal.client.http;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.time.Clock;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/** The connections to one server: one per request in flight, kept alive for reuse. Thread-safe. */
public final class ConnectionPool implements AutoCloseable {
    /** Shorter than the idle timeouts of nodes, load balancers and firewalls. */
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** A connection that delivered a response this recently is not checked for a standby, which saves system calls. */
    private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** Any response shows that the server is alive. This route needs no token. */
    private static final HttpRequest LIVENESS_PROBE = new HttpRequest("GET", "/livez", List.of(), new byte[0]);

    private record Idle(ServerConnection connection, long since) {}

    private final ServerAddress server;
    private final @Nullable Supplier<SSLContext> tls;
    private final Clock clock;
    private final ScheduledExecutorService timer;
    private final Set<ServerConnection> open = ConcurrentHashMap.newKeySet();

    /** Most recently used first, so that surplus connections expire. */
    private final Deque<Idle> idle = new ConcurrentLinkedDeque<>();

    /** Idle connections on which a thread reads. */
    private final Set<Standby> standbys = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean evictionScheduled = new AtomicBoolean();
    private final HostAddresses addresses;
    private final Watchdog watchdog;

    /** The address of each thread's last request. Another thread may have failed over since. */
    @SuppressWarnings("ThreadLocalUsage") // the state is per pool
    private final ThreadLocal<InetSocketAddress> lastUsed = new ThreadLocal<>();

    private volatile boolean closed;

    /**
     * Creates a pool that connects lazily.
     *
     * @param tls called for each new connection; null for plain HTTP
     * @param timer a scheduler of that clock, which times out requests and idle connections
     */
    public ConnectionPool(
            ServerAddress server, @Nullable Supplier<SSLContext> tls, Clock clock, ScheduledExecutorService timer) {
        this(server, tls, clock, timer, HostPort::resolveAll);
    }

    ConnectionPool(
            ServerAddress server,
            @Nullable Supplier<SSLContext> tls,
            Clock clock,
            ScheduledExecutorService timer,
            HostAddresses.Resolver resolver) {
        this.addresses = new HostAddresses(resolver, clock);
        this.watchdog = new Watchdog(clock, timer, this::checkTimeouts);
        this.server = server;
        this.tls = tls;
        this.clock = clock;
        this.timer = timer;
    }

    public ServerAddress server() {
        return server;
    }

    /**
     * Sends a request once, and waits for the head of the response. The exchange may take any time as long as it makes
     * progress; see {@link RequestTimeout}. An interrupt closes the connection.
     *
     * @param progressTimeoutMillis the maximum time without progress, also while the response body is read
     * @param serverWaitMillis how much longer the server may take to begin its response, as for a long poll
     * @throws NotSentException if the server certainly did not receive the request
     * @throws SocketTimeoutException if the timeout expires
     */
    public ClientResponse send(HttpRequest request, int progressTimeoutMillis, long serverWaitMillis)
            throws IOException {
        return send(request, newTimeout(progressTimeoutMillis, serverWaitMillis));
    }

    /**
     * Like {@link #send(HttpRequest, int, long)}, with a probe that proves more than a live process.
     *
     * @param probe builds a small request that changes nothing. A silent upload continues while the server responds to it
     */
    public ClientResponse send(
            HttpRequest request, int progressTimeoutMillis, long serverWaitMillis, Supplier<HttpRequest> probe)
            throws IOException {
        return send(
                request, new RequestTimeout(watchdog, progressTimeoutMillis, serverWaitMillis, Watchdog.NEVER, probe));
    }

    RequestTimeout newTimeout(long progressTimeoutMillis, long serverWaitMillis) {
        return new RequestTimeout(
                watchdog, progressTimeoutMillis, serverWaitMillis, Watchdog.NEVER, () -> LIVENESS_PROBE);
    }

    /**
     * Takes the most recently used connection, on which the calling thread must then {@link Standby#await} a response.
     * Returns null if none is idle or it has ended. The wait ends when the connection would have been closed as an idle one.
     */
    public @Nullable Standby standBy() {
        addresses.refreshIfDue();
        Idle next = idle.pollFirst();
        if (next == null) {
            return null;
        } else if (clock.nanoTime() - next.since() > FRESH_NANOS
                && !next.connection().isReusable()) {
            discard(next.connection());
            return null;
        }
        var standby = new Standby(this, next.connection(), next.since());
        standbys.add(standby);
        scheduleEviction();
        return standby;
    }

    void onStandbyEnded(Standby standby) {
        standbys.remove(standby);
    }

    /** Whether new connections would go to the same address. */
    boolean isCurrent(ServerConnection connection) {
        return connection.address().equals(addresses.current());
    }

    /** Like {@link #send(HttpRequest, int, long)}, with one timeout for the whole exchange, including the response body. */
    public ClientResponse sendWithin(HttpRequest request, long totalTimeoutMillis) throws IOException {
        return send(
                request, new RequestTimeout(watchdog, Integer.MAX_VALUE, 0, totalTimeoutMillis, () -> LIVENESS_PROBE));
    }

    private ClientResponse send(HttpRequest request, RequestTimeout timeout) throws IOException {
        addresses.refreshIfDue();
        ServerConnection pooled = reusable();
        ServerConnection connection = pooled == null ? connect(timeout) : pooled;
        return receive(connection, timeout, pooled != null, () -> {
            connection.setTimeout(timeout);
            return connection.exchange(request, timeout);
        });
    }

    /** The I/O that yields the head of a response. */
    interface HeadSource {
        ResponseHead read() throws IOException;
    }

    /** @param reused whether the connection has served a request before */
    ClientResponse receive(ServerConnection connection, RequestTimeout timeout, boolean reused, HeadSource head)
            throws IOException {
        ClientResponse response = null;
        try {
            lastUsed.set(connection.address());
            response = new ClientResponse(this, connection, head.read(), timeout);
            timeout.pause();
            return response;
        } catch (SSLHandshakeException e) {
            // With TLS 1.3, the first read reveals that the server rejected this client. Without such an alert, the
            // connection simply closed, possibly after the request was received.
            throw !reused && String.valueOf(e.getMessage()).contains("Received fatal alert")
                    ? new NotSentException(e)
                    : e;
        } catch (IOException e) {
            throw connection.translate(e);
        } finally {
            if (response == null) {
                discard(connection);
            }
        }
    }

    private @Nullable ServerConnection reusable() {
        for (Idle next = idle.pollFirst(); next != null; next = idle.pollFirst()) {
            if (isCurrent(next.connection()) && next.connection().isReusable()) {
                return next.connection();
            }
            discard(next.connection());
        }
        return null;
    }

    /** Connects, skipping addresses that refuse at once, such as the IPv6 address of a server that has only IPv4. */
    private ServerConnection connect(RequestTimeout timeout) throws NotSentException {
        for (int attempt = 1; ; attempt++) {
            HostPort proxy = null;
            InetSocketAddress address;
            try {
                proxy = ServerConnection.proxyFor(server);
                address = addresses.select(proxy == null ? server.hostPort() : proxy);
            } catch (IOException e) {
                throw new NotSentException(ServerConnection.unreachable(proxy, e));
            } catch (RuntimeException e) {
                throw new NotSentException(e);
            }
            lastUsed.set(address);
            try {
                return connect(address, proxy, timeout);
            } catch (IOException | RuntimeException e) {
                if (Thread.currentThread().isInterrupted()) {
                    throw new NotSentException(e); // not the fault of this address
                }
                addresses.failed(address);
                if (!(e instanceof SocketException) || attempt >= addresses.count()) {
                    throw new NotSentException(e);
                }
            }
        }
    }

    private ServerConnection connect(InetSocketAddress address, @Nullable HostPort proxy, RequestTimeout timeout)
            throws IOException {
        SSLContext context = tls == null ? null : tls.get();
        var connection = new ServerConnection(server, address, proxy);
        boolean connected = false;
        try {
            open.add(connection);
            if (closed) { // if closed later, close() finds this connection
                throw new IOException("the client is closed");
            }
            connection.setTimeout(timeout);
            connection.open(context, timeout);
            connected = true;
            return connection;
        } catch (IOException e) {
            throw connection.translate(e);
        } finally {
            if (!connected) {
                discard(connection);
            }
        }
    }

    private void checkTimeouts() {
        for (ServerConnection connection : open) {
            RequestTimeout timeout = connection.timeout();
            if (timeout != null) {
                switch (timeout.check()) {
                    case WAIT -> {}
                    case PROBE -> Background.run("raftqueue-probe", () -> probe(connection, timeout));
                    case EXPIRED -> connection.timeOut(timeout);
                }
            }
        }
    }

    /** Extends the timeout of a silent request if its server responds on another connection. */
    private void probe(ServerConnection silent, RequestTimeout timeout) {
        RequestTimeout probeTimeout = newTimeout(timeout.progressMillis(), 0);
        try {
            ServerConnection connection = connect(silent.address(), silent.proxy(), probeTimeout);
            try {
                connection.exchange(timeout.probe.get(), probeTimeout);
            } finally {
                discard(connection);
            }
            timeout.serverIsAlive();
        } catch (IOException e) {
            // the silent request times out, and reports that
        }
    }

    void release(ServerConnection connection, boolean reusable) {
        connection.setTimeout(null);
        if (reusable) {
            idle.addFirst(new Idle(connection, clock.nanoTime()));
            scheduleEviction();
        } else {
            discard(connection);
        }
    }

    /** Schedules eviction only while there are idle connections, so that an unclosed pool can be garbage collected. */
    private void scheduleEviction() {
        if (!evictionScheduled.get() && !(idle.isEmpty() && standbys.isEmpty()) && !evictionScheduled.getAndSet(true)) {
            var unused = timer.schedule(this::closeExpired, IDLE_NANOS / 6, TimeUnit.NANOSECONDS);
        }
    }

    private void closeExpired() {
        for (Idle entry : List.copyOf(idle)) {
            if (clock.nanoTime() - entry.since() > IDLE_NANOS && idle.remove(entry)) {
                discard(entry.connection());
            }
        }
        standbys.stream()
                .filter(standby -> clock.nanoTime() - standby.since > IDLE_NANOS)
                .forEach(Standby::cancel);
        evictionScheduled.set(false);
        scheduleEviction();
    }

    /**
     * Abandons the IP address of the calling thread's last request: the next connection resolves the host again and
     * uses its next address. Also closes the idle connections, because a load balancer may route a new one to another
     * server.
     */
    public void failOver() {
        InetSocketAddress used = lastUsed.get();
        InetSocketAddress failed = used == null ? addresses.current() : used;
        if (failed != null) {
            addresses.failed(failed);
        }
        closeIdle();
    }

    /** Closes the connections that carry no request, so that the next requests open new ones. Never blocks. */
    public void closeIdle() {
        for (Idle next = idle.pollFirst(); next != null; next = idle.pollFirst()) {
            discard(next.connection());
        }
        standbys.forEach(Standby::cancel);
    }

    /** Makes the next request use another idle connection, which a load balancer may have routed to another server. */
    public void rotate() {
        Idle newest = idle.pollFirst();
        if (newest != null) {
            idle.addLast(newest);
        }
    }

    /** Returns how many addresses the host had when it was last resolved; at least 1. */
    public int addressCount() {
        return addresses.count();
    }

    /**
     * The failures of a host's addresses, numbered from 1.
     *
     * @param oldest every address has had this failure or a later one; 0 if one has had none
     */
    public record Failures(List<InetSocketAddress> addresses, int latest, int oldest) {}

    public Failures failures() {
        return addresses.failures();
    }

    /** Returns the address of the calling thread's last request. */
    public InetSocketAddress lastAddress() {
        return Objects.requireNonNull(lastUsed.get());
    }

    void discard(ServerConnection connection) {
        connection.close();
        open.remove(connection);
    }

    /** Closes all connections. Requests in flight fail. */
    @Override
    public void close() {
        closed = true;
        open.forEach(this::discard);
        watchdog.cancel();
    }
}
