package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.internal.base.text.NodeOption;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jgroups.protocols.BasicTCP;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TP;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.stack.Protocol;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Refuses the stacks on which a node would be unsafe, or could not work. */
final class StackRules {
    private static final Logger LOG = LoggerFactory.getLogger(StackRules.class);

    // By name, because not every version of JGroups has them all.
    private static final Set<String> MULTICAST = Set.of("UDP", "MPING", "BPING");
    private static final Set<String> LISTENING =
            Set.of("FD_SOCK", "FD_SOCK2", "STATE_SOCK", "SSL_KEY_EXCHANGE", "STOMP");
    private static final Set<String> BRIDGES = Set.of("RELAY", "RELAY2", "RELAY3");
    private static final Set<String> OWN_PORT =
            Stream.of(MULTICAST, LISTENING, BRIDGES).flatMap(Set::stream).collect(Collectors.toUnmodifiableSet());
    private static final Set<String> FRAGMENTATION = Set.of("Fragmentation");

    /** They need reliable messages, or a view before the first message. */
    private static final Set<String> NOT_ON_RAFT_PORT =
            Set.of("Fragmentation", "ASYM_ENCRYPT", "AUTH", "BARRIER", "BATCH", "BATCH2");

    private StackRules() {}

    static boolean usesRaftPort(Class<?> transport) {
        return PortTransport.class.isAssignableFrom(transport);
    }

    /** @param protocols from the transport up */
    static void checkProtocols(List<Class<?>> protocols, boolean tls) {
        Class<?> transport = protocols.get(0);
        boolean raftPort = usesRaftPort(transport);
        if (!TP.class.isAssignableFrom(transport)) {
            throw refusal("begins with " + transport.getSimpleName() + ": put a transport such as TCP first");
        }
        for (Class<?> protocol : protocols) {
            String name = protocol.getSimpleName();
            if (Carrier.class.isAssignableFrom(protocol)) {
                throw refusal("already belongs to a node: give each node its own channel or fork stack");
            } else if (lineage(protocol)
                    .anyMatch(type -> type.getPackageName().startsWith(RAFT.class.getPackageName()))) {
                throw refusal("contains " + name
                        + " of jgroups-raft, whose stock protocols can lose acknowledged messages: remove them, because the node adds its hardened ones;"
                        + " if the application uses them itself, put FORK below them and give the node a ForkChannel");
            } else if (raftPort && isOneOf(protocol, NOT_ON_RAFT_PORT)) {
                throw refusal("contains " + name + ", which does not work on RaftPortTransport: remove it, or use TCP");
            } else if (raftPort && isOneOf(protocol, OWN_PORT)) {
                throw refusal(
                        "contains " + name
                                + ", which opens a port beside RaftPortTransport that TLS would not protect: remove it, or use TCP");
            }
        }
        if (tls && !raftPort) {
            throw refusal("uses " + transport.getSimpleName()
                    + ", which the node's certificates (" + NodeOption.TLS + ") cannot protect: use "
                    + PortTransport.XML_NAME
                    + " as the transport in an XML stack, or leave them out and encrypt in the stack");
        }
        if (!raftPort && protocols.stream().noneMatch(GMS.class::isAssignableFrom)) {
            throw refusal("has no views, in which nodes find each other: add pbcast.GMS");
        }
        if (multicasts(transport) && protocols.stream().noneMatch(protocol -> isOneOf(protocol, FRAGMENTATION))) {
            throw refusal("cannot carry large messages over UDP: add FRAG2");
        }
    }

    /** Checks the settings of the created protocols, from the transport up. */
    static void checkSettings(List<Protocol> protocols) {
        if (protocols.get(0) instanceof BasicTCP tcp
                && tcp.getMaxLength() > 0
                && protocols.stream().noneMatch(protocol -> isOneOf(protocol.getClass(), FRAGMENTATION))) {
            throw refusal("drops messages above max_length: remove that limit, or add FRAG2");
        }
        if (protocols.get(0) instanceof TCP tcp && !tcp.nonBlockingSends()) {
            LOG.warn(
                    "on this JGroups stack, one frozen member can delay all others until it leaves the view: set non_blocking_sends=\"true\" on TCP");
        }
    }

    static boolean multicasts(Class<?> protocol) {
        return isOneOf(protocol, MULTICAST);
    }

    /** Whether the protocol has a server socket of its own, at its bind_addr. */
    static boolean listens(Class<?> protocol) {
        return isOneOf(protocol, LISTENING);
    }

    /** Whether the protocol creates further channels, from other files. */
    static boolean bridges(Class<?> protocol) {
        return isOneOf(protocol, BRIDGES);
    }

    /** @param element the name of a protocol in XML, with or without its package */
    static boolean opensPort(String element) {
        return OWN_PORT.contains(element.substring(element.lastIndexOf('.') + 1));
    }

    private static boolean isOneOf(Class<?> protocol, Set<String> names) {
        return lineage(protocol).anyMatch(type -> names.contains(type.getSimpleName()));
    }

    private static Stream<Class<?>> lineage(Class<?> protocol) {
        return Stream.<Class<?>>iterate(protocol, Objects::nonNull, Class::getSuperclass);
    }

    private static IllegalStateException refusal(String reason) {
        return new IllegalStateException("the JGroups stack " + reason);
    }
}
