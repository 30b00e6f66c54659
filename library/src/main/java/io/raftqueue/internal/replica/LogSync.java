package io.raftqueue.internal.replica;

import io.raftqueue.internal.log.NoSpaceException;
import io.raftqueue.internal.log.SegmentedLog;
import java.util.concurrent.TimeUnit;

/**
 * Calls fsync on the log, one call at a time; each call covers everything appended during the previous one (group
 * commit). The Raft thread makes the call itself, except on a leader that can commit without its own copy: there
 * another thread does, so that a hung disk does not stall the leader. Owned by the Raft thread.
 */
final class LogSync {
    private static final long NO_ROOM_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final ReplicaCore core;
    private final SegmentedLog log;
    private volatile boolean underWay;
    private volatile boolean awaited;
    /** When fsync last failed for lack of space, or 0. It is retried after a pause. */
    private volatile long noRoomAt;

    LogSync(ReplicaCore core) {
        this.core = core;
        this.log = core.log;
    }

    /**
     * Calls fsync for what was appended, unless a call is running.
     *
     * @param othersSuffice whether others can commit without this member's copy: then its disk must not block the raft
     *     thread. Otherwise that thread calls fsync itself, which saves each commit two thread switches
     */
    void pump(boolean othersSuffice) {
        if (underWay || log.durableIndex() >= log.lastIndex() || pauses()) {
            return;
        }
        if (othersSuffice) {
            underWay = true;
            core.world.forces().execute(() -> {
                force();
                underWay = false;
                if (awaited) {
                    core.world.raftThread().accept(this::advanced);
                }
            });
        } else {
            force();
            advanced();
        }
    }

    /**
     * Sets whether anything is waiting for the running fsync. If not, its completion does not wake the Raft thread,
     * because the followers' responses will.
     *
     * @param known the durable index on which the caller based its decision
     */
    void awaited(boolean now, long known) {
        awaited = now;
        boolean ended = log.durableIndex() > known || (!underWay && log.durableIndex() < log.lastIndex());
        if (now && ended && !pauses()) { // the fsync completed before it could see the flag
            core.world.raftThread().accept(this::advanced);
        }
    }

    private boolean pauses() {
        return noRoomAt != 0 && core.world.nanoTime().getAsLong() - noRoomAt < NO_ROOM_PAUSE_NANOS;
    }

    /** Calls fsync. Any failure except a full disk is fatal for the log, and so for the node. */
    private void force() {
        core.fsyncLatency.begin(core.world.nanoTime().getAsLong());
        try {
            log.sync();
            noRoomAt = 0;
        } catch (NoSpaceException full) {
            noRoomAt = core.world.nanoTime().getAsLong() | 1;
        }
        core.fsyncLatency.end(core.world.nanoTime().getAsLong());
    }

    private void advanced() {
        core.consensus.durableAdvanced(core.now());
    }
}
