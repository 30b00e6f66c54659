package io.raftqueue.internal.consensus;

import io.raftqueue.internal.consensus.RaftMessage.PreVoteRequest;
import io.raftqueue.internal.consensus.RaftMessage.PreVoteResponse;
import io.raftqueue.internal.consensus.RaftMessage.VoteRequest;
import io.raftqueue.internal.consensus.RaftMessage.VoteResponse;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.UUID;

/**
 * Leader election (paper, 5.2 and 5.4.1) with pre-vote (thesis 9.6). Servers do not vote against a live leader (thesis
 * 4.2.3, 6.2). The voters are those of the newest configuration in the candidate's own log, by incarnation. A server
 * also votes if its own log does not say yet that it is a voter, because the candidate's log may be newer (thesis
 * 4.2.1).
 */
final class Election {
    private static final int MOST_DOUBLINGS = 3;

    private final Server server;
    private final Set<UUID> granted = new LinkedHashSet<>();
    private long deadline;
    private boolean yielded;
    /** How often this server was a candidate since it last led, or heard a leader; at most {@link #MOST_DOUBLINGS}. */
    private int campaigns;

    Election(Server server) {
        this.server = server;
    }

    /**
     * At the start no leader is known, so this tries an election soon; pre-votes disturb nobody. A single voter does
     * not wait.
     */
    void start() {
        Configuration c = server.configuration();
        long beat = server.options.heartbeatInterval().toNanos();
        boolean alone = server.selfVotes() && c != null && c.voters().size() == 1;
        deadline = alone ? server.now : server.randomDeadline(beat, 3 * beat);
    }

    void restartTimer() {
        deadline = server.randomDeadline(
                server.options.electionTimeoutMin().toNanos(),
                server.options.electionTimeoutMax().toNanos());
    }

    void leaderHeard() {
        campaigns = 0;
        yielded = false;
        restartTimer();
    }

    /** The connection to the leader broke, so it is probably dead: tries an election soon. */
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

    /** Without room for a no-op, a server could win the election, but not lead. */
    private boolean couldLead() {
        return server.storage.roomFor(InternalEntryCodec.noOp().length);
    }

    private void preVote() {
        server.setLeader(null);
        server.become(RaftRole.PRE_CANDIDATE);
        yielded = false;
        long beat = server.options.heartbeatInterval().toNanos();
        deadline = server.randomDeadline(beat, 2 * beat);
        granted.clear();
        granted.add(server.self);
        if (won()) {
            campaign(false);
            return;
        }
        long last = server.storage.lastIndex();
        ask(new PreVoteRequest(server.term() + 1, last, server.storage.termAt(last)));
    }

    private void campaign(boolean transfer) {
        server.advanceTerm(Math.max(server.term() + 1, server.options.earliestTerm()), server.self);
        server.become(RaftRole.CANDIDATE);
        // After a split vote, the next try is soon. It begins with a pre-vote, so the term does not grow in vain.
        // Each try lasts twice as long as the one before, because the votes may have waited for slow disks.
        long beat = server.options.heartbeatInterval().toNanos() << campaigns;
        campaigns = Math.min(campaigns + 1, MOST_DOUBLINGS);
        deadline = server.randomDeadline(beat, 3 * beat);
        granted.clear();
        granted.add(server.self);
        if (won()) {
            lead();
            return;
        }
        long last = server.storage.lastIndex();
        ask(new VoteRequest(server.term(), last, server.storage.termAt(last), transfer));
    }

    private void lead() {
        campaigns = 0;
        server.lead();
    }

    private boolean won() {
        int votes = 0;
        for (UUID voter : granted) {
            votes += server.counts(voter) ? 1 : 0;
        }
        return votes >= server.majority();
    }

    private void ask(RaftMessage request) {
        Configuration c = server.configuration();
        if (c == null) {
            return;
        }
        for (Member m : c.members()) {
            if (!m.incarnation().equals(server.self) && server.counts(m.incarnation())) {
                server.send(m.incarnation(), request);
            }
        }
    }

    /** Whether the candidate's log is at least as up to date as this server's (paper, 5.4.1). */
    private boolean upToDate(long lastIndex, long lastTerm) {
        long ownIndex = server.storage.lastIndex();
        long ownTerm = server.storage.termAt(ownIndex);
        return !server.rules.votersCompareLogs()
                || lastTerm > ownTerm
                || (lastTerm == ownTerm && lastIndex >= ownIndex);
    }

    void onPreVoteRequest(UUID from, PreVoteRequest r) {
        boolean sticky = server.rules.sticksToLiveLeader() && server.hearsLeader();
        boolean grant = r.term() > server.term() && !sticky && upToDate(r.lastIndex(), r.lastTerm());
        if (grant && server.role == RaftRole.FOLLOWER && !yielded) {
            // The other candidate goes first, once: two elections at the same moment would split the vote.
            yielded = true;
            long beat = server.options.heartbeatInterval().toNanos();
            long later = server.randomDeadline(beat, 2 * beat);
            deadline = later - deadline > 0 ? later : deadline;
        }
        server.send(from, new PreVoteResponse(server.term(), r.term(), grant));
    }

    void onPreVoteResponse(UUID from, PreVoteResponse r) {
        if (r.term() > server.term()) {
            server.advanceTerm(r.term(), null);
        } else if (server.role == RaftRole.PRE_CANDIDATE && r.granted() && r.campaignTerm() == server.term() + 1) {
            granted.add(from);
            if (won()) {
                campaign(false);
            }
        }
    }

    void onVoteRequest(UUID from, VoteRequest r) {
        boolean transfer = r.transfer() && server.knows(from);
        if (r.term() > server.term() && !transfer && server.rules.sticksToLiveLeader() && server.hearsLeader()) {
            return; // a server that was cut off or removed must not depose a live leader
        }
        boolean free = r.term() > server.term()
                || (r.term() == server.term()
                        && (!server.rules.votesOnce()
                                || server.storage.votedFor() == null
                                || from.equals(server.storage.votedFor())));
        boolean grant = free && upToDate(r.lastIndex(), r.lastTerm());
        if (r.term() > server.term()) {
            server.advanceTerm(r.term(), grant ? from : null);
        } else if (grant && server.storage.votedFor() == null) {
            server.storage.saveTermAndVote(r.term(), from);
        }
        if (grant) {
            restartTimer();
        }
        server.send(from, new VoteResponse(server.term(), grant));
    }

    void onVoteResponse(UUID from, VoteResponse r) {
        if (r.term() > server.term()) {
            server.advanceTerm(r.term(), null);
        } else if (server.role == RaftRole.CANDIDATE
                && r.granted()
                && (r.term() == server.term() || !server.rules.dropsVotesOfOtherTerms())) {
            granted.add(from);
            if (won()) {
                lead();
            }
        }
    }

    /**
     * The leader asks this server to take over (thesis 3.10). There is no pre-vote, and voters ignore that they have a
     * leader.
     */
    void onTimeoutNow(UUID from) {
        if (server.role == RaftRole.FOLLOWER && from.equals(server.leader) && couldLead()) {
            campaign(true);
        }
    }
}
