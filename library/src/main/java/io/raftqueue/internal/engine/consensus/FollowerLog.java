package io.raftqueue.internal.engine.consensus;

import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.engine.consensus.RaftMessage.HeartbeatResponse;
import java.util.List;
import java.util.UUID;

/**
 * The follower's side of log replication (paper, 5.3), also used by learners: passes requests to the engine, and
 * acknowledges and commits what it matched. {@link #flush} sends one response for all preceding requests.
 */
final class FollowerLog {
    private final Server server;
    /** The index up to which the log is known to match the leader's. */
    private long verified;
    /** The highest commit index received from this term's leader. It may exceed {@link #verified}. */
    private long leaderCommit;

    private long ackedDurable;
    /** The bytes of the entries that do not fit on disk; 0 while there is space. */
    private long blockedBytes;

    private boolean responseDue;
    private long roundToAck;

    FollowerLog(Server server) {
        this.server = server;
    }

    void resetForNewTerm() {
        verified = server.commitIndex;
        leaderCommit = server.commitIndex;
        ackedDurable = 0;
        responseDue = false;
        roundToAck = 0;
        blockedBytes = 0; // the new leader may not have these entries
    }

    void onHeartbeat(Heartbeat h) {
        server.time.onLeaderTime(h.term(), h.time());
        roundToAck = Math.max(roundToAck, h.round());
        onLeaderCommit(h.commitIndex());
    }

    void onAppend(UUID from, AppendRequest r) {
        server.time.onLeaderTime(r.term(), r.time());
        if (lacksDiskSpace(r)) {
            return;
        }
        long prev = r.prevIndex();
        checkAgainstCommitted(prev, r.prevTerm());
        for (Entry e : r.entries()) {
            checkAgainstCommitted(e.index(), e.term());
        }
        long matched = server.engine.onAppend(from, r);
        if (matched == RaftEngine.REJECTED) {
            onLeaderCommit(r.commitIndex());
            return;
        }
        server.time.onLeaderTime(
                r.term(), r.time()); // if these are this leader's first entries, its time is accepted only now
        if (matched < prev + r.entries().size()) {
            blockedBytes = Math.max(1, bytesOf(r.entries())); // the disk was full after all
            return;
        }
        verified = Math.max(verified, Math.max(matched, server.commitIndex));
        // Entries are acknowledged once they are durable. A probe, or entries that are already present, get an
        // immediate response.
        responseDue |= r.entries().isEmpty() || ackIndex() >= verified || ackIndex() > ackedDurable;
        onLeaderCommit(r.commitIndex());
    }

    /**
     * Throws if the leader's entry conflicts with a committed one. Every later leader has all committed entries (paper,
     * 5.4.3), unless data directories were restored from older copies. If the local entry has been compacted, only an
     * impossible term reveals the conflict.
     */
    private void checkAgainstCommitted(long index, long term) {
        if (index == 0 || index > server.commitIndex) {
            return;
        }
        long localTerm = server.storage.termAt(index);
        long latest = server.storage.termAt(server.commitIndex);
        if ((localTerm != -1 && localTerm != term) || term > latest) {
            throw new IllegalStateException("the leader's entry " + index + " is of term " + term
                    + ", but the one here is committed and of term " + (localTerm == -1 ? latest : localTerm)
                    + ": the other members were restored from older copies"
                    + " of their directories, which lack entries that this one has. Keep a copy of this directory, and"
                    + " start this server with an empty one so that it can rejoin");
        }
    }

    /**
     * Whether the disk is too full for the leader's entries. If so, this server responds to no append, not even a
     * probe, so the leader sends only an occasional small probe until space is freed. A response would make it resend
     * all entries.
     */
    private boolean lacksDiskSpace(AppendRequest r) {
        blockedBytes = Math.max(blockedBytes, bytesOf(r.entries()));
        boolean lacks = blockedBytes > 0 && !server.storage.hasSpaceFor(blockedBytes);
        if (!lacks) {
            blockedBytes = 0;
        }
        return lacks;
    }

    static long bytesOf(List<Entry> entries) {
        long bytes = 0;
        for (Entry e : entries) {
            bytes += e.payload().length;
        }
        return bytes;
    }

    long leaderCommit() {
        return leaderCommit;
    }

    boolean isDiskFull() {
        return blockedBytes > 0;
    }

    void truncate(long from) {
        if (from <= server.commitIndex) {
            throw new IllegalStateException("the leader of term " + server.term() + " contradicts entry " + from
                    + ", which is committed here (up to " + server.commitIndex
                    + "). Stop this server and compare the members' logs.");
        }
        server.truncateFrom(from);
        ackedDurable = Math.min(ackedDurable, from - 1);
    }

    /** Committed entries match those of every leader (paper, 5.4.3). */
    void onKnownCommitted(long index) {
        verified = Math.max(verified, index);
        onLeaderCommit(index);
    }

    private void onLeaderCommit(long index) {
        leaderCommit = Math.max(leaderCommit, index);
        commit();
    }

    private void commit() {
        server.engine.commitTo(Math.min(leaderCommit, verified));
    }

    private long ackIndex() {
        return Math.min(verified, server.storage.durableIndex());
    }

    void durableAdvanced() {
        responseDue |= ackIndex() > ackedDurable;
    }

    /** Called when a snapshot has replaced the log up to {@code index}. */
    void snapshotInstalled(long index) {
        verified = Math.max(verified, index);
        blockedBytes = 0; // the snapshot may cover these entries
        responseDue = true;
        commit();
    }

    void flush() {
        UUID leader = server.leader;
        if (leader == null || server.role == RaftRole.LEADER) {
            return;
        }
        if (roundToAck > 0) {
            ackedDurable = ackIndex();
            server.send(leader, new HeartbeatResponse(server.term(), roundToAck, verified, ackedDurable));
        }
        if (responseDue) { // sent even after a heartbeat response, which does not show that this server accepts entries
            ackedDurable = ackIndex();
            server.send(leader, new AppendResponse(server.term(), verified, ackedDurable));
        }
        roundToAck = 0;
        responseDue = false;
    }
}
