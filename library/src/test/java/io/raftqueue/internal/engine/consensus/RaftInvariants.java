package io.raftqueue.internal.engine.consensus;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Checks Raft's invariants (paper, figure 3) as events occur, and records each violation. */
final class RaftInvariants {
    private final SimulatedCluster cluster;
    private final Map<Long, UUID> leaderOfTerm = new HashMap<>();
    /** The entries committed on any server; entry i is at position i-1. */
    final List<Entry> committed = new ArrayList<>();

    /** The term in which each entry was committed. */
    private final List<Long> committedIn = new ArrayList<>();

    private long acknowledged;
    private final Map<Long, Long> readFloor = new HashMap<>();
    final List<String> violations = new ArrayList<>();
    int leaderChangesWithTail;
    int configurationsCommitted;
    private long newestConfiguration = 1;

    RaftInvariants(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    void reportViolation(String description) {
        if (violations.size() < 20) {
            violations.add(description);
            cluster.log(() -> "WRONG: " + description);
        }
    }

    /** Checks Election Safety and Leader Completeness. */
    void elected(SimulatedServer server, long term) {
        UUID other = leaderOfTerm.putIfAbsent(term, server.incarnation);
        if (other != null) {
            reportViolation("election safety: " + server.name() + " leads term " + term + ", and so does " + other);
        }
        for (int i = committed.size(); i > 0 && i > server.storage.snapshotIndex(); i--) {
            if (committedIn.get(i - 1) < term
                    && server.storage.termAt(i) != committed.get(i - 1).term()) {
                reportViolation(
                        "leader completeness: " + server.name() + ", elected in term " + term + ", lacks entry " + i);
                break;
            }
        }
        for (SimulatedServer s : cluster.servers) {
            long last = s.storage.lastIndex();
            if (last > committed.size() && s.storage.termAt(last) < term && s.storage.termAt(last) > 1) {
                leaderChangesWithTail++;
                break;
            }
        }
    }

    /** Checks State Machine Safety: all servers commit the same entry at each index. */
    void committed(SimulatedServer server, long upTo) {
        if (server.applied + 1 < server.storage.firstIndex()) {
            reportViolation("state: " + server.name() + " has applied up to " + server.applied
                    + ", but its log starts at " + server.storage.firstIndex());
            return;
        }
        for (long i = server.applied + 1; i <= upTo; i++) {
            if (i > server.storage.lastIndex()) {
                reportViolation("commit: " + server.name() + " commits " + i + ", but its log ends at "
                        + server.storage.lastIndex());
                return;
            }
            Entry e = server.storage.entry(i);
            if (i == committed.size() + 1) {
                committed.add(e);
                committedIn.add(server.storage.term());
            } else if (i <= committed.size()) {
                Entry first = committed.get((int) i - 1);
                if (first.term() != e.term() || !Arrays.equals(first.payload(), e.payload())) {
                    reportViolation("state machine safety: " + server.name() + " commits " + i + " with term "
                            + e.term() + ", but another server committed it with term " + first.term());
                }
            } else {
                reportViolation("commit: " + server.name() + " commits " + i + " beyond " + committed.size());
            }
        }
    }

    void installed(SimulatedServer server, SnapshotPoint point) {
        if (point.index() > committed.size()
                || committed.get((int) point.index() - 1).term() != point.term()) {
            reportViolation("snapshot: " + server.name() + " installs " + point.index()
                    + ", which does not match a committed entry");
        }
    }

    void configuration(long index, boolean isCommitted) {
        if (isCommitted && index > newestConfiguration) {
            newestConfiguration = index;
            configurationsCommitted++;
        }
    }

    void acknowledged(long index) {
        acknowledged = Math.max(acknowledged, index);
    }

    void readCalled(long readId) {
        readFloor.put(readId, acknowledged);
    }

    /** Checks that a read sees everything acknowledged before it was issued. */
    void readIndexAssigned(long readId, long index) {
        if (index < readFloor.getOrDefault(readId, 0L)) {
            reportViolation("stale read: read index " + index + ", but " + readFloor.get(readId)
                    + " was acknowledged before it was called");
        }
    }
}
