package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.net.PeerMessage.Hello;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Decides which format level belongs to which member. A member states its level together with its identity. Releases up to
 * 0.5.0 do not: their level is known only from a connection, which reports that of whichever node listens at an address,
 * and members may have swapped their addresses. Owned by the Raft thread.
 */
final class MemberLevels {
    private final Peers peers;
    /** The level that each member has stated, until a connection shows that the member was rolled back. */
    private final Map<UUID, Integer> statedLevels = Peers.mostRecent();
    /** The last sender from each address, until it disconnects or a new format level is reported there. */
    private final Map<String, UUID> lastSenders = Peers.mostRecent();
    /** The last format level that was reported at each member's address. */
    private final Map<UUID, Integer> connectionLevels = Peers.mostRecent();

    MemberLevels(Peers peers) {
        this.peers = peers;
    }

    void onMessage(UUID sender, String raftAddress) {
        lastSenders.put(raftAddress, sender);
    }

    void onStated(UUID member, int level) {
        statedLevels.put(member, level);
    }

    void onLost(UUID peer) {
        lastSenders.values().removeIf(peer::equals);
    }

    /**
     * Returns the level at which the member runs now, or 0 if it is not known.
     *
     * @param known the member's last known level, or 0
     */
    int poll(Member member, int known) {
        UUID id = member.incarnation();
        String address = peers.address(member);
        int level = peers.formatLevelAt(address);
        Integer before = level == 0 ? null : connectionLevels.put(id, level);
        UUID sender = lastSenders.get(address);
        boolean mayBeMember = sender == null || sender.equals(id);
        Integer stated = statedLevels.get(id);
        if (stated != null) {
            if (level > 0 && level < stated && mayBeMember) { // too low a level is safe, so it needs no proof
                statedLevels.remove(id);
                return level;
            }
            return id.equals(sender) ? stated : 0;
        }
        if (level <= known) {
            return mayBeMember ? level : 0;
        }
        return confirmHigherLevel(id, address, level, before);
    }

    /**
     * A higher level of a connection counts only once the member has sent from that address. A silent member is probed,
     * because a new one contacts only the leader until it has its snapshot.
     */
    private int confirmHigherLevel(UUID member, String address, int level, @Nullable Integer before) {
        boolean changed = before == null || before != level;
        if (changed && before != null) { // an upgrade, or another node that has not sent anything yet
            lastSenders.remove(address);
        }
        if (member.equals(lastSenders.get(address))) {
            return level;
        }
        if (changed) {
            peers.send(address, null, new Hello(address));
        }
        return 0;
    }
}
