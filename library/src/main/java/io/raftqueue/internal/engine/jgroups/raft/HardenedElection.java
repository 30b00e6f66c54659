package io.raftqueue.internal.engine.jgroups.raft;

import io.raftqueue.internal.engine.consensus.Configuration;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.annotations.MBean;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.RaftHeader;
import org.jgroups.protocols.raft.election.BaseElection;
import org.jgroups.protocols.raft.election.VoteRequest;
import org.jgroups.stack.Protocol;
import org.jspecify.annotations.Nullable;

/**
 * The {@code ELECTION} protocol of jgroups-raft: each member votes once per term for a coordinator and reports its log,
 * and the coordinator determines the best one. Here any member coordinates a round when its election timer fires, on
 * the Raft thread, and a majority of responses ends the round. Public for JMX.
 */
@MBean(description = "jgroups-raft's leader election, hardened by RaftQueue")
public final class HardenedElection extends ELECTION {

    private final HardenedRaft hardened;

    HardenedElection(HardenedRaft raft) {
        this.id = ELECTION_ID;
        this.raft = raft;
        this.hardened = raft;
    }

    /** Starts the round of the current term, among this server and the voters in its log. */
    void startRound(Configuration configuration) {
        local_addr = raft.getAddress();
        Set<Address> participants = new LinkedHashSet<>();
        participants.add(local_addr); // the first of equal logs wins
        configuration.voters().forEach(voter -> participants.add(hardened.address(voter.incarnation())));
        view = View.create(local_addr, raft.currentTerm(), participants);
        getVotes().reset(participants);
        num_voting_rounds++;
        sendVoteRequest(raft.currentTerm());
    }

    /** The original counts the vote of a member that then leaves the channel's view, but ignores its log. */
    @Override
    protected void handleView(View ofChannel) {}

    @Override
    protected void handleMessage(Message message, RaftHeader header) {
        if (header instanceof VoteRequest) {
            super.handleMessage(message, header);
            voteAsLearner(message.getSrc(), header.currTerm());
        } else if (header.currTerm() == raft.currentTerm()) { // the original counts votes of any term
            super.handleMessage(message, header);
            count(message.getSrc());
        }
    }

    /**
     * Votes where the original abstains. The candidate's log may have a promotion that this server has not received,
     * and then no leader can be elected without it (thesis 4.1).
     */
    private void voteAsLearner(Address candidate, long term) {
        boolean free = term == raft.currentTerm() && (raft.votedFor() == null || candidate.equals(raft.votedFor()));
        if (free && !raft.members().contains(raft.raftId())) {
            raft.votedFor(candidate);
            long last = raft.lastAppended();
            sendVoteResponse(candidate, term, hardened.host().storage().termAt(last), last);
        }
    }

    /**
     * A coordinator elects only itself. A better log may have a newer configuration, in which these votes are no
     * majority, so its member has to win a round of its own.
     */
    private void count(Address voter) {
        if (!local_addr.equals(determineLeader())) {
            getVotes().remove(voter);
        }
        int votes = getVotes().numberOfValidResponses() - (hardened.isVoter() ? 0 : 1);
        if (votes >= raft.majority()) {
            raft.setLeaderAndTerm(local_addr, raft.currentTerm());
            hardened.host().onElected();
        }
    }

    @Override
    protected void sendVoteResponse(Address candidate, long term, long lastTerm, long lastIndex) {
        hardened.saveTermAndVote();
        super.sendVoteResponse(candidate, term, lastTerm, lastIndex);
    }

    @Override
    public String getName() {
        return "ELECTION";
    }

    @Override
    public void init() {}

    @Override
    public void stop() {}

    @Override
    public @Nullable Object down(Event event) {
        return down_prot.down(event);
    }

    @Override
    @SuppressWarnings("TypeParameterUnusedInFormals")
    public <T extends Protocol> T setAddress(Address ignored) {
        return super.setAddress(raft.getAddress());
    }

    @Override
    public boolean runVotingThread() {
        throw noVotingThread();
    }

    @Override
    public synchronized BaseElection startVotingThread() {
        throw noVotingThread();
    }

    private static UnsupportedOperationException noVotingThread() {
        return new UnsupportedOperationException("there is no voting thread: RaftNode.lead starts an election");
    }
}
