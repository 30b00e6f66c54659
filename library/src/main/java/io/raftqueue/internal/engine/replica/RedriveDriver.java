package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.queue.RedrivePage;
import io.raftqueue.internal.engine.replica.capacity.HeapCapacity;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.RedriveStep;
import io.raftqueue.internal.model.command.RedriveStep.Shortage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Makes the leader advance the running redrives in turn, one step at a time. All progress is replicated, so the next leader
 * needs nothing from this one. Owned by the Raft thread.
 */
final class RedriveDriver {
    private static final int PAGE_SIZE = 1_000;

    /** A pause in proportion to each step leaves most of the cluster's time to producers and consumers. */
    private static final int PAUSE_FACTOR = 3;

    private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** A step that took longer was waiting, as for a snapshot, rather than working. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final SegmentedLog log;
    private final CurrentState state;
    private final HeapCapacity heap;
    private final LeaderDiskSpace diskSpace;
    private final ClusterWallClock wallClock;
    private final OwnCommand step;
    private boolean stepping;

    /** When the current step or pause began. */
    private long since;

    private long pauseNanos;
    private long turn;

    RedriveDriver(
            SegmentedLog log,
            CurrentState state,
            HeapCapacity heap,
            LeaderDiskSpace diskSpace,
            ClusterWallClock wallClock,
            OwnCommand step) {
        this.log = log;
        this.state = state;
        this.heap = heap;
        this.diskSpace = diskSpace;
        this.wallClock = wallClock;
        this.step = step;
    }

    /** Called on a leader that is ready. */
    void tick(long now) {
        if (!step.isDone()) {
            return;
        }
        if (stepping) {
            stepping = false;
            pauseNanos = Math.max(MIN_PAUSE_NANOS, Math.min(MAX_PAUSE_NANOS, PAUSE_FACTOR * (now - since)));
            since = now;
        } else if (pauseNanos == 0 || now - since >= pauseNanos) {
            pauseNanos = MIN_PAUSE_NANOS;
            since = now;
            RedrivePage page = state.get().findRedrivePage(turn++, wallClock.millis(), PAGE_SIZE);
            if (page != null) {
                advance(page, now);
            }
        }
    }

    private void advance(RedrivePage page, long now) {
        Shortage shortage = shortage(page, now);
        if (shortage == Shortage.NONE) {
            stepping = true;
            step.prepareAndSubmit(() -> page.prepare(this::read));
            return;
        }
        RedriveStep stall = page.stall(shortage);
        if (stall != null) {
            step.submit(stall, now);
        }
    }

    private Shortage shortage(RedrivePage page, long now) {
        if (!page.mayMove()) {
            return Shortage.NONE;
        } else if (!diskSpace.mayWriteBodies(now)) {
            return Shortage.DISK;
        }
        return page.growingTargets().stream().anyMatch(heap::refusesSends) ? Shortage.HEAP : Shortage.NONE;
    }

    private @Nullable MessageBody read(long bodyQueue, long body) {
        byte[] bytes = log.body(bodyQueue, body);
        return bytes == null ? null : MessageCodec.decode(bytes);
    }
}
