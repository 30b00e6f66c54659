package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.consensus.FollowerStatus;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Decides on the leader when one learner has caught up (Raft thesis, 4.2.1). A round ends when the learner has stored and
 * applied all that was committed at the round's start. The learner has caught up once a round takes at most an election
 * timeout. Unlike a count of entries, that time also reflects their size, the link and the traffic. Owned by the Raft thread.
 */
final class CatchUp {
    /** A learner that responds but has not reported for this long may have been rolled back to an older release. */
    private static final long REPORT_TTL_NANOS = 3 * MemberReports.INTERVAL_NANOS;
    /**
     * Releases up to 0.5.0 do not report what they have applied. Such a learner must keep responding for this long after it
     * has stored the log. A newer learner reports within that time.
     */
    private static final long PROBATION_NANOS = 2 * MemberReports.INTERVAL_NANOS;

    private final long electionTimeoutNanos;
    private long roundIndex;
    private long roundStartedAt;
    private long appliedIndex;
    private long reportExpiresAt;
    private boolean onProbation;
    private long probationStartedAt;

    CatchUp(Duration electionTimeout, long commitIndex, long now) {
        this.electionTimeoutNanos = electionTimeout.toNanos();
        this.roundIndex = commitIndex;
        this.roundStartedAt = now;
        this.reportExpiresAt = now;
    }

    /** The index may decrease, because a learner that restarts applies its log again. */
    void onReport(long index, long now) {
        appliedIndex = index;
        reportExpiresAt = now + REPORT_TTL_NANOS;
        onProbation = false;
    }

    /** Starts the next round if the current one has ended. Returns whether the learner may become a voter now. */
    boolean advance(FollowerStatus learner, long commitIndex, long now) {
        long silenceNanos = TimeUnit.MILLISECONDS.toNanos(learner.millisSinceContact());
        if (silenceNanos < 0 || silenceNanos > electionTimeoutNanos) {
            onProbation = false;
            return false;
        }
        boolean reports = now - reportExpiresAt < 0;
        if (learner.match() < roundIndex || (reports && appliedIndex < roundIndex)) {
            return false;
        }
        boolean inTime = now - roundStartedAt <= electionTimeoutNanos;
        roundIndex = commitIndex;
        roundStartedAt = now;
        if (reports || !inTime) {
            return inTime;
        }
        if (!onProbation) {
            onProbation = true;
            probationStartedAt = now;
        }
        return now - silenceNanos - probationStartedAt >= PROBATION_NANOS;
    }
}
