package io.raftqueue.internal.engine.consensus;

import java.time.Duration;
import java.time.Instant;

/**
 * The timeouts and limits of the consensus module. Defaults are in parentheses.
 *
 * @param electionTimeoutMin a server that has heard from its leader within this time grants no votes (1 s)
 * @param electionTimeoutMax a follower starts an election after a random timeout between electionTimeoutMin and this (2
 *     s)
 * @param heartbeatInterval the interval between heartbeats, and between resends (200 ms)
 * @param quorumTimeout a leader steps down after this long without contact with a quorum (2 s)
 * @param brokenLinkDelay the maximum delay before an election after the connection to the leader is lost (60 ms)
 * @param windowEntries the maximum number of entries in flight to one follower (20,000)
 * @param windowBytes the maximum payload bytes in flight to one follower, plus one entry (4 MiB)
 * @param batchBytes the maximum payload bytes in one AppendRequest, plus one entry (256 KiB)
 * @param promotionLag the maximum number of entries that a learner may lag by and still be promoted (10,000)
 * @param earliestTerm the lowest term in which this server campaigns (0)
 */
public record ConsensusOptions(
        Duration electionTimeoutMin,
        Duration electionTimeoutMax,
        Duration heartbeatInterval,
        Duration quorumTimeout,
        Duration brokenLinkDelay,
        int windowEntries,
        int windowBytes,
        int batchBytes,
        long promotionLag,
        long earliestTerm) {
    private static final Duration MAX_HEARTBEAT_INTERVAL = Duration.ofMillis(200);
    private static final long MAX_EPOCH_SECOND = (1L << 32) - (1L << 24);

    public ConsensusOptions {
        if (electionTimeoutMin.compareTo(heartbeatInterval.multipliedBy(2)) < 0) {
            throw new IllegalArgumentException("electionTimeoutMin " + electionTimeoutMin
                    + " must be at least two heartbeat intervals of " + heartbeatInterval);
        }
        if (electionTimeoutMax.compareTo(electionTimeoutMin) <= 0) {
            throw new IllegalArgumentException("electionTimeoutMax " + electionTimeoutMax
                    + " must be longer than electionTimeoutMin " + electionTimeoutMin);
        }
        if (windowEntries < 1 || windowBytes < 1 || batchBytes < 1) {
            throw new IllegalArgumentException("windowEntries, windowBytes and batchBytes must be positive, but are "
                    + windowEntries + ", " + windowBytes + ", " + batchBytes);
        }
    }

    /**
     * Returns options for a server started at the given time, which never campaigns in a term below that time in epoch
     * seconds. If data directories are restored from older copies, the log continues with different entries. Their
     * terms are then higher than those of the lost entries, so the two cannot be confused.
     */
    public ConsensusOptions startedAt(Instant time) {
        // Even with a wrong clock, the term must stay within the range that other servers accept.
        long second = Math.max(0, Math.min(time.getEpochSecond(), MAX_EPOCH_SECOND));
        return new ConsensusOptions(
                electionTimeoutMin,
                electionTimeoutMax,
                heartbeatInterval,
                quorumTimeout,
                brokenLinkDelay,
                windowEntries,
                windowBytes,
                batchBytes,
                promotionLag,
                second);
    }

    /** Returns the default options. */
    public static ConsensusOptions defaults() {
        return of(Duration.ofSeconds(1));
    }

    /**
     * Returns the options for this minimum election timeout. Heartbeats do not become rarer with a longer one, because
     * they also carry the cluster time and show that a member is ready, and so that members may differ in their timeouts.
     */
    public static ConsensusOptions of(Duration electionTimeout) {
        Duration heartbeat = electionTimeout.dividedBy(5);
        return new ConsensusOptions(
                electionTimeout,
                electionTimeout.multipliedBy(2),
                heartbeat.compareTo(MAX_HEARTBEAT_INTERVAL) < 0 ? heartbeat : MAX_HEARTBEAT_INTERVAL,
                electionTimeout.multipliedBy(2),
                Duration.ofMillis(60),
                20_000,
                4 << 20,
                256 << 10,
                10_000,
                0);
    }
}
