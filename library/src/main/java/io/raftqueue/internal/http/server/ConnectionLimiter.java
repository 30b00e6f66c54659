package io.raftqueue.internal.http.server;

import io.undertow.server.HttpServerExchange;
import io.undertow.server.protocol.http.HttpServerConnection;
import java.lang.management.ManagementFactory;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.xnio.IoUtils;
import org.xnio.StreamConnection;

/**
 * Bounds the open connections of one server, so that the node keeps file descriptors for its log and its peers. At the
 * limit, a new connection evicts the one that has been idle longest.
 */
final class ConnectionLimiter {
    private static final int MAX_CONNECTIONS = 16_384;

    /** File descriptors reserved for other uses, if the process limit is high enough. */
    private static final int RESERVED_DESCRIPTORS = 4_096;

    private static final long BUSY = Long.MAX_VALUE;

    private final int maxConnections;

    /**
     * For each connection, the {@link System#nanoTime()} since which the server has been waiting for the client: to
     * send a request or the rest of one, or to read the response. BUSY while the client is waiting for this node.
     */
    private final Map<StreamConnection, Long> idleSince = new ConcurrentHashMap<>();

    ConnectionLimiter(int maxConnections) {
        this.maxConnections = maxConnections;
    }

    /** Returns the default limit, derived from the file descriptor limit of the process. */
    static int defaultLimit() {
        MBeanServer server = ManagementFactory.getPlatformMBeanServer();
        try {
            Object limit = server.getAttribute(
                    new ObjectName(ManagementFactory.OPERATING_SYSTEM_MXBEAN_NAME), "MaxFileDescriptorCount");
            if (!(limit instanceof Long number)) {
                return MAX_CONNECTIONS;
            }
            return (int) Math.max(16, Math.min(MAX_CONNECTIONS, Math.max(number / 2, number - RESERVED_DESCRIPTORS)));
        } catch (JMException unsupported) {
            return MAX_CONNECTIONS; // only Unix has this attribute
        }
    }

    /** Adds a connection. Returns false if all others are busy, in which case the caller must close it. */
    boolean admit(StreamConnection connection) {
        if (idleSince.size() >= maxConnections) {
            removeClosed();
        }
        if (idleSince.size() >= maxConnections && !evictIdlest()) {
            return false;
        }
        idleSince.put(connection, System.nanoTime());
        return true;
    }

    /** Replaces a plain connection with its TLS wrapper. */
    void replace(StreamConnection plain, StreamConnection secure) {
        idleSince.remove(plain);
        idleSince.put(secure, System.nanoTime());
    }

    void markBusy(HttpServerExchange exchange) {
        idleSince.computeIfPresent(of(exchange), (connection, since) -> BUSY);
    }

    void markIdle(HttpServerExchange exchange) {
        idleSince.computeIfPresent(of(exchange), (connection, since) -> System.nanoTime());
    }

    void removeClosed() {
        idleSince.keySet().removeIf(connection -> !connection.isOpen());
    }

    private boolean evictIdlest() {
        StreamConnection idlest = null;
        long since = BUSY;
        for (var entry : idleSince.entrySet()) {
            long candidate = entry.getValue();
            if (candidate != BUSY && (idlest == null || candidate - since < 0)) {
                since = candidate;
                idlest = entry.getKey();
            }
        }
        if (idlest == null) {
            return false;
        }
        if (!idleSince.remove(idlest, since)) {
            return evictIdlest(); // a request arrived in the meantime
        }
        // Closing ends the current exchange. On another thread, that races with its start, and can leak its request
        // slot.
        StreamConnection evicted = idlest;
        evicted.getIoThread().execute(() -> IoUtils.safeClose(evicted));
        return true;
    }

    private static StreamConnection of(HttpServerExchange exchange) {
        return ((HttpServerConnection) exchange.getConnection()).getChannel();
    }
}
