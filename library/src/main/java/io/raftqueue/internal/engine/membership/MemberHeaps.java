package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The heap sizes that members and joining nodes have reported. That of a member which is down still counts, because it will
 * have to store what it has missed. Releases up to 0.5.0 report none. Owned by the Raft thread.
 */
public final class MemberHeaps {
    private static final long MIB = 1 << 20;

    public record Voter(String id, long heap) {}

    private final String selfName;
    private final Membership.Replica replica;
    private final Map<UUID, Long> reported = Peers.mostRecent();

    MemberHeaps(String selfName, Membership.Replica replica) {
        this.selfName = selfName;
        this.replica = replica;
    }

    void onReport(UUID node, long heap) {
        reported.put(node, heap);
    }

    /** Returns the voter with the smallest known heap, or this node if none has less. */
    public Voter smallestVoter(Configuration members) {
        var smallest = new Voter(selfName, replica.heapBytes());
        for (Member voter : members.voters()) {
            long heap = reported.getOrDefault(voter.incarnation(), Long.MAX_VALUE);
            if (heap < smallest.heap()) {
                smallest = new Voter(voter.id(), heap);
            }
        }
        return smallest;
    }

    /** Returns why a node's heap is too small for it to join, or null if it is large enough or unknown. */
    @Nullable
    String objection(Member joiner, Configuration members) {
        long heap = reported.getOrDefault(joiner.incarnation(), Long.MAX_VALUE);
        Voter smallest = smallestVoter(members);
        // A node like the members can always replace one. With the same -Xmx, garbage collectors report up to a ninth
        // less.
        if (heap >= Math.min(replica.neededHeapBytes(), smallest.heap() / 8 * 7)) {
            return null;
        }
        return joiner.id() + " has too little heap: it has " + heap / MIB + " MiB, and this cluster's state needs "
                + (replica.neededHeapBytes() / MIB + 1) + " MiB; give it as much as the smallest voter, "
                + smallest.id() + ", which has "
                + smallest.heap() / MIB + " MiB";
    }
}
