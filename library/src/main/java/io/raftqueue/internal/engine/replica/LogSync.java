package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.log.NoSpaceException;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.replica.status.LatencyHistogram;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Calls fsync on the log, one call at a time; each call covers everything appended during the previous one (group
 * commit). The Raft thread makes the call itself, which saves each commit two thread switches, unless it has work that needs no
 * fsync of its own. Then another thread does: for a leader that can commit without its copy, and for a follower with calls in
 * progress. Owned by the Raft thread.
 */
final class LogSync {
    private static final long NO_SPACE_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    final LatencyHistogram latency = new LatencyHistogram();

    private final Environment env;
    private final SegmentedLog log;
    private final Consensus consensus;
    private final LongSupplier sampledTime;
    private volatile boolean inFlight;
    private long startedAt;
    /** The last entry that was appended before the running fsync. */
    private long runningUpTo;

    private volatile boolean awaited;
    /** When fsync last failed for lack of space, or 0. It is retried after a pause. */
    private volatile long noSpaceAt;

    private volatile long lastNanos;
    private volatile long typicalNanos;

    LogSync(Environment env, Consensus consensus, LongSupplier sampledTime) {
        this.env = env;
        this.log = env.log();
        this.consensus = consensus;
        this.sampledTime = sampledTime;
    }

    /**
     * Calls fsync for what was appended, unless a call is running.
     *
     * @param inBackground whether another thread is to make the call
     */
    void pump(boolean inBackground) {
        if (inFlight && consensus.role() != RaftRole.LEADER && isOverdue()) {
            // A follower with a hung disk must stop responding, so that a leader that depends on it steps down.
            // It waits only for the running fsync: two in a row may outlast the leader's quorum timeout.
            trySync(runningUpTo);
            return;
        }
        if (inFlight || log.durableIndex() >= log.lastIndex() || isBackingOff()) {
            return;
        }
        if (inBackground) {
            startedAt = sampledTime.getAsLong();
            runningUpTo = log.lastIndex();
            inFlight = true;
            env.fsyncs().execute(() -> {
                fsync();
                inFlight = false;
                if (awaited) {
                    env.inlineBatch().accept(this::onDurable);
                }
            });
        } else {
            fsync();
        }
    }

    /**
     * Sets whether anything is waiting for the running fsync. If not, its completion does not wake the Raft thread,
     * because the followers' responses will.
     *
     * @param known the durable index on which the caller based its decision
     */
    void setAwaited(boolean isAwaited, long known) {
        awaited = isAwaited;
        boolean completed = log.durableIndex() > known || (!inFlight && log.durableIndex() < log.lastIndex());
        if (isAwaited && completed && !isBackingOff()) { // the fsync completed before it could see the flag
            env.raftThread().accept(this::onDurable);
        }
    }

    /** Returns the duration of an fsync: the shorter of the last two, so that one stall does not count. */
    long typicalNanos() {
        return typicalNanos;
    }

    private boolean isOverdue() {
        return sampledTime.getAsLong() - startedAt
                > consensus.options().heartbeatInterval().toNanos();
    }

    private boolean isBackingOff() {
        return noSpaceAt != 0 && env.nanoTime().getAsLong() - noSpaceAt < NO_SPACE_BACKOFF_NANOS;
    }

    private void fsync() {
        long start = env.nanoTime().getAsLong();
        latency.begin(start);
        trySync(Long.MAX_VALUE);
        long end = env.nanoTime().getAsLong();
        latency.end(end);
        typicalNanos = Math.min(lastNanos, end - start);
        lastNanos = end - start;
    }

    /** Any failure except a full disk is fatal for the log, and so for the node. */
    private void trySync(long index) {
        try {
            log.syncUpTo(index);
            noSpaceAt = 0;
        } catch (NoSpaceException full) {
            noSpaceAt = env.nanoTime().getAsLong() | 1;
        }
    }

    private void onDurable() {
        consensus.durableAdvanced(sampledTime.getAsLong());
    }
}
