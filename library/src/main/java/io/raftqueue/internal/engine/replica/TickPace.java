package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.ConsensusOptions;
import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.net.PeerMessage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;

/**
 * Tracks the recent activity of a member, which may sleep between ticks only without any. So whatever an event leaves to
 * the next few ticks needs no deadline of its own. Owned by the Raft thread.
 *
 * <p>Work that can be pending for longer, and must not be up to {@link #HOUSEKEEPING_NANOS} late, belongs in
 * {@link ReplicaCore#sleepNanos}.
 */
final class TickPace {
    /** How long an event counts as recent. It exceeds the intervals at which ticks publish the status and move dead letters. */
    private static final long RECENT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** The interval at which an idle member without peers checks its disk, its heap and its files. */
    private static final long HOUSEKEEPING_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The longest sleep, at most half of the shortest gap that {@link StallDetector} takes for a stall. */
    final long maxSleepNanos;

    private boolean active = true;
    private long activeAt;
    private long lastIndex;
    private long appliedIndex;
    private long batchAt;

    /** Whether {@link #nextBatchAt} was calculated since the last batch. */
    private boolean planned;

    private long nextBatchAt;

    TickPace(ConsensusOptions options) {
        this.maxSleepNanos = StallDetector.shortStallNanos(options.quorumTimeout()) / 2;
    }

    void onActivity() {
        active = true;
    }

    void onMessage(PeerMessage message) {
        active = active || !isPeriodic(message);
    }

    /** Whether the members of an idle cluster exchange such messages too. Their reads are the probes of readiness. */
    private static boolean isPeriodic(PeerMessage message) {
        if (message instanceof PeerMessage.Consensus consensus) {
            RaftMessage raft = consensus.envelope().message();
            return raft instanceof RaftMessage.Heartbeat
                    || raft instanceof RaftMessage.HeartbeatResponse
                    || raft instanceof RaftMessage.ReadRequest
                    || raft instanceof RaftMessage.ReadResponse;
        }
        return message instanceof PeerMessage.Presence
                || message instanceof PeerMessage.MemberReport
                || message instanceof PeerMessage.VoterReport
                || message instanceof PeerMessage.LeaderReport;
    }

    /** Records the end of a batch. Entries that it has appended or applied are activity. */
    void onBatchEnded(long newLastIndex, long newAppliedIndex, long now) {
        batchAt = now;
        planned = false;
        if (active || newLastIndex != lastIndex || newAppliedIndex != appliedIndex) {
            active = false;
            activeAt = now;
            lastIndex = newLastIndex;
            appliedIndex = newAppliedIndex;
        }
    }

    boolean wasActiveRecently(long now) {
        return active || now - activeAt < RECENT_NANOS;
    }

    /**
     * Returns how long to sleep on without a batch, or 0.
     *
     * @param withoutBatches returns how long no batch is needed, up to its argument. It is asked once, after the first sleep,
     *     when the results of the last tick's background tasks are known
     */
    long prolongSleep(long now, LongUnaryOperator withoutBatches) {
        if (!planned) {
            planned = true;
            nextBatchAt = now + withoutBatches.applyAsLong(Math.max(0, batchAt + HOUSEKEEPING_NANOS - now));
        }
        return Math.max(0, Math.min(maxSleepNanos, nextBatchAt - now));
    }
}
