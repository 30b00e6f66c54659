package io.raftqueue.internal.jgroups.raft;

import io.raftqueue.internal.consensus.Member;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import org.jgroups.Address;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.util.ExtendedUUID;

/**
 * The addresses of members within the Raft protocols. They identify data directories, unlike those of the channel,
 * which change with every restart. So a vote survives a restart, and a member with a new disk is a different server.
 */
final class Addresses {

    private Addresses() {}

    static Address of(UUID incarnation, String raftId) {
        return new ExtendedUUID(incarnation.getMostSignificantBits(), incarnation.getLeastSignificantBits())
                .put(RAFT.raft_id_key, raftId.getBytes(StandardCharsets.UTF_8));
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
