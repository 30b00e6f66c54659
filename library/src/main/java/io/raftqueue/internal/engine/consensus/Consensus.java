package io.raftqueue.internal.engine.consensus;

import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The Raft state machine, following the paper and Ongaro's thesis, with no threads, clock, I/O or randomness of its
 * own. A single thread drives it with events and the current time; its effects go to {@link RaftStorage},
 * {@link RaftOutbox} and {@link ConsensusListener}.
 *
 * <p>That thread starts each batch with {@link #advanceClock} or {@link #resumeAfterStall}, passes in all pending
 * inputs ({@link #receive}, {@link #propose}, {@link #durableAdvanced}, {@link #tick} at least every 20 ms or after {@link #sleepNanos}, …), and
 * then calls {@link #flush} once. The flush appends proposals and sends entries and responses, so a batch of inputs
 * costs one append and few messages. The thread then applies entries up to {@link #commitIndex}. Times are nanoseconds
 * from any monotonic clock. Storage exceptions, and an {@link IllegalStateException} for a violated invariant, are
 * fatal to this server; any other call may be retried.
 */
public final class Consensus {
    private Server server;

    public Consensus(
            ConsensusOptions options,
            UUID self,
            RaftStorage storage,
            RaftOutbox outbox,
            ConsensusListener listener,
            RandomGenerator random,
            RaftEngine.Factory engine) {
        this.server = new Server(options, self, storage, outbox, listener, random, engine);
    }

    /**
     * Writes the initial configuration as the first entry of a new cluster's log. All initial members must use the same
     * one. The caller makes it durable before {@link #start}.
     */
    public static void bootstrap(RaftStorage storage, Configuration first, long time) {
        // A bootstrap that crashed may have left a term without a vote, and an empty log.
        boolean unused = storage.lastIndex() == 0 && storage.term() <= 1 && storage.votedFor() == null;
        if (!unused) {
            throw new IllegalStateException("a cluster can only be bootstrapped on an empty log; this one has term "
                    + storage.term() + " and entries up to " + storage.lastIndex());
        }
        storage.saveTermAndVote(1, null);
        storage.append(List.of(new Entry(1, 1, true, time, InternalEntryCodec.encode(first))));
    }

    /**
     * Appends the initial configuration of a new cluster to the log of an old one, whose members are excluded. The
     * caller makes it durable before {@link #start}.
     */
    public static void forceNewCluster(RaftStorage storage, Configuration initial, long time) {
        long next = storage.lastIndex() + 1;
        storage.append(List.of(new Entry(next, storage.term(), true, time, InternalEntryCodec.encode(initial))));
    }

    /**
     * Starts this server. Call it once, before all other methods.
     *
     * @param snapshot the newest published snapshot, or null
     */
    public void start(@Nullable SnapshotPoint snapshot, long now) {
        server.now = now;
        server.start(snapshot);
    }

    /** Records the cluster time that this server received from a leader before it restarted. */
    public void restoreLeaderTime(long term, long time) {
        server.time.onLeaderTime(term, time);
    }

    /** Restarts after {@link #bootstrap} has written to previously empty storage. Pending reads are dropped. */
    public void restart(long now) {
        server = server.recreate();
        start(null, now);
    }

    /** Advances cluster time if this server is the leader. No event advances it, whatever time it is passed. */
    public void advanceClock(long now) {
        server.now = now;
        if (server.leadership != null) {
            server.leadership.advanceClock();
        }
    }

    /** Moves cluster time forward to this time if this server is the leader, for the tests of applications. */
    public void skipClockTo(long time) {
        if (server.leadership != null) {
            server.time.skipTo(time, server.now);
        }
    }

    /**
     * Replaces {@link #advanceClock} when this server has not run for longer than the quorum timeout. The cluster time
     * skips the gap. A leader steps down, unless it is the only voter.
     */
    public void resumeAfterStall(long now) {
        server.now = now;
        if (server.leadership != null) {
            server.leadership.resumeAfterStall();
        }
    }

    /** Whether this server is the sole voter, and has no disk space yet for the no-op that must follow a stall. */
    public boolean isNoOpDue() {
        return server.leadership != null && server.leadership.isNoOpDue();
    }

    /** Checks all timeouts. */
    public void tick(long now) {
        server.now = now;
        server.tick();
    }

    /**
     * Returns how long this server needs neither {@link #tick} nor {@link #flush}, if no input arrives: until the next
     * heartbeat is to be sent, or is overdue. Returns 0 while any other timeout is running.
     */
    public long sleepNanos(long now) {
        server.now = now;
        long heartbeatNanos = server.options.heartbeatInterval().toNanos();
        long overdueNanos = heartbeatNanos + heartbeatNanos / 4; // less than any election timeout
        if (server.leadership != null) {
            return server.leadership.sleepNanos(overdueNanos);
        }
        return server.leader == null || isDiskFull() ? 0 : Math.max(0, server.lastLeaderContactAt + overdueNanos - now);
    }

    /** Handles a message. Drops it if it is addressed to another incarnation or comes from another cluster. */
    public void receive(Envelope envelope, long now) {
        server.now = now;
        server.inbox.receive(envelope);
    }

    /** Called when {@link RaftStorage#durableIndex()} may have increased. */
    public void durableAdvanced(long now) {
        server.now = now;
        server.followerLog.durableAdvanced();
    }

    /** Whether this server is the leader and an fsync of its log would commit more entries. */
    public boolean commitAwaitsLocalSync() {
        return server.leadership != null && server.leadership.commitAwaitsLocalSync();
    }

    /**
     * Proposes an entry. The next {@link #flush} appends it, unless this server steps down first.
     *
     * @return its index, or 0 if the proposal is dropped because this server is not the leader, is transferring
     *     leadership, or lacks the disk space to resume after a stall
     */
    public long propose(byte[] payload, long now) {
        server.now = now;
        Leadership leadership = server.leadership;
        return leadership == null || !leadership.acceptsProposals() ? 0 : leadership.proposals.add(false, payload);
    }

    /** Returns the payload bytes that the next {@link #flush} will append together. */
    public long unflushedBytes() {
        return server.leadership == null ? 0 : server.leadership.proposals.bufferBytes();
    }

    /** Whether something was proposed since the last {@link #flush}. */
    public boolean awaitsFlush() {
        return server.leadership != null && server.leadership.proposals.awaitFlush();
    }

    /**
     * Appends the proposed entries and sends all messages that are due. Call it after each batch of inputs.
     *
     * @param awaited the last proposal that a caller on a follower is waiting for. The commit of later entries is
     *     piggybacked on the next append or heartbeat, or sent by {@link #sendCommit}, which saves a busy leader
     *     messages. With {@code Long.MAX_VALUE}, each commit is sent at once
     */
    public void flush(long now, long awaited) {
        server.now = now;
        if (server.leadership != null) {
            server.leadership.flush(awaited);
        }
        server.followerLog.flush();
        server.reads.flush();
    }

    /**
     * Sends the commit index to each follower that does not have it yet. Does nothing unless this server is the leader.
     */
    public void sendCommit(long now) {
        server.now = now;
        if (server.leadership != null) {
            server.leadership.sendCommit();
        }
    }

    /**
     * Appends a new configuration, which takes effect immediately. Leader only.
     *
     * @param force skips the liveness checks (NOT_CAUGHT_UP, WOULD_LOSE_MAJORITY), but not Raft's safety rules
     * @return the index of its entry; the listener is notified when it is committed
     * @throws ConfigurationRejectedException if the change is rejected; nothing has changed
     */
    public long changeConfiguration(Configuration next, boolean force, long now) {
        server.now = now;
        ConfigurationChange.check(server, next, force);
        return Objects.requireNonNull(server.leadership).appendConfiguration(next);
    }

    /**
     * Requests a read index, on any server. {@link ConsensusListener#readReady} is called later with an index that
     * covers everything acknowledged before this call. The request survives leader changes and has no timeout: see
     * {@link #cancelRead}.
     */
    public void readIndex(long readId, long now) {
        server.now = now;
        server.reads.add(readId);
    }

    public void cancelRead(long readId) {
        server.reads.cancel(readId);
    }

    /**
     * Transfers leadership; does nothing unless this server is the leader. The leader rejects proposals, brings the
     * target up to date and tells it to start an election. The transfer is aborted after an election timeout.
     *
     * @param to the target; null for the voter with the longest log
     */
    public void transferLeadership(@Nullable UUID to, long now) {
        server.now = now;
        if (server.leadership != null) {
            server.leadership.transferTo(to);
        }
    }

    /**
     * Reports that a leader is alive although it does not replicate to this server, which it has removed. A campaign would be
     * futile, so the next one waits for an election timeout.
     */
    public void postponeElection(long now) {
        server.now = now;
        server.election.restartTimer();
    }

    /** Makes a learner forget a leader that it has not heard from for an election timeout, as a voter does when it campaigns. */
    public void forgetSilentLeader(long now) {
        server.now = now;
        if (server.role == RaftRole.LEARNER
                && now - server.lastLeaderContactAt
                        > server.options.electionTimeoutMax().toNanos()) {
            server.setLeader(null);
        }
    }

    /**
     * Reports that the connection to a peer was lost. If the peer is the leader, this server campaigns soon. A leader
     * steps down soon unless enough peers reconnect.
     */
    public void peerUnreachable(UUID peer, long now) {
        server.now = now;
        FollowerProgress follower = server.leadership == null ? null : server.leadership.follower(peer);
        if (follower != null) {
            follower.markDisconnected(now);
        } else if (server.role == RaftRole.FOLLOWER && peer.equals(server.leader)) {
            server.election.leaderUnreachable();
        }
    }

    /**
     * Handles a leader's offer of a snapshot. Call it once per transfer or once per chunk.
     *
     * @return whether to accept it: the sender is the leader of the current term, and the snapshot is ahead of the
     *     commit index
     */
    public boolean snapshotOffered(UUID leader, long term, long index, long now) {
        server.now = now;
        return server.inbox.snapshotOffered(leader, term, index);
    }

    /**
     * Reports that the storage and the state machine now have this snapshot. Call it only for a snapshot that
     * {@link #snapshotOffered} accepted, or for a local one (index at most {@link #commitIndex}).
     */
    public void snapshotInstalled(SnapshotPoint snapshot, long now) {
        server.now = now;
        server.snapshotInstalled(snapshot);
    }

    /**
     * Lets a follower commit the entries up to {@code index}, which it had applied before it restarted. It normally waits until an
     * append shows that they match the leader's, but a leader whose log begins after them cannot send such an append.
     *
     * <p>Does nothing until the leader's commit index has reached {@code index}. A leader that was restored from an older copy may
     * have other entries there, and must not commit them on this follower's acknowledgment.
     */
    public void recommit(long index, long now) {
        server.now = now;
        if (server.role != RaftRole.LEADER && index > server.commitIndex && index <= knownCommitIndex()) {
            server.followerLog.onKnownCommitted(Math.min(index, server.storage.durableIndex()));
        }
    }

    /** Reports that the follower has installed a snapshot with this index. */
    public void snapshotSent(UUID follower, long index, long now) {
        server.now = now;
        FollowerProgress f = server.leadership == null ? null : server.leadership.follower(follower);
        if (f != null && server.leadership != null) {
            server.leadership.replication.snapshotSent(f, index);
        }
    }

    /** Reports a failed snapshot transfer. The listener is asked to retry after a heartbeat interval. */
    public void snapshotFailed(UUID follower, long now) {
        server.now = now;
        FollowerProgress f = server.leadership == null ? null : server.leadership.follower(follower);
        if (f != null && server.leadership != null) {
            server.leadership.replication.snapshotFailed(f);
        }
    }

    /**
     * Returns the metadata for a snapshot at this index, which must lie between the newest snapshot and
     * {@link #commitIndex}.
     */
    public SnapshotPoint snapshotPoint(long index) {
        return server.snapshotPoint(index);
    }

    /** Passes a committed entry through the engine to the state machine, which may call this object. */
    public void apply(Entry entry, Consumer<Entry> stateMachine) {
        server.engine.apply(entry, stateMachine);
    }

    public RaftRole role() {
        return server.role;
    }

    public long term() {
        return server.term();
    }

    /**
     * Returns the highest commit index received from the leader. On a lagging follower it is ahead of
     * {@link #commitIndex}.
     */
    public long knownCommitIndex() {
        return Math.max(server.commitIndex, server.followerLog.leaderCommit());
    }

    /** The incarnation of this term's leader, or null if it is not known. */
    public @Nullable UUID leader() {
        return server.leader;
    }

    /** The last entry that may be applied. */
    public long commitIndex() {
        return server.commitIndex;
    }

    /** The newest configuration in the log; null when there is none. */
    public @Nullable Configuration configuration() {
        return server.configurations.newest();
    }

    /** The member with this incarnation in {@link #configuration()}, or null. */
    public @Nullable Member member(UUID incarnation) {
        Configuration newest = configuration();
        return newest == null ? null : newest.member(incarnation);
    }

    /** Index of {@link #configuration()}. */
    public long configurationIndex() {
        return server.configurations.newestIndex();
    }

    public boolean configurationCommitted() {
        return server.configurations.newestIndex() <= server.commitIndex;
    }

    /** Returns the other members that {@link #configuration()} removes, until it is committed. */
    public List<Member> leavingMembers() {
        return server.leavingMembers();
    }

    /** Whether this server is the leader and the no-op of its term is committed. */
    public boolean serving() {
        return server.leadership != null && server.leadership.serving();
    }

    /**
     * Returns the payload bytes that this leader has appended but not yet committed. The caller uses this for
     * backpressure.
     */
    public long uncommittedBytes() {
        return server.leadership == null ? 0 : server.leadership.proposals.uncommittedBytes();
    }

    /**
     * Whether this follower has no disk space for the leader's entries. Its log does not advance until space is freed.
     */
    public boolean isDiskFull() {
        return server.leadership == null && server.followerLog.isDiskFull();
    }

    /**
     * Returns the cluster time in milliseconds, as of the last {@link #advanceClock}. A follower returns the last time
     * it received.
     */
    public long clusterTime() {
        return server.time.last();
    }

    /**
     * Returns the milliseconds since the last message from this term's leader; 0 on the leader, -1 without a leader.
     */
    public long millisSinceLeaderContact(long now) {
        if (server.leader == null) {
            return -1;
        }
        return server.leadership != null ? 0 : Math.max(0, (now - server.lastLeaderContactAt) / 1_000_000);
    }

    /** Returns the status of each follower; empty unless this server is the leader. */
    public List<FollowerStatus> followers(long now) {
        return server.leadership == null ? List.of() : server.leadership.status(now);
    }

    /**
     * Returns how long ago a member, or the leader itself, last showed that it stores entries: it had a further durable one, or
     * all of them. One with a full or hanging disk may respond without doing so. Counts from the election at the earliest. Leader only.
     */
    public long nanosSinceStored(UUID member, long now) {
        return Objects.requireNonNull(server.leadership).nanosSinceStored(member, now);
    }

    /** Whether a member has shown this leader at all that it stores entries. True for the leader itself. Leader only. */
    public boolean hasStoredInTerm(UUID member) {
        return Objects.requireNonNull(server.leadership).hasStoredInTerm(member);
    }

    public ConsensusOptions options() {
        return server.options;
    }
}
