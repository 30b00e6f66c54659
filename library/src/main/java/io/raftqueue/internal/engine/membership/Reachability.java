package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.FollowerStatus;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftRole;
import java.util.Comparator;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Determines which members are reachable. Receiving from one is not enough: if its port is blocked, it can send but not
 * receive. So a leader counts those that respond to it. Owned by the Raft thread.
 */
public final class Reachability {
    private static final long TIMEOUT_MILLIS = TimeUnit.SECONDS.toMillis(3);
    /** A successor must have responded within this time, which spans five heartbeats. */
    private static final long SUCCESSOR_MILLIS = TimeUnit.SECONDS.toMillis(1);

    private final Consensus consensus;
    private final PeerHealth health;
    private final Peers peers;
    private long followedAt;

    Reachability(Consensus consensus, PeerHealth health, Peers peers) {
        this.consensus = consensus;
        this.health = health;
        this.peers = peers;
    }

    void tick(long now) {
        if (consensus.role() != RaftRole.LEADER) {
            followedAt = now;
        }
    }

    /** Whether a member is reachable, as far as this node knows. */
    public boolean isReachable(Member member, long now) {
        return health.isUp(member.incarnation(), now)
                && peers.connectionProblem(member) == null
                && !hasTimedOut(member, now);
    }

    /** Whether a follower has stopped responding to this leader. A broken connection alone may only have been reset. */
    boolean hasTimedOut(Member member, long now) {
        return consensus.followers(now).stream()
                .anyMatch(f -> f.member().incarnation().equals(member.incarnation())
                        && silentMillis(f, now) >= TIMEOUT_MILLIS);
    }

    /** Whether any message of this member has arrived since this node started. */
    boolean hasHeardFrom(Member member, long now) {
        return health.silenceNanos(member.incarnation(), now) >= 0;
    }

    /** A new leader has no responses yet, so it counts from its election. */
    private long silentMillis(FollowerStatus follower, long now) {
        return follower.millisSinceContact() >= 0
                ? follower.millisSinceContact()
                : TimeUnit.NANOSECONDS.toMillis(now - followedAt);
    }

    boolean hasAnnouncedShutdown(UUID member) {
        return health.hasAnnouncedShutdown(member);
    }

    /** Transfers leadership to the eligible voter with the longest log, if one is up and this node is the leader. */
    public void transferLeadership(Predicate<UUID> eligible, long now) {
        consensus.followers(now).stream()
                .filter(f -> f.member().voter()
                        && f.millisSinceContact() >= 0
                        && f.millisSinceContact() < SUCCESSOR_MILLIS
                        && health.isUp(f.member().incarnation(), now)
                        && eligible.test(f.member().incarnation()))
                .max(Comparator.comparingLong(FollowerStatus::match))
                .ifPresent(f -> consensus.transferLeadership(f.member().incarnation(), now));
    }

    /** Transfers leadership to the named member, if it is a voter and this node is the leader. */
    public void transferLeadershipTo(String id, long now) {
        consensus.followers(now).stream()
                .filter(f -> f.member().voter() && f.member().id().equals(id))
                .forEach(f -> consensus.transferLeadership(f.member().incarnation(), now));
    }

    /** Why this node cannot send to an address; null when it can, or has not tried yet. */
    public @Nullable String connectionProblem(String raftAddress) {
        return peers.connectionProblem(raftAddress);
    }
}
