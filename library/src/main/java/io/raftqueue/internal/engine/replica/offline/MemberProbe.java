package io.raftqueue.internal.engine.replica.offline;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.engine.jgroups.stack.PeerStack;
import io.raftqueue.internal.engine.jgroups.stack.StackXml;
import io.raftqueue.internal.engine.log.StoredTransport;
import io.raftqueue.internal.engine.net.PeerCodec;
import io.raftqueue.internal.engine.net.PeerConnections;
import io.raftqueue.internal.engine.net.PeerEndpoint;
import io.raftqueue.internal.engine.net.PeerLinks;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerMessage.Hello;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import io.raftqueue.internal.engine.net.PeerPort;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Probes the members of a stopped node's cluster for their identity, as discovery does. They respond to the node's own
 * address, which is free while it is stopped.
 */
final class MemberProbe implements PeerPort.Listener {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(4);
    private static final long PAUSE_MILLIS = 200;
    private static final int CONNECT_MILLIS = 1_000;

    /**
     * The node found at an address.
     *
     * @param incarnation that of its directory; null if it listens but does not identify itself
     */
    record ProbeResult(
            @Nullable UUID incarnation,
            @Nullable HelloResponse response,
            @Nullable String problem) {}

    private final Map<String, ProbeResult> found = new ConcurrentHashMap<>();

    private MemberProbe() {}

    /**
     * Returns the nodes at these Raft addresses, omitting addresses where nothing listens.
     *
     * @throws IOException if this node's own address cannot be used
     */
    static Map<String, ProbeResult> probe(
            StoredTransport transport,
            String name,
            HostPort localAddress,
            Collection<String> addresses,
            @Nullable NodeTls tls)
            throws IOException, InterruptedException {
        var listener = new MemberProbe();
        var endpoint = PeerEndpoint.of(localAddress, null, tls);
        if (transport == StoredTransport.DIRECT) {
            try (PeerConnections connections = endpoint.listen(Transport.DIRECT, listener)) {
                connections.open();
                return listener.ask(connections, name, localAddress, addresses);
            }
        }
        try (PeerStack stack = PeerStack.open(StackXml.SHIPPED, name, endpoint, listener)) {
            stack.connect(() -> {});
            return listener.ask(stack.links(), name, localAddress, addresses);
        } catch (IOException | InterruptedException | RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private Map<String, ProbeResult> ask(
            PeerLinks links, String name, HostPort localAddress, Collection<String> addresses)
            throws InterruptedException {
        UUID anonymous = UUID.randomUUID(); // not the node's own incarnation, so that the others do not consider it up
        long startedAt = System.nanoTime();
        while (!found.keySet().containsAll(addresses) && System.nanoTime() - startedAt < TIMEOUT_NANOS) {
            for (String address : addresses) {
                if (!found.containsKey(address)) {
                    var hello = new Envelope(null, anonymous, name, localAddress.toString(), null, new Hello(address));
                    links.send(address, null, PeerCodec.encodeParts(hello), false);
                }
            }
            Thread.sleep(PAUSE_MILLIS);
        }
        for (String address : addresses) {
            if (!found.containsKey(address) && listens(address)) {
                found.put(address, new ProbeResult(null, null, links.connectionProblem(address)));
            }
        }
        return found;
    }

    private static boolean listens(String address) {
        HostPort at = HostPort.parse("address", address, HostPort.Use.CONNECT);
        try {
            PeerConnections.connect(at.resolve(), CONNECT_MILLIS).close();
            return true;
        } catch (IOException unreachable) {
            return false;
        }
    }

    @Override
    public void onFrame(HostPort source, ByteBuffer frame, boolean inline) {
        Envelope envelope = PeerCodec.decode(frame);
        if (envelope.message() instanceof HelloResponse response) {
            found.put(response.probedAddress(), new ProbeResult(envelope.sender(), response, null));
        }
    }
}
