package io.raftqueue.internal.engine.jgroups.stack;

import java.io.IOException;
import java.lang.reflect.Field;
import java.net.Socket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jgroups.Address;
import org.jgroups.PhysicalAddress;
import org.jgroups.View;
import org.jgroups.blocks.cs.BaseServer;
import org.jgroups.protocols.BasicTCP;
import org.jgroups.protocols.FailureDetection;
import org.jgroups.protocols.TP;
import org.jgroups.util.Util;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces a TCP connection that only this side still uses.
 *
 * <p>During a view change, JGroups can drop a member's connection from its table and leave it open. If the other side
 * has the higher address, it keeps that connection and rejects every new one, so it never hears from the member again.
 * Both stay in the view, because the coordinator reaches them.
 *
 * <p>So this acts on a member that the stack's failure detection suspects, and that is still in the view one timeout
 * later, when one that is down or frozen has left. Confined to one thread.
 */
final class StaleConnections {
    private static final Logger LOG = LoggerFactory.getLogger(StaleConnections.class);

    /** The probe delays one round of pings by at most this. */
    private static final int PROBE_MILLIS = 500;

    private final long tickMillis;
    private final Map<Address, Long> suspectedMillis = new HashMap<>();

    StaleConnections(long tickMillis) {
        this.tickMillis = tickMillis;
    }

    void tick(TP transport) {
        FailureDetection detection = transport.getProtocolStack().findProtocol(FailureDetection.class);
        View view = transport.view();
        if (!(transport instanceof BasicTCP tcp) || detection == null || view == null) {
            return;
        }
        List<Address> suspects = suspects(detection, view);
        suspectedMillis.keySet().retainAll(suspects);
        for (Address member : suspects) {
            if (suspectedMillis.merge(member, tickMillis, Long::sum) > detection.getTimeout()) {
                suspectedMillis.remove(member);
                replace(tcp, member);
            }
        }
    }

    /** JGroups exposes them only as the text of a set. */
    private static List<Address> suspects(FailureDetection detection, View view) {
        String set = detection.getSuspectedMembers();
        String names = ", " + set.substring(1, set.length() - 1) + ", ";
        return view.getMembers().stream()
                .filter(member -> names.contains(", " + member + ", "))
                .toList();
    }

    private static void replace(BasicTCP tcp, Address member) {
        PhysicalAddress own = tcp.getPhysicalAddressFromCache(tcp.getAddress());
        PhysicalAddress stale = tcp.getPhysicalAddressFromCache(member);
        if (own == null || stale == null || own.compareTo(stale) <= 0) {
            return; // the side with the lower address accepts every new connection
        }
        if (!isReachable(tcp, stale)) {
            return;
        }
        LOG.warn("{} at {} stays in the JGroups view, but does not respond: reconnecting", member, stale);
        serverOf(tcp).closeConnection(stale, false); // a notification would make the stack suspect the member
    }

    /**
     * The transports do not expose their server, and cannot close one connection themselves: {@code retainAll} leaves that of
     * a member open, with its threads, and {@code clearConnections} also disconnects the healthy members.
     */
    private static BaseServer serverOf(BasicTCP tcp) {
        for (Field field : Util.getAllDeclaredFieldsWithAnnotations(tcp.getClass())) {
            if (BaseServer.class.isAssignableFrom(field.getType())) {
                return (BaseServer) Util.getField(field, tcp);
            }
        }
        throw new IllegalStateException(
                "cannot close a connection of " + tcp.getClass().getName());
    }

    /** Without a connection, each message to an unreachable member would wait for the transport's connect timeout. */
    private static boolean isReachable(TP transport, PhysicalAddress address) {
        try (Socket probe = transport.getSocketFactory().createSocket("raftqueue.probe")) {
            probe.connect(address.getSocketAddress(), PROBE_MILLIS);
            return true;
        } catch (IOException e) {
            LOG.debug("{} is in the JGroups view, but unreachable", address, e);
            return false;
        }
    }
}
