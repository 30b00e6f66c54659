package io.raftqueue.internal.engine.consensus;

import java.util.List;

/** The messages between servers. Any of them may safely be lost, duplicated, delayed or reordered. */
public sealed interface RaftMessage {
    /** Returns the sender's term; for a {@link PreVoteRequest}, the term in which it would campaign. */
    long term();

    /** Asks whether the receiver would vote for the sender. Does not raise the term (thesis 9.6). */
    record PreVoteRequest(long term, long lastIndex, long lastTerm) implements RaftMessage {}

    /**
     * The response to a {@link PreVoteRequest}. It is not persisted and does not bind the voter.
     *
     * @param campaignTerm the term of the request; {@code term} is the voter's term
     */
    record PreVoteResponse(long term, long campaignTerm, boolean granted) implements RaftMessage {}

    /**
     * RequestVote (paper, 5.2).
     *
     * @param transfer whether this election is a leadership transfer, in which case servers vote despite a live leader
     */
    record VoteRequest(long term, long lastIndex, long lastTerm, boolean transfer) implements RaftMessage {}

    /** A vote on the direct transport: the voter has compared the logs. */
    record VoteResponse(long term, boolean granted) implements RaftMessage {}

    /** A vote on a JGroups stack: it names the voter's last entry, and the candidate compares the logs. */
    record VoteWithLog(long term, long lastIndex, long lastTerm) implements RaftMessage {}

    /**
     * AppendEntries (paper, 5.3): replicates entries, or probes whether the logs match.
     *
     * @param entries consecutive, starting at prevIndex+1; empty in a probe
     */
    record AppendRequest(long term, long prevIndex, long prevTerm, long commitIndex, long time, List<Entry> entries)
            implements RaftMessage {
        public AppendRequest {
            entries = List.copyOf(entries);
        }
    }

    /**
     * The successful response to an {@link AppendRequest}.
     *
     * @param verified the index up to which the follower's log is known to match the leader's
     * @param durable the index up to which it is also on the follower's disk; only this counts towards commits
     */
    record AppendResponse(long term, long verified, long durable) implements RaftMessage {}

    /**
     * Rejects an {@link AppendRequest} because the logs differ at {@code prevIndex}.
     *
     * @param hintIndex the highest index at which they may match, judging by terms (paper, end of 5.3)
     * @param hintTerm the follower's term at {@code hintIndex}
     */
    record AppendRejected(long term, long prevIndex, long hintIndex, long hintTerm) implements RaftMessage {}

    /**
     * Asserts leadership and carries the commit index.
     *
     * @param round the heartbeat's number within the term; responses to it confirm leadership for reads (thesis 6.4)
     */
    record Heartbeat(long term, long round, long commitIndex, long time) implements RaftMessage {}

    record HeartbeatResponse(long term, long round, long verified, long durable) implements RaftMessage {}

    /** Asks the receiver to start an election at once, for a leadership transfer (thesis 3.10). */
    record TimeoutNow(long term) implements RaftMessage {}

    /** A follower's request for a read index. {@code readId} is unique, even across restarts. */
    record ReadRequest(long term, long readId) implements RaftMessage {}

    /** The read index: everything that was acknowledged before the request is at or below it. */
    record ReadResponse(long term, long readId, long index) implements RaftMessage {}
}
