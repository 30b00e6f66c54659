package io.raftqueue.internal.consensus;

import io.raftqueue.internal.consensus.RaftMessage.AppendRefused;
import io.raftqueue.internal.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.consensus.RaftMessage.AppendResponse;
import io.raftqueue.internal.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.consensus.RaftMessage.HeartbeatResponse;
import java.util.List;
import java.util.UUID;

/**
 * The log of a follower or learner (paper, 5.3): compares it with the leader's, truncates and appends, acknowledges and
 * commits. {@link #flush} sends one answer for all requests before it.
 */
final class FollowerLog {
    private final Server server;
    /** Up to this index the log is known to equal the leader's. */
    private long verified;
    /** The largest commit index that this term's leader sent. It may be larger than {@link #verified}. */
    private long leaderCommit;

    private long ackedDurable;
    /** Bytes of the entries for which there is no room on disk; 0 while there is room. */
    private long bytesWithoutRoom;

    private boolean answerDue;
    private long roundToAnswer;

    FollowerLog(Server server) {
        this.server = server;
    }

    void termBegins() {
        verified = server.commitIndex;
        leaderCommit = server.commitIndex;
        ackedDurable = 0;
        answerDue = false;
        roundToAnswer = 0;
        bytesWithoutRoom = 0; // the new leader may not have these entries
    }

    void onHeartbeat(Heartbeat h) {
        server.time.heard(h.term(), h.time());
        roundToAnswer = Math.max(roundToAnswer, h.round());
        commitHeard(h.commitIndex());
    }

    void onAppend(UUID from, AppendRequest r) {
        server.time.heard(r.term(), r.time());
        if (lacksRoom(r)) {
            return;
        }
        long prev = r.prevIndex();
        if (prev > server.commitIndex && server.storage.termAt(prev) != r.prevTerm()) {
            refuse(from, r);
            return;
        }
        compareCommitted(prev, r.prevTerm());
        long matched = take(prev, r.entries());
        server.time.heard(r.term(), r.time()); // it counts only now if these are the first entries of this leader
        if (matched < prev + r.entries().size()) {
            bytesWithoutRoom = Math.max(1, bytesOf(r)); // there was no room after all
            return;
        }
        verified = Math.max(verified, Math.max(matched, server.commitIndex));
        // Entries are acknowledged when they are on disk. A probe, or entries that are already there, get an answer at
        // once.
        answerDue |= r.entries().isEmpty() || ackable() >= verified || ackable() > ackedDurable;
        commitHeard(r.commitIndex());
    }

    /**
     * Throws if the leader's entry differs from a committed one. Every later leader has all committed entries (paper,
     * 5.4.3), unless directories were replaced by older copies. If the own entry is compacted, only an impossible term
     * shows the difference.
     */
    private void compareCommitted(long index, long term) {
        if (index == 0 || index > server.commitIndex) {
            return;
        }
        long own = server.storage.termAt(index);
        long latest = server.storage.termAt(server.commitIndex);
        if ((own != -1 && own != term) || term > latest) {
            throw new IllegalStateException("the leader's entry " + index + " is of term " + term
                    + ", but the one here is committed and of term " + (own == -1 ? latest : own)
                    + ": the others were put back to older copies"
                    + " of their directories, which lack entries that this one has. Keep a copy of this directory, and"
                    + " start this server with an empty one to let it take part again");
        }
    }

    /**
     * Whether there is no room for the leader's entries. Then this server answers nothing, not even probes. So the
     * leader sends only a small probe now and then, until there is room. After an answer it would send all entries
     * again.
     */
    private boolean lacksRoom(AppendRequest r) {
        bytesWithoutRoom = Math.max(bytesWithoutRoom, bytesOf(r));
        boolean lacks = bytesWithoutRoom > 0 && !server.storage.roomFor(bytesWithoutRoom);
        if (!lacks) {
            bytesWithoutRoom = 0;
        }
        return lacks;
    }

    private static long bytesOf(AppendRequest r) {
        long bytes = 0;
        for (Entry e : r.entries()) {
            bytes += e.payload().length;
        }
        return bytes;
    }

    long leaderCommit() {
        return leaderCommit;
    }

    boolean isFull() {
        return bytesWithoutRoom > 0;
    }

    /**
     * Skips entries that are already there, truncates the log at the first difference, and appends the rest if there is
     * room. Returns the last index at which the logs match.
     */
    private long take(long prev, List<Entry> entries) {
        RaftStorage storage = server.storage;
        long last = storage.lastIndex();
        int known = 0;
        while (known < entries.size()) {
            Entry e = entries.get(known);
            compareCommitted(e.index(), e.term());
            boolean same = e.index() <= server.commitIndex
                    || (e.index() <= last && storage.termAt(e.index()) == e.term())
                    || (e.index() <= last && known > 0 && !server.rules.comparesEveryTerm());
            if (!same) {
                break;
            }
            known++;
        }
        if (known == entries.size()) {
            return prev + known;
        }
        List<Entry> fresh = entries.subList(known, entries.size());
        long from = fresh.get(0).index();
        if (from <= last) {
            truncate(from);
        }
        if (!storage.tryAppend(fresh)) {
            return from - 1;
        }
        server.appended(fresh);
        return prev + entries.size();
    }

    private void truncate(long from) {
        if (from <= server.commitIndex) {
            throw new IllegalStateException("the leader of term " + server.term() + " contradicts entry " + from
                    + ", which is committed here (up to " + server.commitIndex
                    + "). Stop this server and compare the members' logs.");
        }
        server.cutFrom(from);
        ackedDurable = Math.min(ackedDurable, from - 1);
    }

    /**
     * Answers that the logs differ. The hint skips terms that the leader cannot have, so that it needs few probes
     * (paper, end of 5.3).
     */
    private void refuse(UUID from, AppendRequest r) {
        long hint = TermSearch.lastAtMost(
                server.storage,
                Math.min(r.prevIndex() - 1, server.storage.lastIndex()),
                r.prevTerm(),
                server.commitIndex);
        server.send(
                from, new AppendRefused(server.term(), r.prevIndex(), hint, Math.max(0, server.storage.termAt(hint))));
        commitHeard(r.commitIndex());
    }

    private void commitHeard(long index) {
        leaderCommit = Math.max(leaderCommit, index);
        commit();
    }

    private void commit() {
        long trusted = server.rules.trustsOnlyVerified() ? verified : server.storage.lastIndex();
        server.commitTo(Math.min(leaderCommit, trusted));
    }

    private long ackable() {
        long trusted = server.rules.trustsOnlyVerified() ? verified : server.storage.lastIndex();
        return server.rules.followersAckOnlyDurable() ? Math.min(trusted, server.storage.durableIndex()) : trusted;
    }

    void durableAdvanced() {
        answerDue |= ackable() > ackedDurable;
    }

    /** A snapshot replaced the log up to {@code index}. */
    void snapshotInstalled(long index) {
        verified = Math.max(verified, index);
        bytesWithoutRoom = 0; // the snapshot may have had these entries
        answerDue = true;
        commit();
    }

    void flush() {
        UUID leader = server.leader;
        if (leader == null || server.role == RaftRole.LEADER) {
            return;
        }
        if (roundToAnswer > 0) {
            ackedDurable = ackable();
            server.send(leader, new HeartbeatResponse(server.term(), roundToAnswer, verified, ackedDurable));
        }
        if (answerDue) { // also after a heartbeat's answer, which does not say that this server accepts entries
            ackedDurable = ackable();
            server.send(leader, new AppendResponse(server.term(), verified, ackedDurable));
        }
        roundToAnswer = 0;
        answerDue = false;
    }
}
