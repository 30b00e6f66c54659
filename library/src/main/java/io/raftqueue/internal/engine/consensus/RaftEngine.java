package io.raftqueue.internal.engine.consensus;

import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRejected;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteRequest;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The core of Raft (paper, figure 2): granting and counting votes, appending and matching entries, and committing them.
 * The protocols of jgroups-raft implement it, in {@code internal.engine.jgroups.raft}.
 *
 * <p>The rest of this package adds what jgroups-raft lacks: election timers and pre-vote, heartbeats, flow
 * control, the read index, cluster time and membership changes. It also checks the cluster, addressee and bounds of a
 * message before the engine sees it. All calls are made by the thread that drives {@link Consensus}.
 */
public interface RaftEngine {

    /** The result of {@link #onAppend} if the logs do not match. */
    long REJECTED = -1;

    /** Creates the engine of one server, and again after {@link Consensus#restart}. */
    interface Factory {
        RaftEngine create(RaftHost host);
    }

    /** Called at the start, and after a leader's snapshot has replaced the log. */
    void onLogLoaded();

    /** Called when the leader or the configuration may have changed. */
    void onClusterChanged();

    /** Enters a newer term. The term and the vote are durable when this returns. */
    void enterTerm(long term, @Nullable UUID vote);

    /** Asks for the votes of the current term, and calls {@link RaftHost#onElected} once they suffice. */
    void requestVotes(boolean transfer);

    /** Handles a request of any term, and returns whether the candidate got this server's vote. */
    boolean onVoteRequest(UUID from, VoteRequest request);

    /** Handles a response of this or an earlier term, on a candidate. */
    void onVote(UUID from, RaftMessage response);

    /** Appends proposals to the leader's log. Returns false, and appends none, if the disk is full. */
    boolean append(List<Entry> proposals);

    /** Sends a follower the entries after {@code prevIndex}, or a probe if there are none. */
    void replicate(UUID to, long prevIndex, long prevTerm, List<Entry> entries);

    /**
     * Appends the entries of this term's leader, or sends it a rejection. The caller acknowledges them once they are
     * durable.
     *
     * @return {@link #REJECTED}, or the last index at which the logs match. That is before the end of the request if
     *     the disk is full
     */
    long onAppend(UUID from, AppendRequest request);

    /** Returns the highest index at which the log of a follower may match, on the leader. */
    long onRejected(UUID from, AppendRejected rejection);

    /** Commits the entries that are durable on a quorum, on the leader. */
    void commitReplicated();

    /** Commits entries that the leader has committed, and that are known to match its log. */
    void commitTo(long index);

    /** Passes a committed entry to the state machine. */
    void apply(Entry entry, Consumer<Entry> stateMachine);
}
