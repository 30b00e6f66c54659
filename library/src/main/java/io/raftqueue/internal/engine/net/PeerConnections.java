package io.raftqueue.internal.engine.net;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's connections to its peers, by Raft address. Each address has its own threads, so an unresponsive one delays
 * no other. {@link PeerPort} accepts and reads the inbound connections.
 *
 * <p>There are two connections to each member. One carries bulk data, so that heartbeats on the other are not queued
 * behind it on a slow or busy network. Frames may be lost, but arrive intact, and in order within one connection.
 * Thread-safe.
 */
public final class PeerConnections implements PeerLinks, AutoCloseable {
    /** The maximum number of addresses with open connections. A connection is closed after a minute of idleness. */
    public static final int MAX_LINKS = 64;

    private static final Logger LOG = LoggerFactory.getLogger(PeerConnections.class);

    private final Transport transport;
    private final HostPort bind;
    private final boolean anyInterface;
    private final long processId;
    private final @Nullable NodeTls tls;
    private final PeerPort.Listener listener;
    private final Consumer<Thread> starter;
    /** By the address as it is configured, not resolved. */
    private final ConcurrentMap<String, PeerLink> links = new ConcurrentHashMap<>();

    private final ConcurrentMap<String, PeerLink> bulkLinks = new ConcurrentHashMap<>();
    private final LimitedWarnings dropWarnings = new LimitedWarnings(1, LOG::warn);
    private volatile boolean closed;
    private @Nullable PeerPort port;

    /**
     * @param processId a random id of this process
     * @param tls this node's certificates; null for unauthenticated connections
     * @param starter starts the threads; a test can make it fail
     */
    public PeerConnections(
            Transport transport,
            HostPort bind,
            boolean anyInterface,
            long processId,
            @Nullable NodeTls tls,
            PeerPort.Listener listener,
            Consumer<Thread> starter) {
        this.transport = transport;
        this.tls = tls;
        this.bind = bind;
        this.anyInterface = anyInterface;
        this.processId = processId;
        this.listener = listener;
        this.starter = starter;
    }

    /** Binds the port, so that a port in use is reported before anything else starts. */
    public void listen() throws IOException {
        port = new PeerPort(
                transport, anyInterface ? new InetSocketAddress(bind.port()) : bind.resolve(), tls, listener, starter);
    }

    public void open() {
        Objects.requireNonNull(port, "listen() comes first").open();
    }

    public HostPort address() {
        return bind;
    }

    @Override
    public void send(String address, @Nullable String to, ByteParts frame, boolean bulk) {
        send(bulk ? bulkLinks : links, address, to, frame, MAX_LINKS);
    }

    /**
     * Sends a presence frame on both connections, so that neither is closed as idle and the next data need not wait for
     * a reconnect.
     */
    @Override
    public void sendPresence(String address, @Nullable String to, ByteParts frame) {
        PeerLink link = link(links, address, MAX_LINKS);
        if (link != null) {
            link.expectMember();
            link.send(frame, to);
        }
        PeerLink bulk = bulkLinks.get(address);
        if (bulk != null) {
            bulk.send(frame, to);
        }
    }

    /** Like {@link #send}, for non-members. They may use only half of the links, so members always get through. */
    @Override
    public void sendToNonMember(String address, ByteParts frame) {
        send(links, address, null, frame, MAX_LINKS / 2);
    }

    private void send(
            ConcurrentMap<String, PeerLink> linkMap, String address, @Nullable String to, ByteParts frame, int limit) {
        PeerLink link = link(linkMap, address, limit);
        if (link != null) {
            link.send(frame, to);
        }
    }

    /**
     * Returns the link to an address, or null if there are too many or no thread can be started. Any peer can request
     * responses to any number of addresses, so the links are limited.
     */
    @SuppressWarnings("ReferenceEquality")
    private @Nullable PeerLink link(ConcurrentMap<String, PeerLink> linkMap, String address, int limit) {
        PeerLink known = linkMap.get(address);
        if (known != null || closed || !hasCapacity(linkMap, limit)) {
            return known;
        }
        HostPort to = HostPort.parse("address", address, HostPort.Use.CONNECT);
        try {
            return linkMap.computeIfAbsent(address, a -> {
                PeerLink link = new PeerLink(
                        transport,
                        to,
                        processId,
                        PeerConnections::connect,
                        tls,
                        linkMap == bulkLinks,
                        idle -> linkMap.remove(a, idle));
                link.start(starter);
                return link;
            });
        } catch (OutOfMemoryError e) {
            dropWarnings.add("nothing can be sent to " + to + " at the moment: " + e, System.nanoTime());
            return null;
        }
    }

    /** Whether another link fits, after evicting links to unreachable addresses, which any peer can make up. */
    private static boolean hasCapacity(ConcurrentMap<String, PeerLink> linkMap, int limit) {
        if (linkMap.size() >= limit) {
            linkMap.forEach((address, link) -> {
                if (link.isUnreachable() && linkMap.remove(address, link)) {
                    link.close();
                }
            });
        }
        return linkMap.size() < limit;
    }

    /** Why messages to this address fail, or null if they do not. */
    @Override
    public @Nullable String connectionProblem(String address) {
        PeerLink link = links.get(address);
        return link == null ? null : link.connectionProblem();
    }

    /** Returns the number of inbound plaintext connections. */
    @Override
    public int plainConnections() {
        PeerPort open = port;
        return open == null ? 0 : open.plainConnections();
    }

    @Override
    public boolean usesOtherTransport(String address) {
        PeerLink link = links.get(address);
        return link != null && link.usesOtherTransport();
    }

    @Override
    public boolean pollClaim() {
        PeerPort open = port;
        return open != null && open.pollClaim();
    }

    @Override
    public int formatLevel(String address) {
        PeerLink link = links.get(address);
        return link == null ? 0 : link.formatLevel();
    }

    public static SocketChannel connect(InetSocketAddress to, int timeoutMillis) throws IOException {
        if (to.isUnresolved()) {
            throw new IOException("host " + to.getHostString() + " is not known");
        }
        SocketChannel channel = SocketChannel.open();
        try {
            channel.socket().setTcpNoDelay(true);
            channel.socket().setKeepAlive(true);
            channel.socket().connect(to, timeoutMillis);
            if (channel.getLocalAddress().equals(channel.getRemoteAddress())) {
                // TCP self-connect: the OS chose the target port as the local port. Close it immediately, so that a
                // member can listen there.
                channel.socket().setSoLinger(true, 0);
                throw new ConnectException("nothing is listening at " + to);
            }
            return channel;
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        links.values().forEach(PeerLink::close);
        bulkLinks.values().forEach(PeerLink::close);
        PeerPort open = port;
        if (open != null) {
            open.close();
        }
    }
}
