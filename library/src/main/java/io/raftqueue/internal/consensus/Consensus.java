package io.raftqueue.internal.consensus;

import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Raft, as in the paper and Ongaro's thesis, without threads, clock, I/O or randomness of its own. One thread calls it
 * with events and the time; its effects go to {@link RaftStorage}, {@link RaftOutbox} and {@link ConsensusListener}.
 *
 * <p>That thread begins each batch with {@link #advanceClock} or {@link #resumeAfterStall}, and hands in every input that waits ({@link #receive}, {@link #propose}, {@link #durableAdvanced},
 * {@link #tick} at least every 20 ms, …), then calls {@link #flush} once. Flush appends proposals, and sends entries
 * and answers, so that a batch of inputs costs one append and few messages. Then the thread applies entries up to
 * {@link #commitIndex}. Times are nanoseconds of any monotonic clock. Exceptions of the storage, and
 * {@link IllegalStateException} when an invariant is broken, mean that this server must stop; every other call may be
 * repeated.
 */
public final class Consensus {
    private Server server;

    public Consensus(
            ConsensusOptions options,
            UUID self,
            RaftStorage storage,
            RaftOutbox outbox,
            ConsensusListener listener,
            RandomGenerator random) {
        this(options, self, storage, outbox, listener, random, new RaftRules());
    }

    Consensus(
            ConsensusOptions options,
            UUID self,
            RaftStorage storage,
            RaftOutbox outbox,
            ConsensusListener listener,
            RandomGenerator random,
            RaftRules rules) {
        this.server = new Server(options, self, storage, outbox, listener, random, rules);
    }

    /**
     * Writes the first entry of a new cluster's log: its configuration. Give all first members the same one. The caller
     * makes it durable before {@link #start}.
     */
    public static void bootstrap(RaftStorage storage, Configuration first, long time) {
        // A bootstrap that crashed may have left a term without a vote, and an empty log.
        boolean unused = storage.lastIndex() == 0 && storage.term() <= 1 && storage.votedFor() == null;
        if (!unused) {
            throw new IllegalStateException("a cluster begins on an empty log; this one has term " + storage.term()
                    + " and entries up to " + storage.lastIndex());
        }
        storage.saveTermAndVote(1, null);
        storage.append(List.of(new Entry(1, 1, true, time, InternalEntryCodec.encode(first))));
    }

    /**
     * Writes the first configuration of a new cluster behind the log of another one, whose members have no part in it. The
     * caller makes it durable before {@link #start}.
     */
    public static void goOnAlone(RaftStorage storage, Configuration only, long time) {
        long next = storage.lastIndex() + 1;
        storage.append(List.of(new Entry(next, storage.term(), true, time, InternalEntryCodec.encode(only))));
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

    /** Notes the cluster's time that a leader told this server before its start. */
    public void timeHeard(long term, long time) {
        server.time.heard(term, time);
    }

    /** Starts again, after {@link #bootstrap} wrote to a storage that was empty. Open reads are forgotten. */
    public void restart(long now) {
        server = server.anew();
        start(null, now);
    }

    /** Advances the cluster time, if this server leads. No other method does, whatever time it is given. */
    public void advanceClock(long now) {
        server.now = now;
        if (server.leadership != null) {
            server.leadership.advanceClock();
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

    /** Checks all timeouts. */
    public void tick(long now) {
        server.now = now;
        server.tick();
    }

    /** Handles a message. It is dropped if it is for another incarnation or from another cluster. */
    public void receive(Envelope envelope, long now) {
        server.now = now;
        server.inbox.receive(envelope);
    }

    /** {@link RaftStorage#durableIndex()} has increased. */
    public void durableAdvanced(long now) {
        server.now = now;
        server.followerLog.durableAdvanced();
    }

    /** Whether this server leads, and an fsync of its log would commit more entries. */
    public boolean awaitsOwnCopy() {
        return server.leadership != null && server.leadership.awaitsOwnCopy();
    }

    /**
     * Proposes an entry. The next {@link #flush} appends it, unless this server stops leading before.
     *
     * @return its index; 0 if this server does not lead, hands over leadership, or has no disk space to resume after a
     *     stall: then nothing is appended
     */
    public long propose(byte[] payload, long now) {
        server.now = now;
        Leadership leadership = server.leadership;
        return leadership == null || !leadership.acceptsProposals() ? 0 : leadership.proposals.add(false, payload);
    }

    /** Whether something was proposed since the last {@link #flush}. */
    public boolean awaitsFlush() {
        return server.leadership != null && server.leadership.proposals.awaitFlush();
    }

    /** Call it after a batch of inputs: appends proposed entries and sends all messages that are due. */
    public void flush(long now) {
        flush(now, Long.MAX_VALUE);
    }

    /**
     * As {@link #flush(long)}, but with fewer messages while a leader is busy.
     *
     * @param awaited the last proposal for which somebody waits on a follower. That later ones are committed goes with the next
     *     entries, the next heartbeat, or {@link #sendCommit}
     */
    public void flush(long now, long awaited) {
        server.now = now;
        if (server.leadership != null) {
            server.leadership.flush(awaited);
        }
        server.followerLog.flush();
        server.reads.flush();
    }

    /** Tells each follower how far the log is committed, unless it knows. Does nothing unless this server leads. */
    public void sendCommit(long now) {
        server.now = now;
        if (server.leadership != null) {
            server.leadership.sendCommit();
        }
    }

    /**
     * Appends a new configuration, which is in force at once. Leader only.
     *
     * @param force skips the checks of which members are up (NOT_CAUGHT_UP, WOULD_LOSE_MAJORITY), but not the rules of
     *     Raft
     * @return index of its entry; the listener is told when it is committed
     * @throws ConfigurationRefusedException with the reason, when it is refused; nothing changed
     */
    public long changeConfiguration(Configuration next, boolean force, long now) {
        server.now = now;
        ConfigurationChange.check(server, next, force);
        return Objects.requireNonNull(server.leadership).appendConfiguration(next);
    }

    /**
     * Asks for a read index, on any server. {@link ConsensusListener#readReady} is called later, with an index that
     * covers everything acknowledged before this call. The request survives changes of leader, and waits without a
     * limit: see {@link #cancelRead}.
     */
    public void readIndex(long readId, long now) {
        server.now = now;
        server.reads.add(readId);
    }

    public void cancelRead(long readId) {
        server.reads.cancel(readId);
    }

    /**
     * Transfers leadership; does nothing unless this server leads. It refuses proposals, brings the target up to date
     * and lets it start an election. It gives up after an election timeout.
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
     * The connection to a server broke. If that is the leader, this server soon tries an election. A leader steps down
     * soon if too few servers come back.
     */
    public void peerUnreachable(UUID peer, long now) {
        server.now = now;
        FollowerProgress follower = server.leadership == null ? null : server.leadership.follower(peer);
        if (follower != null) {
            follower.lost(now);
        } else if (server.role == RaftRole.FOLLOWER && peer.equals(server.leader)) {
            server.election.leaderUnreachable();
        }
    }

    /**
     * A leader offered a snapshot. Call it once for each transfer, or for each chunk.
     *
     * @return whether to accept it: the sender leads the current term, and the snapshot is ahead of the commit index
     */
    public boolean snapshotOffered(UUID leader, long term, long index, long now) {
        server.now = now;
        return server.inbox.snapshotOffered(leader, term, index);
    }

    /**
     * The storage and the state now have this snapshot. Call it only for a snapshot that {@link #snapshotOffered}
     * accepted, or for one of the own state (index at most {@link #commitIndex}).
     */
    public void snapshotInstalled(SnapshotPoint snapshot, long now) {
        server.now = now;
        server.snapshotInstalled(snapshot);
    }

    /** The follower has installed a snapshot with this index. */
    public void snapshotSent(UUID follower, long index, long now) {
        server.now = now;
        FollowerProgress f = server.leadership == null ? null : server.leadership.follower(follower);
        if (f != null && server.leadership != null) {
            server.leadership.replication.snapshotSent(f, index);
        }
    }

    /** The transfer failed. The listener is asked for a new one after a heartbeat interval. */
    public void snapshotFailed(UUID follower, long now) {
        server.now = now;
        FollowerProgress f = server.leadership == null ? null : server.leadership.follower(follower);
        if (f != null && server.leadership != null) {
            server.leadership.replication.snapshotFailed(f);
        }
    }

    /**
     * The data that a snapshot at this index must contain. The index lies between that of the newest snapshot and
     * {@link #commitIndex}.
     */
    public SnapshotPoint snapshotPoint(long index) {
        return server.snapshotPoint(index);
    }

    public RaftRole role() {
        return server.role;
    }

    public long term() {
        return server.term();
    }

    /** The largest commit index that the leader sent. On a follower that lags it is ahead of {@link #commitIndex}. */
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

    /** Whether this server leads and the no-op of its term is committed. */
    public boolean serving() {
        return server.leadership != null && server.leadership.serving();
    }

    /** Bytes of payload that this leader appended and that are not yet committed. The caller limits them. */
    public long uncommittedBytes() {
        return server.leadership == null ? 0 : server.leadership.proposals.uncommittedBytes();
    }

    /** Whether this follower has no room for the leader's entries. Its log does not advance until there is room. */
    public boolean full() {
        return server.leadership == null && server.followerLog.isFull();
    }

    /** Cluster time in milliseconds, as of the last {@link #advanceClock}. Followers have the last time that they received. */
    public long clusterTime() {
        return server.time.last();
    }

    /** Milliseconds since the last message of this term's leader; 0 on the leader itself; -1 without a leader. */
    public long leaderSilentMillis(long now) {
        if (server.leader == null) {
            return -1;
        }
        return server.leadership != null ? 0 : Math.max(0, (now - server.leaderHeardAt) / 1_000_000);
    }

    /** The followers, if this server leads; otherwise empty. */
    public List<FollowerStatus> followers(long now) {
        return server.leadership == null ? List.of() : server.leadership.status(now);
    }
}
