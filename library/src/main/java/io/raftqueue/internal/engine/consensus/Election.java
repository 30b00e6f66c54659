package io.raftqueue.internal.engine.consensus;

import io.raftqueue.internal.engine.consensus.RaftMessage.PreVoteRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.PreVoteResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteRequest;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.UUID;

/**
 * Leader election (paper, 5.2 and 5.4.1) with pre-vote (thesis 9.6) and leader stickiness: servers do not vote while
 * they have a live leader (thesis 4.2.3, 6.2). The voters are those in the newest configuration of the candidate's own
 * log, identified by incarnation. A server also votes if its own log does not yet list it as a voter, because the
 * candidate's log may be newer (thesis 4.2.1).
 *
 * <p>This class decides when an election starts. The {@link RaftEngine} grants and counts its votes.
 */
final class Election {
    private static final int MAX_BACKOFF_DOUBLINGS = 3;

    private final Server server;
    private final Set<UUID> preVotes = new LinkedHashSet<>();
    private long deadline;
    private boolean yielded;
    /**
     * The number of campaigns since this server last led or heard from a leader, capped at
     * {@link #MAX_BACKOFF_DOUBLINGS}.
     */
    private int campaigns;

    Election(Server server) {
        this.server = server;
    }

    /**
     * Schedules an early election, because no leader is known at startup and pre-votes are not disruptive. A sole voter
     * does not wait.
     */
    void start() {
        Configuration c = server.configuration();
        long heartbeatNanos = server.options.heartbeatInterval().toNanos();
        boolean soleVoter = server.isVoter() && c != null && c.voters().size() == 1;
        deadline = soleVoter ? server.now : server.randomDeadline(heartbeatNanos, 3 * heartbeatNanos);
    }

    void restartTimer() {
        deadline = server.randomDeadline(
                server.options.electionTimeoutMin().toNanos(),
                server.options.electionTimeoutMax().toNanos());
    }

    void onLeaderContact() {
        campaigns = 0;
        yielded = false;
        restartTimer();
    }

    /** Schedules an early election, because a lost connection suggests that the leader is dead. */
    void leaderUnreachable() {
        server.setLeader(null);
        long soon = server.randomDeadline(0, server.options.brokenLinkDelay().toNanos());
        if (soon - deadline < 0) {
            deadline = soon;
        }
    }

    void tick() {
        boolean candidate = server.role != RaftRole.LEADER && server.role != RaftRole.LEARNER;
        if (candidate && server.now - deadline >= 0 && couldLead()) {
            preVote();
        }
    }

    /** Without disk space for a no-op, a server could win the election but could not lead. */
    private boolean couldLead() {
        return server.storage.hasSpaceFor(InternalEntryCodec.noOp().length);
    }

    private void preVote() {
        server.setLeader(null);
        server.become(RaftRole.PRE_CANDIDATE);
        yielded = false;
        long heartbeatNanos = server.options.heartbeatInterval().toNanos();
        deadline = server.randomDeadline(heartbeatNanos, 2 * heartbeatNanos);
        preVotes.clear();
        preVotes.add(server.self);
        if (isQuorum(preVotes)) {
            campaign(false);
            return;
        }
        long last = server.storage.lastIndex();
        broadcast(new PreVoteRequest(server.term() + 1, last, server.storage.termAt(last)));
    }

    private void campaign(boolean transfer) {
        server.advanceTerm(Math.max(server.term() + 1, server.options.earliestTerm()), server.self);
        server.become(RaftRole.CANDIDATE);
        // Retry soon after a split vote. The retry starts with a pre-vote, so the term does not grow needlessly. Each
        // attempt waits twice as long as the last, because slow disks may have delayed the votes.
        long heartbeatNanos = server.options.heartbeatInterval().toNanos() << campaigns;
        campaigns = Math.min(campaigns + 1, MAX_BACKOFF_DOUBLINGS);
        deadline = server.randomDeadline(heartbeatNanos, 3 * heartbeatNanos);
        server.engine.requestVotes(transfer);
    }

    void becomeLeader() {
        campaigns = 0;
        server.becomeLeader();
    }

    boolean isQuorum(Set<UUID> voters) {
        int votes = 0;
        for (UUID voter : voters) {
            votes += server.countsTowardsQuorum(voter) ? 1 : 0;
        }
        return votes >= server.majority();
    }

    void broadcast(RaftMessage request) {
        Configuration c = server.configuration();
        if (c == null) {
            return;
        }
        for (Member m : c.members()) {
            if (!m.incarnation().equals(server.self) && server.countsTowardsQuorum(m.incarnation())) {
                server.send(m.incarnation(), request);
            }
        }
    }

    /** Whether the candidate's log is at least as up to date as this server's (paper, 5.4.1). */
    boolean isUpToDate(long lastIndex, long lastTerm) {
        long localIndex = server.storage.lastIndex();
        long localTerm = server.storage.termAt(localIndex);
        return lastTerm > localTerm || (lastTerm == localTerm && lastIndex >= localIndex);
    }

    void onPreVoteRequest(UUID from, PreVoteRequest r) {
        boolean sticky = server.hasLiveLeader();
        boolean grant = r.term() > server.term() && !sticky && isUpToDate(r.lastIndex(), r.lastTerm());
        if (grant && server.role == RaftRole.FOLLOWER && !yielded) {
            // Yield to the other candidate, once: simultaneous elections would split the vote.
            yielded = true;
            long heartbeatNanos = server.options.heartbeatInterval().toNanos();
            long later = server.randomDeadline(heartbeatNanos, 2 * heartbeatNanos);
            deadline = later - deadline > 0 ? later : deadline;
        }
        server.send(from, new PreVoteResponse(server.term(), r.term(), grant));
    }

    void onPreVoteResponse(UUID from, PreVoteResponse r) {
        if (r.term() > server.term()) {
            server.advanceTerm(r.term(), null);
        } else if (server.role == RaftRole.PRE_CANDIDATE && r.granted() && r.campaignTerm() == server.term() + 1) {
            preVotes.add(from);
            if (isQuorum(preVotes)) {
                campaign(false);
            }
        }
    }

    void onVoteRequest(UUID from, VoteRequest r) {
        boolean transfer = r.transfer() && server.isKnownMember(from);
        if (r.term() > server.term() && !transfer && server.hasLiveLeader()) {
            return; // a partitioned or removed server must not disrupt a live leader
        }
        if (server.engine.onVoteRequest(from, r) && isUpToDate(r.lastIndex(), r.lastTerm())) {
            restartTimer();
        }
    }

    void onVoteResponse(UUID from, RaftMessage r) {
        if (r.term() > server.term()) {
            server.advanceTerm(r.term(), null);
        } else if (server.role == RaftRole.CANDIDATE) {
            server.engine.onVote(from, r);
        }
    }

    /**
     * Campaigns immediately for a leadership transfer (thesis 3.10). Skips the pre-vote, and voters ignore leader
     * stickiness.
     */
    void onTimeoutNow(UUID from) {
        if (server.role == RaftRole.FOLLOWER && from.equals(server.leader) && couldLead()) {
            campaign(true);
        }
    }
}
