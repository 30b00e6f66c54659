package io.raftqueue.internal.engine.consensus;

import io.raftqueue.internal.engine.consensus.ConfigurationRejectedException.Reason;
import io.raftqueue.internal.engine.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.engine.consensus.RaftMessage.HeartbeatResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.TimeoutNow;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The leader's state for one term: followers, proposals, heartbeats, commit index advancement and stepping down. */
final class Leadership {
    /** All learners together get this many windows, so that many standbys cannot fill the leader's heap with frames. */
    private static final int LEARNER_WINDOWS = 4;

    final long term;
    final LeaderReads reads;
    final Replication replication;
    final Proposals proposals;
    private final Server server;
    private final Map<UUID, FollowerProgress> followers = new LinkedHashMap<>();
    private int learners;
    private long noOpIndex;
    private boolean noOpDue;
    private boolean servingReported;
    private long round;
    private long nextHeartbeatAt;
    private @Nullable UUID transferee;
    private long transferDeadline;
    private long timeoutNowSentAt;

    /** This server's durable index at {@link #storedAt}. */
    private long durable;

    /** Like {@link FollowerProgress#storedAt}, for this server. */
    private long storedAt;

    Leadership(Server server) {
        this.server = server;
        this.term = server.term();
        this.storedAt = server.now;
        this.reads = new LeaderReads(server, this);
        this.replication = new Replication(server, this);
        this.proposals = new Proposals(server, term);
    }

    /**
     * Starts by appending a no-op, because a leader can commit entries of earlier terms only together with one of its
     * own term (paper, section 8).
     */
    void start() {
        server.time.anchor(server.now);
        nextHeartbeatAt = server.now;
        servingReported = false;
        membersChanged();
        noOpIndex = proposals.add(true, noOp());
        proposals.flush();
    }

    private byte[] noOp() {
        Configuration members = server.configuration();
        long wallClock = members == null ? -1 : server.listener.wallClock(members);
        boolean restored = members != null && server.listener.wasRestoredFromBackup();
        if (wallClock < 0 && !restored) {
            return InternalEntryCodec.noOp();
        }
        long offset = Math.max(0, wallClock - server.time.last());
        long restoredAt = restored ? server.listener.restoreTime() : 0;
        return restoredAt > 0
                ? InternalEntryCodec.restoredAtNoOp(offset, restoredAt)
                : InternalEntryCodec.wallClockNoOp(offset, restored);
    }

    /**
     * Called when this server steps down. Unappended proposals are dropped, and pending reads go to the next leader.
     */
    void stop() {
        server.reads.requeue(reads.drainLocal());
    }

    boolean serving() {
        return server.commitIndex >= noOpIndex;
    }

    boolean acceptsProposals() {
        return !isTransferring() && !noOpDue;
    }

    boolean isNoOpDue() {
        return noOpDue;
    }

    private boolean isTransferring() {
        return transferee != null;
    }

    /**
     * Appends a configuration immediately, after all earlier proposals, so that it is in effect when the next change is
     * checked.
     */
    long appendConfiguration(Configuration next) {
        long index = proposals.add(true, InternalEntryCodec.encode(next));
        if (!proposals.flush()) {
            stepDownAndHandOver();
            throw new ConfigurationRejectedException(
                    Reason.DISK_FULL, "the leader's disk is too full for earlier proposals");
        }
        return index;
    }

    /** @param awaited see {@link Consensus#flush(long, long)} */
    void flush(long awaited) {
        if (!proposals.flush()) {
            stepDownAndHandOver(); // a server with a full disk cannot lead
            return;
        }
        commit();
        if (server.now - nextHeartbeatAt >= 0) {
            broadcastHeartbeat();
        }
        server.reads.handToLeadership(reads);
        reads.flush();
        // During a transfer the leader appends no further entry, and may be gone before its successor has a quorum.
        long urgent = isTransferring()
                ? Long.MAX_VALUE
                : Math.max(awaited, Math.max(noOpIndex, server.configurations.newestIndex()));
        for (Iterator<FollowerProgress> i = followers.values().iterator(); i.hasNext(); ) {
            FollowerProgress f = i.next();
            replication.send(f);
            sendCommit(f, urgent);
            if (f.removedBy > 0 && canForget(f)) {
                i.remove();
            }
        }
        transfer();
        if (!server.isVoter() && server.commitIndex >= server.configurations.newestIndex()) {
            stepDownAndHandOver(); // a removed leader continues until its removal is committed (thesis 4.2.2)
        }
    }

    /** Steps down. If another voter is fully caught up, tells it to campaign immediately. */
    private void stepDownAndHandOver() {
        FollowerProgress successor = mostAdvanced();
        if (successor != null && successor.match == server.storage.lastIndex()) {
            server.send(successor.member.incarnation(), new TimeoutNow(term));
        }
        server.stepDown();
    }

    void advanceClock() {
        server.time.advance(server.now);
        if (noOpDue) {
            restartOrStepDown();
        }
    }

    /**
     * Makes cluster time skip the stall; the next no-op adds the gap to the wall clock. That no-op must precede all new
     * proposals, or the stall would be deducted from their delays and TTLs.
     */
    void resumeAfterStall() {
        server.time.anchor(server.now);
        restartOrStepDown();
    }

    /**
     * Steps down, unless this is the sole voter, which needs only disk space for a new no-op, not an election. It keeps
     * serving reads while it waits for space.
     */
    private void restartOrStepDown() {
        if (!server.isVoter() || server.majority() > 1) {
            server.stepDown();
            return;
        }
        noOpDue = !server.storage.hasSpaceFor(InternalEntryCodec.noOp().length);
        if (!noOpDue) {
            start();
        }
    }

    void tick() {
        long stored = server.storage.durableIndex();
        if (stored > durable || stored >= server.storage.lastIndex()) {
            durable = stored;
            storedAt = server.now;
        }
        if (hasLostQuorum()) {
            server.stepDown();
        }
    }

    /**
     * See {@link Consensus#sleepNanos}. A minority that is down gets only heartbeats and probes, which need no other timer.
     *
     * @param overdueNanos the silence after which a follower has missed a heartbeat
     */
    long sleepNanos(long overdueNanos) {
        if (!acceptsProposals()
                || server.commitIndex < server.storage.lastIndex()
                || activeVoters(overdueNanos, server.configuration(), true) < server.majority()) {
            return 0;
        }
        for (FollowerProgress f : followers.values()) {
            if (!f.idle()) {
                return 0;
            }
        }
        return followers.isEmpty() ? Long.MAX_VALUE : Math.max(0, nextHeartbeatAt - server.now);
    }

    /** Whether too few voters have responded recently (CheckQuorum). */
    private boolean hasLostQuorum() {
        return activeVoters(server.options.quorumTimeout().toNanos(), server.configuration(), false)
                < server.majority();
    }

    /**
     * Returns the number of voters in {@code configuration}, including this server, that have been heard from within
     * the given time. A disconnected voter must reconnect within two heartbeat intervals.
     *
     * @param inThisTerm false to count the start of the term as contact with every voter
     */
    int activeVoters(long nanos, @Nullable Configuration configuration, boolean inThisTerm) {
        int active = 0;
        long reconnectGrace = 2 * server.options.heartbeatInterval().toNanos();
        if (configuration != null) {
            for (Member m : configuration.members()) {
                FollowerProgress f = followers.get(m.incarnation());
                boolean live = m.incarnation().equals(server.self)
                        || (f != null
                                && (f.hasResponded || !inThisTerm)
                                && server.now - f.lastContactAt <= nanos
                                && !f.isDisconnectedFor(server.now, reconnectGrace));
                active += m.voter() && live ? 1 : 0;
            }
        }
        return active;
    }

    /** Broadcasts a heartbeat and returns its round number. */
    long broadcastHeartbeat() {
        round++;
        nextHeartbeatAt = server.now + server.options.heartbeatInterval().toNanos();
        for (FollowerProgress f : followers.values()) {
            sendHeartbeat(f, round);
        }
        return round;
    }

    private void sendHeartbeat(FollowerProgress f, long number) {
        long time = server.time.last();
        server.send(f.member.incarnation(), new Heartbeat(term, number, server.commitIndex, time));
        f.commitSent = server.commitIndex;
    }

    /** Sends the commit index to every follower that does not have it yet. */
    void sendCommit() {
        followers.values().forEach(f -> sendCommit(f, Long.MAX_VALUE));
    }

    /**
     * Sends the commit index unless an append already carried it, because callers on the follower wait for their
     * entries to be applied. Round 0 needs no response.
     *
     * @param awaited the commit of entries beyond this index does not warrant a message
     */
    private void sendCommit(FollowerProgress f, long awaited) {
        if (f.commitSent < Math.min(server.commitIndex, awaited) && !isFrozenLearner(f)) {
            sendHeartbeat(f, 0);
        }
    }

    /**
     * Whether this is a learner that has not responded for an election timeout. It gets only the regular heartbeats, because
     * one for each commit would fill the send queue of its connection.
     */
    private boolean isFrozenLearner(FollowerProgress f) {
        return !f.member.voter()
                && server.now - f.lastContactAt
                        > server.options.electionTimeoutMin().toNanos();
    }

    /** Returns how many payload bytes may be in flight to this follower. */
    long windowBytes(FollowerProgress f) {
        long window = server.options.windowBytes();
        return f.member.voter() || learners <= LEARNER_WINDOWS
                ? window
                : Math.max(1, window * LEARNER_WINDOWS / learners);
    }

    boolean quorumAcked(long number) {
        int acks = server.isVoter() ? 1 : 0;
        for (FollowerProgress f : followers.values()) {
            acks += f.ackedRound >= number && server.countsTowardsQuorum(f.member.incarnation()) ? 1 : 0;
        }
        return acks >= server.majority();
    }

    private void commit() {
        server.engine.commitReplicated();
        proposals.committed(server.commitIndex);
        if (!servingReported && serving()) {
            servingReported = true;
            server.listener.serving(term);
        }
    }

    /**
     * Returns the highest index replicated on a quorum, given that this server has the log up to {@code localIndex}; 0
     * if too few voters are known.
     */
    long quorumIndex(long localIndex) {
        int majority = server.majority();
        long[] matchIndexes = new long[followers.size() + 1];
        int voters = 0;
        if (server.isVoter()) {
            matchIndexes[voters++] = localIndex;
        }
        for (FollowerProgress f : followers.values()) {
            if (server.countsTowardsQuorum(f.member.incarnation())) {
                matchIndexes[voters++] = f.match;
            }
        }
        if (voters < majority) {
            return 0;
        }
        Arrays.sort(matchIndexes, 0, voters);
        return matchIndexes[voters - majority];
    }

    /** Whether an fsync of this server's log would commit more entries. */
    boolean commitAwaitsLocalSync() {
        return server.storage.durableIndex() < server.storage.lastIndex()
                && quorumIndex(server.storage.lastIndex()) > server.commitIndex;
    }

    void onAppendResponse(UUID from, RaftMessage.AppendResponse r) {
        FollowerProgress f = followers.get(from);
        if (f != null) {
            f.recordContact(server.now);
            replication.onAck(f, r.verified(), r.durable(), true);
        }
    }

    void onHeartbeatResponse(UUID from, HeartbeatResponse r) {
        FollowerProgress f = followers.get(from);
        if (f != null) {
            f.ackedRound = Math.max(f.ackedRound, r.round());
            f.recordContact(server.now);
            replication.onAck(f, r.verified(), r.durable(), false);
        }
    }

    void onAppendRejected(UUID from, RaftMessage.AppendRejected r) {
        FollowerProgress f = followers.get(from);
        if (f != null) {
            f.recordContact(server.now);
            replication.onRejected(f, r);
        }
    }

    void membersChanged() {
        Configuration c = server.configurations.newest();
        if (c == null) {
            return;
        }
        learners = c.members().size() - c.voters().size();
        for (Member m : c.members()) {
            FollowerProgress f = followers.get(m.incarnation());
            if (f != null) {
                f.member = m;
                f.removedBy = 0;
            } else if (!m.incarnation().equals(server.self)) {
                followers.put(m.incarnation(), new FollowerProgress(m, server.storage.lastIndex() + 1, server.now));
            }
        }
        // A repair that the removal waits for may need their bodies, which they find only if they know the commit
        // index.
        for (Member m : server.leavingMembers()) {
            followers.putIfAbsent(m.incarnation(), new FollowerProgress(m, server.storage.lastIndex() + 1, server.now));
        }
        for (FollowerProgress f : followers.values()) {
            if (f.removedBy == 0 && c.member(f.member.incarnation()) == null) {
                f.removedBy = server.configurations.newestIndex();
            }
        }
    }

    /** Whether the removal of a server is committed, and it has learned that, is unresponsive or would need a snapshot. */
    private boolean canForget(FollowerProgress f) {
        boolean notified = f.match >= f.removedBy && f.commitSent >= f.removedBy;
        boolean unresponsive =
                server.now - f.lastContactAt > server.options.quorumTimeout().toNanos();
        boolean needsSnapshot = f.state == FollowerProgress.State.SNAPSHOT;
        return notified || ((unresponsive || needsSnapshot) && server.commitIndex >= f.removedBy);
    }

    /** See {@link Consensus#nanosSinceStored}. */
    long nanosSinceStored(UUID member, long now) {
        FollowerProgress f = followers.get(member);
        return now - (f == null ? storedAt : f.storedAt);
    }

    /** See {@link Consensus#hasStoredInTerm}. */
    boolean hasStoredInTerm(UUID member) {
        FollowerProgress f = followers.get(member);
        return f == null || f.hasStored;
    }

    @Nullable
    FollowerProgress follower(UUID incarnation) {
        return followers.get(incarnation);
    }

    void transferTo(@Nullable UUID to) {
        FollowerProgress target = to == null ? mostAdvanced() : followers.get(to);
        if (transferee == null && target != null && server.countsTowardsQuorum(target.member.incarnation())) {
            transferee = target.member.incarnation();
            transferDeadline = server.now + server.options.electionTimeoutMin().toNanos();
            timeoutNowSentAt = server.now - server.options.heartbeatInterval().toNanos();
        }
    }

    private @Nullable FollowerProgress mostAdvanced() {
        FollowerProgress best = null;
        for (FollowerProgress f : followers.values()) {
            if (server.countsTowardsQuorum(f.member.incarnation()) && (best == null || f.match > best.match)) {
                best = f;
            }
        }
        return best;
    }

    /** Transfers leadership as soon as the target has the whole log (thesis 3.10). */
    private void transfer() {
        UUID successor = transferee;
        FollowerProgress target = successor == null ? null : followers.get(successor);
        if (successor == null || target == null || server.now - transferDeadline >= 0) {
            transferee = null;
        } else if (target.match == server.storage.lastIndex()
                && server.now - timeoutNowSentAt
                        >= server.options.heartbeatInterval().toNanos()) {
            timeoutNowSentAt = server.now;
            server.send(successor, new TimeoutNow(term));
        }
    }

    List<FollowerStatus> status(long now) {
        List<FollowerStatus> statuses = new ArrayList<>();
        for (FollowerProgress f : followers.values()) {
            if (f.removedBy == 0) {
                long millisSinceContact = f.hasResponded ? (now - f.lastContactAt) / 1_000_000 : -1;
                long lag = server.storage.lastIndex() - f.match;
                statuses.add(new FollowerStatus(f.member, f.match, lag, millisSinceContact));
            }
        }
        return statuses;
    }
}
