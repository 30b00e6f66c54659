package io.raftqueue.internal.http.server;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import javax.management.JMException;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.xnio.IoUtils;
import org.xnio.StreamConnection;

/**
 * Bounds the open connections of one server, so that the node keeps file descriptors for its log and its peers. At the
 * limit, a new connection evicts the one that has been idle longest. When their heap runs short, it evicts the idle
 * connections that have held the most for the longest time, such as stalled uploads. Thread-safe.
 */
final class ConnectionLimiter {
    private static final int MAX_CONNECTIONS = 16_384;

    /** File descriptors reserved for other uses, if the process limit is high enough. */
    private static final int RESERVED_DESCRIPTORS = 4_096;

    /** A client that has been silent for less is evicted only to make room for bytes that are in use already. */
    private static final long STALLED_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final int maxConnections;
    private final ConnectionMemory memory;
    private final Map<StreamConnection, ClientConnection> open = new ConcurrentHashMap<>();

    /** The evicted connections that are still open, by their I/O thread. */
    private final Map<Thread, Queue<Evicted>> evicted = new ConcurrentHashMap<>();

    /** While all connections are busy, a search frees nothing. The next one then waits until they hold more than this. */
    private volatile long searchAboveBytes;

    /** An idle connection. Its cost is the product of its bytes and its idle time. */
    private record Candidate(StreamConnection connection, double cost) {}

    private record Evicted(StreamConnection connection, ClientConnection client) {}

    ConnectionLimiter(int maxConnections, ConnectionMemory memory) {
        this.maxConnections = maxConnections;
        this.memory = memory;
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
        closeEvicted(); // during a burst of new connections, this thread does not get to its other tasks
        if (open.size() >= maxConnections) {
            removeClosed();
        }
        if (open.size() >= maxConnections && !evictIdlest()) {
            return false;
        }
        // Even without room it is accepted, to be told so or to check health. The next connection can evict it.
        makeRoom();
        open.put(connection, new ClientConnection(memory));
        memory.onOpened(open.size());
        return true;
    }

    /** Replaces a plain connection with its TLS wrapper. */
    void replace(StreamConnection plain, StreamConnection secure) {
        ClientConnection client = open.remove(plain);
        if (client != null) {
            makeRoom();
            client.onHandshake();
            open.put(secure, client);
        }
    }

    /** Starts charging incomplete heads. Must be called before Undertow gets the connection. */
    void meterHeads(StreamConnection connection, int alreadyRead) {
        ClientConnection client = accountOf(connection);
        client.onRead(alreadyRead);
        var source = connection.getSourceChannel();
        source.setConduit(new HeadMeter(source.getConduit(), client, this::makeRoom));
    }

    /** Returns the account of a connection. That of an evicted one, which is about to close, ignores all charges. */
    ClientConnection accountOf(StreamConnection connection) {
        ClientConnection client = open.get(connection);
        if (client == null) {
            client = new ClientConnection(memory);
            client.release();
        }
        return client;
    }

    int count() {
        return open.size();
    }

    void removeClosed() {
        open.forEach((connection, client) -> {
            if (!connection.isOpen()) {
                open.remove(connection);
                client.release();
            }
        });
    }

    /** Evicts idle connections if the heap for connections is nearly used up. */
    void makeRoom() {
        if (memory.keptByOthers() > searchAboveBytes) {
            evictIdleFor(0);
        }
    }

    /** Like {@link #makeRoom}, but spares the clients that are merely between two requests. */
    void evictStalled() {
        evictIdleFor(STALLED_NANOS);
        searchAboveBytes = 0; // connections may have become idle, or the limit may have fallen
    }

    /** Starts before requests are refused, and frees an eighth of the limit, so that sorting is rare. */
    private void evictIdleFor(long minNanos) {
        long eighth = memory.limitOfOthers() / 8;
        if (memory.keptByOthers() <= 7 * eighth) {
            return;
        }
        removeClosed();
        long now = System.nanoTime();
        var candidates = new ArrayList<Candidate>();
        open.forEach((connection, client) -> {
            long idleNanos = client.idleNanos(now);
            if (idleNanos >= minNanos) {
                candidates.add(new Candidate(connection, (double) idleNanos * client.bytes()));
            }
        });
        candidates.sort(Comparator.comparingDouble(Candidate::cost).reversed());
        for (int i = 0; i < candidates.size() && memory.keptByOthers() > 6 * eighth; i++) {
            evict(candidates.get(i).connection());
        }
        searchAboveBytes = memory.keptByOthers() + eighth / 2;
    }

    private boolean evictIdlest() {
        long now = System.nanoTime();
        StreamConnection idlest = null;
        long longest = -1;
        for (var entry : open.entrySet()) {
            long idleNanos = entry.getValue().idleNanos(now);
            if (idleNanos > longest) {
                longest = idleNanos;
                idlest = entry.getKey();
            }
        }
        return idlest != null && (evict(idlest) || evictIdlest());
    }

    /** Returns false if a request has arrived in the meantime, or another thread was faster. */
    private boolean evict(StreamConnection connection) {
        ClientConnection client = open.get(connection);
        if (client == null || !client.evictIfIdle()) {
            return false;
        }
        // Closing ends the current exchange. On another thread, that races with its start, and can leak its request
        // slot.
        evicted.computeIfAbsent(connection.getIoThread(), thread -> new ConcurrentLinkedQueue<>())
                .add(new Evicted(connection, client));
        connection.getIoThread().execute(this::closeEvicted);
        return open.remove(connection) != null;
    }

    /** Closes the evicted connections of the current I/O thread. */
    private void closeEvicted() {
        Queue<Evicted> own = evicted.get(Thread.currentThread());
        if (own == null) {
            return;
        }
        for (Evicted next = own.poll(); next != null; next = own.poll()) {
            IoUtils.safeClose(next.connection());
            next.client().onEvictedAndClosed();
        }
    }
}
