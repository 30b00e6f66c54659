package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.FollowerStatus;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.membership.PeerHealth;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Tracks the log index that all members are known to have. The leader knows it from replication. Followers, which may
 * become leader, remember the commit index at their last contact with each member. Owned by the Raft thread.
 */
final class LaggingMembers {
    /** The commit index at the last two checks that found the member up. The member has at least the earlier one. */
    private static final class Progress {
        long before;
        long last;
    }

    private final UUID self;
    private final Consensus consensus;
    private final PeerHealth health;
    private final Map<UUID, Progress> progressByMember = new HashMap<>();

    LaggingMembers(UUID self, Consensus consensus, PeerHealth health) {
        this.self = self;
        this.consensus = consensus;
        this.health = health;
    }

    /**
     * Returns the last index that every member is known to have. The log retains that entry, because the leader sends
     * its term with the next one.
     */
    long minReplicatedIndex(long now) {
        Configuration configuration = consensus.configuration();
        if (configuration == null) {
            return Long.MAX_VALUE;
        }
        boolean isLeader = consensus.role() == RaftRole.LEADER;
        Map<UUID, Long> matches = consensus.followers(now).stream()
                .collect(Collectors.toMap(f -> f.member().incarnation(), FollowerStatus::match));
        long from = Long.MAX_VALUE;
        for (Member member : configuration.members()) {
            UUID id = member.incarnation();
            if (!id.equals(self)) {
                Progress progress = progressByMember.computeIfAbsent(id, unknown -> new Progress());
                if (health.isUp(id, now)) {
                    progress.before = progress.last;
                    progress.last = consensus.commitIndex();
                }
                long held = isLeader ? matches.getOrDefault(id, 0L) : progress.before;
                from = Math.min(from, held);
            }
        }
        progressByMember.keySet().removeIf(id -> configuration.member(id) == null);
        return from;
    }
}
