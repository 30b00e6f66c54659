package io.raftqueue.internal.replica;

import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.DeliveryCommand.PassTime;
import io.raftqueue.internal.queue.DeliveryCommand.Rewrite;
import io.raftqueue.internal.queue.DeliveryCommand.Rewritten;
import io.raftqueue.internal.queue.MessageCodec;
import io.raftqueue.internal.queue.QueueState.PinningBodies;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.StoredMessage;
import io.raftqueue.internal.replica.call.ClientSession.Submission;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Ends leases and delays in time. They end with the first log entry after their time; if nobody writes one, the leader
 * does. The leader also appends a few old messages again when they keep the log from deleting many settled ones,
 * because the log frees space only in order.
 *
 * <p>Owned by the raft thread.
 */
final class DueDeliveries {
    /** Leases and delays that end within this time share one entry. */
    private static final long PASS_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** Reads wait no longer for what fell due without a leader: that may be much, or the disk full. */
    private static final long CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long REWRITE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long DEADLINE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /**
     * How many bytes of settled messages of all queues may stay on the disk because of older ones; one segment, if that is
     * less.
     */
    private static final long DEAD_BYTES = 16 << 20;

    /** As many when the disk is nearly full. */
    private static final long DEAD_BYTES_WHEN_FULL = 1 << 20;

    private static final int MOST_REWRITTEN = 1_000;
    private static final long MOST_REWRITTEN_BYTES = 1 << 20;

    private final ReplicaCore core;
    private CompletableFuture<Result> passing = CompletableFuture.completedFuture(new Result.Done());
    private CompletableFuture<Result> rewriting = passing;
    private long passedAt;
    private long rewroteAt;
    private long movedTo = -1;
    private long movedAt;

    DueDeliveries(ReplicaCore core) {
        this.core = core;
    }

    /** A leader's first entry was applied, with the time that passed without one. */
    void calendarMoved(long now) {
        movedTo = core.state().time();
        movedAt = now;
    }

    /** Whether something that fell due by then has not ended yet. A read would show it as it was before. */
    boolean areBehind(long now) {
        return movedTo >= 0 && now - movedAt < CATCH_UP_NANOS && core.state().due(movedTo) != null;
    }

    void tick(long now) {
        if (!core.ready()) {
            return;
        }
        // One entry ends a limited number of them; the next entry follows at once.
        boolean more = core.state().due(core.state().time()) != null;
        if (passing.isDone() && (more || now - passedAt >= PASS_NANOS)) {
            passedAt = now;
            String queue = core.state().due(core.wallClock.millis());
            if (queue != null) {
                passing = new CompletableFuture<>();
                submit(new PassTime(queue), passing, now);
            }
        }
        if (rewriting.isDone() && now - rewroteAt >= REWRITE_NANOS) {
            rewroteAt = now;
            long most = core.disk.figures().belowWatermark() ? DEAD_BYTES_WHEN_FULL : DEAD_BYTES;
            PinningBodies old =
                    core.state().pinning(Math.min(most, core.log.options().segmentBytes()), MOST_REWRITTEN);
            if (old != null && !old.bodies().isEmpty()) {
                CompletableFuture<Result> done = new CompletableFuture<>();
                rewriting = done;
                core.world.background().execute(() -> {
                    try {
                        rewrite(old, done);
                    } catch (RuntimeException | Error e) { // such as a lack of memory: a later tick tries again
                        done.completeExceptionally(e);
                        throw e;
                    }
                });
            }
        }
    }

    private void rewrite(PinningBodies old, CompletableFuture<Result> done) {
        List<Rewritten> rewritten = new ArrayList<>();
        long bytes = 0;
        for (StoredMessage message : old.bodies()) {
            byte[] body = core.log.body(message.bodyQueue(), message.body());
            if (body != null) { // else it was removed meanwhile
                rewritten.add(
                        new Rewritten(message.id(), message.bodyQueue(), message.body(), MessageCodec.decode(body)));
                bytes += body.length;
            }
            if (bytes >= MOST_REWRITTEN_BYTES) {
                break;
            }
        }
        core.world.raftThread().accept(() -> {
            if (rewritten.isEmpty()) {
                done.complete(new Result.Done());
            } else {
                submit(new Rewrite(old.queue(), old.queueUid(), rewritten), done, core.now());
            }
        });
    }

    /** Submits the command like a caller's. If it fails, a later tick tries again. */
    private void submit(Command command, CompletableFuture<Result> done, long now) {
        Submission call = new Submission(command, done, late -> {}, now + DEADLINE_NANOS, now);
        if (core.calls.enter(call)) {
            core.session.add(call);
        }
    }
}
