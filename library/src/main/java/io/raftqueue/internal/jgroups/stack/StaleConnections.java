package io.raftqueue.internal.jgroups.stack;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jgroups.Address;
import org.jgroups.PhysicalAddress;
import org.jgroups.protocols.BasicTCP;
import org.jgroups.protocols.FailureDetection;
import org.jgroups.protocols.TP;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a TCP connection that only this side still uses.
 *
 * <p>During a view change, JGroups can drop a member's connection from its table and leave it open. If the other side
 * has the higher address, it keeps that connection and rejects every new one, so it never hears from the member again.
 * Both stay in the view, because the coordinator reaches them.
 *
 * <p>A silent member is left to the stack's failure detection first, because connecting to a host that is down can block
 * the application's messages. Confined to one thread.
 */
final class StaleConnections {
    private static final Logger LOG = LoggerFactory.getLogger(StaleConnections.class);

    /** Above the default timeout of JGroups' failure detection, and below the time until a silent node is forgotten. */
    private static final long MAX_WAIT_MILLIS = 50_000;

    private final long pingMillis;
    private final Map<Address, Long> silentPings = new HashMap<>();

    StaleConnections(long pingMillis) {
        this.pingMillis = pingMillis;
    }

    /**
     * Counts a ping. A connection is replaced once for each period of silence.
     *
     * @param others the other members of the view
     * @param silent those of them that should answer, and do not
     */
    void onPing(TP transport, Collection<Address> others, Collection<Address> silent) {
        silentPings.keySet().retainAll(silent);
        for (Address member : silent) {
            long pings = silentPings.merge(member, 1L, Long::sum);
            if (transport instanceof BasicTCP tcp && pings == waitMillis(tcp) / pingMillis + 1) {
                replace(tcp, member, others);
            }
        }
    }

    private static long waitMillis(TP transport) {
        FailureDetection detection = transport.getProtocolStack().findProtocol(FailureDetection.class);
        return detection == null ? MAX_WAIT_MILLIS : Math.min(2 * detection.getTimeout(), MAX_WAIT_MILLIS);
    }

    private static void replace(BasicTCP tcp, Address member, Collection<Address> others) {
        PhysicalAddress own = tcp.getPhysicalAddressFromCache(tcp.getAddress());
        PhysicalAddress stale = tcp.getPhysicalAddressFromCache(member);
        if (own == null || stale == null || own.compareTo(stale) <= 0) {
            return; // the side with the lower address accepts every new connection
        }
        List<Address> kept = new ArrayList<>();
        for (Address other : others) {
            PhysicalAddress address = tcp.getPhysicalAddressFromCache(other);
            if (address != null && !address.equals(stale)) {
                kept.add(address);
            }
        }
        LOG.warn("{} at {} stays in the JGroups view, but does not respond: reconnecting", member, stale);
        tcp.retainAll(kept); // the member closes the old connection when it accepts the next one
    }
}
