package io.raftqueue.internal.engine.net;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.text.NodeOption;
import io.raftqueue.internal.base.tls.NodeTls;
import java.io.IOException;
import java.net.InetAddress;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This process, as its peers see it.
 *
 * @param advertised the address that the other members connect to
 * @param bind where to listen; an empty host means every interface
 * @param processId a random id of this process
 * @param tls this node's certificates; null to accept unauthenticated peers
 */
public record PeerEndpoint(
        HostPort advertised,
        HostPort bind,
        long processId,
        @Nullable NodeTls tls) {
    private static final Logger LOG = LoggerFactory.getLogger(PeerEndpoint.class);

    /**
     * Returns the endpoint of a new process.
     *
     * @param bind where to listen instead: {@code host:port}, or {@code :port} for every interface
     */
    public static PeerEndpoint of(HostPort advertised, @Nullable String bind, @Nullable NodeTls tls) {
        return new PeerEndpoint(
                advertised,
                bind == null ? advertised : HostPort.parse("bindAddress", bind, HostPort.Use.BIND),
                UUID.randomUUID().getLeastSignificantBits(),
                tls);
    }

    /** Binds the port, but accepts no connections yet. */
    public PeerConnections listen(Transport transport, PeerPort.Listener listener) throws IOException {
        boolean any = bind.host().isEmpty();
        HostPort at = any ? new HostPort("localhost", bind.port()) : bind;
        var connections = new PeerConnections(transport, at, any, processId, tls, listener, Thread::start);
        try {
            connections.listen();
        } catch (IOException e) {
            throw new IOException(
                    "cannot listen on raft address " + at + ": " + e.getMessage()
                            + "; choose another address, or stop what uses it",
                    e);
        }
        return connections;
    }

    /** Warns if other machines can connect without a certificate. */
    public void warnIfExposed() {
        if (tls == null && (bind.host().isEmpty() || !isLoopback(bind))) {
            LOG.warn(
                    "anyone who can reach raft address {} can read and change everything: give each node "
                            + "its certificate, by {}, or let only members reach this port",
                    bind,
                    NodeOption.TLS);
        }
    }

    private static boolean isLoopback(HostPort address) {
        InetAddress resolved = address.resolve().getAddress();
        return resolved != null && resolved.isLoopbackAddress();
    }
}
