package io.raftqueue.internal.engine.jgroups.raft;

import io.raftqueue.internal.engine.consensus.Member;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jgroups.Address;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.util.ExtendedUUID;
import org.jgroups.util.Util;

/**
 * The addresses of members within the Raft protocols. They identify data directories, unlike those of a JGroups view,
 * which change with every restart. So a vote survives a restart, and a member with a new disk is a different server.
 */
public final class Addresses {
    /** How much of a node's ID a JGroups address can hold. */
    public static final int MAX_ID_BYTES = 255;

    /** Only a subclass can see whether the print function is still JGroups' default. */
    private static final class Printing extends ExtendedUUID {
        static boolean isCustom() {
            return print_function != null && print_function.getClass().getNestHost() != ExtendedUUID.class;
        }
    }

    private Addresses() {}

    /** Makes addresses print as node IDs, as {@code RAFT.init} does, unless the application has its own format. */
    static void printAsIds() {
        if (!Printing.isCustom()) {
            ExtendedUUID.setPrintFunction(RAFT.print_function);
        }
    }

    public static Address of(UUID incarnation, String raftId) {
        return new ExtendedUUID(incarnation.getMostSignificantBits(), incarnation.getLeastSignificantBits())
                .put(RAFT.raft_id_key, name(incarnation, raftId).getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns the name that {@code RAFT} reads from an address: the ID, unless it does not fit or would be garbled by
     * the platform's charset. The substitute has a space, so it is no other member's ID.
     */
    static String name(UUID incarnation, String raftId) {
        byte[] bytes = raftId.getBytes(StandardCharsets.UTF_8);
        boolean intact = bytes.length <= MAX_ID_BYTES && raftId.equals(Util.bytesToString(bytes));
        return intact ? raftId : "member " + incarnation;
    }

    /** {@code RAFT} counts acknowledgements by name, and a learner may have the name of the voter that it replaces. */
    static Address of(Member member) {
        return of(member.incarnation(), member.voter() ? member.id() : member.id() + " (learner)");
    }

    static UUID incarnation(Address address) {
        var uuid = (org.jgroups.util.UUID) address;
        return new UUID(uuid.getMostSignificantBits(), uuid.getLeastSignificantBits());
    }
}
