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
 * The open connections of one server. Their number is bounded, so that the node has file descriptors left for its log
 * and its peers. At the limit, a new connection replaces the one that was idle for longest.
 */
final class ConnectionLimiter {
    private static final int MOST = 16_384;

    /** File descriptors that are kept for everything else, if the process may have many. */
    private static final int OTHERS = 4_096;

    private static final long BUSY = Long.MAX_VALUE;

    private final int most;

    /**
     * Since when the server waits for the client of each connection, by {@link System#nanoTime()}: for a request, for
     * the rest of one, or for the client to read its answer. BUSY while the client waits for this node.
     */
    private final Map<StreamConnection, Long> idleSince = new ConcurrentHashMap<>();

    ConnectionLimiter(int most) {
        this.most = most;
    }

    /** The default limit, from the number of file descriptors that this process may have. */
    static int usualLimit() {
        MBeanServer server = ManagementFactory.getPlatformMBeanServer();
        try {
            Object limit = server.getAttribute(
                    new ObjectName(ManagementFactory.OPERATING_SYSTEM_MXBEAN_NAME), "MaxFileDescriptorCount");
            if (!(limit instanceof Long number)) {
                return MOST;
            }
            return (int) Math.max(16, Math.min(MOST, Math.max(number / 2, number - OTHERS)));
        } catch (JMException notKnownHere) {
            return MOST; // only Unix has this attribute
        }
    }

    /** Adds a connection. Returns false if all others are busy: then the caller must close it. */
    boolean admit(StreamConnection connection) {
        if (idleSince.size() >= most) {
            forgetClosed();
        }
        if (idleSince.size() >= most && !closeIdlest()) {
            return false;
        }
        idleSince.put(connection, System.nanoTime());
        return true;
    }

    /** The connection goes on as another one, which encrypts it. */
    void replace(StreamConnection plain, StreamConnection secure) {
        idleSince.remove(plain);
        idleSince.put(secure, System.nanoTime());
    }

    void busy(HttpServerExchange exchange) {
        idleSince.computeIfPresent(of(exchange), (connection, since) -> BUSY);
    }

    void idle(HttpServerExchange exchange) {
        idleSince.computeIfPresent(of(exchange), (connection, since) -> System.nanoTime());
    }

    void forgetClosed() {
        idleSince.keySet().removeIf(connection -> !connection.isOpen());
    }

    private boolean closeIdlest() {
        StreamConnection idlest = null;
        long since = BUSY;
        for (var entry : idleSince.entrySet()) {
            long one = entry.getValue();
            if (one != BUSY && (idlest == null || one - since < 0)) {
                since = one;
                idlest = entry.getKey();
            }
        }
        if (idlest == null) {
            return false;
        }
        if (!idleSince.remove(idlest, since)) {
            return closeIdlest(); // a request came in the meantime
        }
        IoUtils.safeClose(idlest);
        return true;
    }

    private static StreamConnection of(HttpServerExchange exchange) {
        return ((HttpServerConnection) exchange.getConnection()).getChannel();
    }
}
