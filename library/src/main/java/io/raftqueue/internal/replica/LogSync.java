package io.raftqueue.internal.replica;

import io.raftqueue.internal.consensus.Consensus;
import io.raftqueue.internal.log.NoSpaceException;
import io.raftqueue.internal.log.SegmentedLog;
import io.raftqueue.internal.replica.status.LatencyHistogram;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Calls fsync on the log, one call at a time; each call covers everything appended during the previous one (group
 * commit). The Raft thread makes the call itself, except on a leader that can commit without its own copy: there
 * another thread does, so that a hung disk does not stall the leader. Owned by the Raft thread.
 */
final class LogSync {
    private static final long NO_SPACE_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    final LatencyHistogram latency = new LatencyHistogram();

    private final Environment env;
    private final SegmentedLog log;
    private final Consensus consensus;
    private final LongSupplier sampledTime;
    private volatile boolean inFlight;
    private volatile boolean awaited;
    /** When fsync last failed for lack of space, or 0. It is retried after a pause. */
    private volatile long noSpaceAt;

    LogSync(Environment env, Consensus consensus, LongSupplier sampledTime) {
        this.env = env;
        this.log = env.log();
        this.consensus = consensus;
        this.sampledTime = sampledTime;
    }

    /**
     * Calls fsync for what was appended, unless a call is running.
     *
     * @param othersSuffice whether others can commit without this member's copy: then its disk must not block the raft
     *     thread. Otherwise that thread calls fsync itself, which saves each commit two thread switches
     */
    void pump(boolean othersSuffice) {
        if (inFlight || log.durableIndex() >= log.lastIndex() || isBackingOff()) {
            return;
        }
        if (othersSuffice) {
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
            onDurable();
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

    private boolean isBackingOff() {
        return noSpaceAt != 0 && env.nanoTime().getAsLong() - noSpaceAt < NO_SPACE_BACKOFF_NANOS;
    }

    /** Calls fsync. Any failure except a full disk is fatal for the log, and so for the node. */
    private void fsync() {
        latency.begin(env.nanoTime().getAsLong());
        try {
            log.sync();
            noSpaceAt = 0;
        } catch (NoSpaceException full) {
            noSpaceAt = env.nanoTime().getAsLong() | 1;
        }
        latency.end(env.nanoTime().getAsLong());
    }

    private void onDurable() {
        consensus.durableAdvanced(sampledTime.getAsLong());
    }
}
