package io.raftqueue.internal.engine.consensus;

import io.raftqueue.internal.engine.consensus.FollowerProgress.State;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRejected;
import java.util.List;

/**
 * Replicates entries to followers (paper, 5.3; pipelining: thesis 10.2.1). Empty probes first find an index at which
 * the logs match. From there, entries are pipelined up to a window. An unresponsive follower gets one small probe per
 * heartbeat interval, so a frozen member costs no memory and delays no one.
 */
final class Replication {
    /** The rejections needed to conclude that a follower lost entries: a single one may be a delayed old message. */
    private static final int REJECTION_THRESHOLD = 3;

    private final Server server;
    private final Leadership leadership;

    Replication(Server server, Leadership leadership) {
        this.server = server;
        this.leadership = leadership;
    }

    /** Sends what is due, as far as the window allows. */
    void send(FollowerProgress f) {
        resendIfLost(f);
        if (f.state == State.PROBE && !f.probing) {
            append(f, List.of());
        } else if (f.state == State.REPLICATE) {
            stream(f);
        }
    }

    private void resendIfLost(FollowerProgress f) {
        long interval = server.options.heartbeatInterval().toNanos();
        if (f.state == State.PROBE && f.probing && server.now - f.lastProgressAt >= interval) {
            f.probing = false;
        } else if (f.state == State.REPLICATE && !f.idle() && server.now - f.lastProgressAt >= 2 * interval) {
            // Probe for the last entry sent: a slow follower will have it, and only one that lost it rejects the probe.
            f.becomeProbe(f.next);
        }
    }

    private void stream(FollowerProgress f) {
        long last = server.storage.lastIndex();
        while (f.state == State.REPLICATE
                && f.next <= last
                && f.windowOpen(server.options.windowEntries(), leadership.windowBytes(f))) {
            long freeWindow = Math.max(1, server.options.windowEntries() - f.inFlightEntries());
            List<Entry> entries = f.next < server.storage.firstIndex()
                    ? List.of()
                    : server.storage.entriesIfIntact(
                            f.next, Math.min(last, f.next + freeWindow - 1), server.options.batchBytes());
            append(f, entries);
        }
    }

    private void append(FollowerProgress f, List<Entry> entries) {
        long prev = f.next - 1;
        long prevTerm = server.storage.termAt(prev);
        if (prevTerm == -1 || (entries.isEmpty() && f.state == State.REPLICATE)) {
            f.becomeSnapshot();
            server.listener.snapshotNeeded(f.member, leadership.term);
            return;
        }
        server.engine.replicate(f.member.incarnation(), prev, prevTerm, entries);
        f.commitSent = server.commitIndex;
        if (entries.isEmpty()) {
            f.probing = true;
            f.lastProgressAt = server.now;
            return;
        }
        f.recordSent(prev + entries.size(), entries.size(), FollowerLog.bytesOf(entries), server.now);
    }

    void onAck(FollowerProgress f, long verified, long durable, boolean isAppendResponse) {
        long last = server.storage.lastIndex();
        if (verified > last && !f.probing) {
            // A follower cannot have verified more than its leader has, unless a data directory was restored from an
            // older copy. Make it verify the newest entry.
            f.becomeProbe(last + 1);
            return;
        }
        long upTo = Math.min(verified, last);
        if ((f.entriesSent && durable > f.match) || durable >= last) {
            f.hasStored = true;
            f.storedAt = server.now;
        }
        f.recordAck(upTo, Math.min(durable, last), isAppendResponse, server.now);
        if (f.state == State.SNAPSHOT && server.storage.termAt(upTo) != -1 && upTo + 1 >= server.storage.firstIndex()) {
            f.becomeProbe(upTo + 1);
        }
    }

    void onRejected(FollowerProgress f, AppendRejected r) {
        boolean current = f.state == State.PROBE ? r.prevIndex() == f.next - 1 : f.state == State.REPLICATE;
        if (current && r.prevIndex() <= f.match && ++f.rejections >= REJECTION_THRESHOLD) {
            server.listener.followerLostEntries(f.member, f.match);
        }
        // A follower rejects everything after a gap. If the retransmission is lost too, resendIfLost detects that.
        boolean stale = f.state == State.REPLICATE && !f.receivedSinceProbe;
        if (!current || stale || r.prevIndex() <= f.match) {
            return;
        }
        long mayMatch = server.engine.onRejected(f.member.incarnation(), r);
        long hint = TermSearch.lastAtMost(server.storage, Math.min(mayMatch, r.prevIndex() - 1), r.hintTerm(), f.match);
        f.becomeProbe(Math.max(hint, f.match) + 1);
    }

    void snapshotSent(FollowerProgress f, long index) {
        if (f.state == State.SNAPSHOT) {
            f.becomeProbe(Math.max(index, f.match) + 1);
        }
    }

    /** Backs off for a heartbeat interval, so that a failing transfer is not retried immediately. */
    void snapshotFailed(FollowerProgress f) {
        if (f.state == State.SNAPSHOT) {
            f.becomeProbe(f.next);
            f.probing = true;
            f.lastProgressAt = server.now;
        }
    }
}
