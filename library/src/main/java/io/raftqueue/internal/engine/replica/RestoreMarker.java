package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.membership.Membership;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.model.command.Feature;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the marker, an empty file, that operators put into each directory restored from a backup. Marked members
 * notify every candidate. Since no majority exists without them, the next leader learns of the restore and records it
 * in its first entry: see {@link io.raftqueue.internal.engine.queue.QueueState#onRestoredFromBackup}. The marker is deleted when that
 * entry is applied.
 *
 * <p>Owned by the Raft thread.
 */
final class RestoreMarker {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreMarker.class);

    /** More than the number of elections, and of seconds, in two years: see {@link #skipLostTerms}. */
    private static final long LOST_TERMS = 1 << 26;

    private final Environment env;
    private final SegmentedLog log;
    private final Consensus consensus;
    private final Membership membership;
    private final StallDetector stalls;
    private final ClusterWallClock wallClock;

    /** Entries of later terms were written after the restore, possibly before the last restart. */
    private final long termAtStart;

    private boolean marked;
    private boolean notified;

    RestoreMarker(
            Environment env,
            Consensus consensus,
            Membership membership,
            StallDetector stalls,
            ClusterWallClock wallClock) {
        this.env = env;
        this.log = env.log();
        this.consensus = consensus;
        this.membership = membership;
        this.stalls = stalls;
        this.wallClock = wallClock;
        long restored = log.restoredInTerm();
        this.marked = restored >= 0;
        this.termAtStart = marked ? restored : log.term();
        if (marked && env.consensus().earliestTerm() <= termAtStart) {
            skipLostTerms();
        }
    }

    /**
     * Skips the terms that the lost history used after the backup. If they were reused, a member that still has that
     * history would mistake it for the current one. Usually the clock prevents this, see
     * {@link io.raftqueue.internal.engine.consensus.ConsensusOptions#startedAt}, but not if it is behind or a clock was once
     * far ahead.
     */
    private void skipLostTerms() {
        long next = termAtStart + LOST_TERMS;
        if (log.term() < next) {
            log.saveTermAndVote(next, null); // the others learn this term before they are elected
        }
    }

    void notifyCandidate(UUID candidate) {
        if (marked && wallClock.isSupportedByAll()) {
            membership.send(candidate, new PeerMessage.Restored());
        }
    }

    void onNotification() {
        RaftRole role = consensus.role();
        // A member that is no longer a candidate ignores it: the leader has already recorded the restore.
        notified |= role == RaftRole.PRE_CANDIDATE || role == RaftRole.CANDIDATE;
    }

    /** Whether the restore has yet to be recorded in the state. False until every member can read such an entry. */
    boolean needsRecording() {
        return (marked || notified) && wallClock.isSupportedByAll();
    }

    /** Returns this machine's wall clock time, or 0 until every member is known to read an entry that carries it. */
    long timeToRecord() {
        return Feature.RESTORE_TIME.isIn(membership.formatLevel())
                ? stalls.latest().wallMillis()
                : 0;
    }

    /** Called when an entry of that term has recorded the restore, or a snapshot of that term was installed. */
    void onRecorded(long term) {
        if (term <= termAtStart) {
            return; // that was an earlier restore
        }
        notified = false;
        if (marked) {
            marked = false;
            LOG.info(
                    "{} was restored from a backup: ids of new messages continue far above those that " + "were lost",
                    env.self().name());
            env.background().execute(log::clearRestoredMarker);
        }
    }
}
