package io.raftqueue.internal.replica.offline;

import io.raftqueue.internal.net.PeerCodec;
import io.raftqueue.internal.net.PeerConnections;
import io.raftqueue.internal.net.PeerMessage.Envelope;
import io.raftqueue.internal.net.PeerMessage.Hello;
import io.raftqueue.internal.net.PeerMessage.HelloAnswer;
import io.raftqueue.internal.net.PeerPort;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.internal.tls.NodeTls;
import java.io.IOException;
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
final class OldMembers implements PeerPort.Listener {
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(4);
    private static final long PAUSE_MILLIS = 200;
    private static final int CONNECT_MILLIS = 1_000;

    /**
     * The node found at an address.
     *
     * @param incarnation that of its directory; null if it listens but does not identify itself
     */
    record Found(
            @Nullable UUID incarnation,
            @Nullable HelloAnswer answer,
            @Nullable String trouble) {}

    private final Map<String, Found> found = new ConcurrentHashMap<>();

    private OldMembers() {}

    /**
     * Returns the nodes at these Raft addresses, omitting addresses where nothing listens.
     *
     * @throws IOException if this node's own address cannot be used
     */
    static Map<String, Found> ask(String name, HostPort own, Collection<String> addresses, @Nullable NodeTls tls)
            throws IOException, InterruptedException {
        var asking = new OldMembers();
        long start = UUID.randomUUID().getLeastSignificantBits();
        try (var connections = new PeerConnections(own, false, start, tls, asking)) {
            connections.listen();
            connections.open();
            UUID stranger =
                    UUID.randomUUID(); // not the node's own incarnation, so that the others do not consider it up
            long began = System.nanoTime();
            while (!asking.found.keySet().containsAll(addresses) && System.nanoTime() - began < PATIENCE_NANOS) {
                for (String address : addresses) {
                    if (!asking.found.containsKey(address)) {
                        var hello = new Envelope(null, stranger, name, own.toString(), null, new Hello(address));
                        connections.send(address, null, PeerCodec.encode(hello), false);
                    }
                }
                Thread.sleep(PAUSE_MILLIS);
            }
            for (String address : addresses) {
                if (!asking.found.containsKey(address) && listens(address)) {
                    asking.found.put(address, new Found(null, null, connections.trouble(address)));
                }
            }
        }
        return asking.found;
    }

    private static boolean listens(String address) {
        HostPort at = HostPort.parse("address", address, HostPort.Use.TO_REACH);
        try {
            PeerConnections.connect(at.resolve(), CONNECT_MILLIS).close();
            return true;
        } catch (IOException nobody) {
            return false;
        }
    }

    @Override
    public void received(HostPort source, byte[] frame, boolean atLeisure) {
        Envelope envelope = PeerCodec.decode(frame);
        if (envelope.message() instanceof HelloAnswer answer) {
            found.put(answer.asked(), new Found(envelope.sender(), answer, null));
        }
    }

    @Override
    public void greeted(HostPort source, long start) {}

    @Override
    public boolean isMember(HostPort source) {
        return false;
    }

    @Override
    public void ended(HostPort source) {}
}
