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
 * Expires leases and delays on time. They expire with the first log entry after their deadline; if there is no such
 * entry, the leader appends one. The leader also rewrites a few old messages when they prevent the log from deleting
 * many settled ones, because the log frees space only in order.
 *
 * <p>Owned by the Raft thread.
 */
final class DueDeliveries {
    /** Leases and delays that expire within this interval share one entry. */
    private static final long EXPIRY_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /**
     * The longest that reads wait for expirations that fell due without a leader: there may be many, or the disk may be
     * full.
     */
    private static final long CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long REWRITE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final long DEADLINE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** How many bytes of settled messages, over all queues, older messages may pin on disk. At most one segment. */
    private static final long MAX_GARBAGE_BYTES = 16 << 20;

    /** The same limit when the disk is nearly full. */
    private static final long MAX_GARBAGE_BYTES_WHEN_FULL = 1 << 20;

    private static final int MAX_REWRITE_MESSAGES = 1_000;
    private static final long MAX_REWRITE_BYTES = 1 << 20;

    private final ReplicaCore core;
    private CompletableFuture<Result> expiring = CompletableFuture.completedFuture(new Result.Done());
    private CompletableFuture<Result> rewriting = expiring;
    private long expiredAt;
    private long rewroteAt;
    private long movedTo = -1;
    private long movedAt;

    DueDeliveries(ReplicaCore core) {
        this.core = core;
    }

    /** Called when a leader's first entry has advanced the clock by the time that passed without a leader. */
    void onWallClockAdvanced(long now) {
        movedTo = core.state().time();
        movedAt = now;
    }

    /** Whether expirations that were due at that point are still pending, so that a read would be stale. */
    boolean isCatchingUp(long now) {
        return movedTo >= 0 && now - movedAt < CATCH_UP_NANOS && core.state().findDueQueue(movedTo) != null;
    }

    void tick(long now) {
        if (!core.ready()) {
            return;
        }
        // One entry expires a limited number of messages; the next entry follows immediately.
        boolean more = core.state().findDueQueue(core.state().time()) != null;
        if (expiring.isDone() && (more || now - expiredAt >= EXPIRY_INTERVAL_NANOS)) {
            expiredAt = now;
            String queue = core.state().findDueQueue(core.wallClock.millis());
            if (queue != null) {
                expiring = new CompletableFuture<>();
                submit(new PassTime(queue), expiring, now);
            }
        }
        if (rewriting.isDone() && now - rewroteAt >= REWRITE_NANOS) {
            rewroteAt = now;
            long limit = core.disk.stats().belowWatermark() ? MAX_GARBAGE_BYTES_WHEN_FULL : MAX_GARBAGE_BYTES;
            PinningBodies old = core.state()
                    .findPinningBodies(Math.min(limit, core.log.options().segmentBytes()), MAX_REWRITE_MESSAGES);
            if (old != null && !old.bodies().isEmpty()) {
                CompletableFuture<Result> done = new CompletableFuture<>();
                rewriting = done;
                core.env.background().execute(() -> {
                    try {
                        rewrite(old, done);
                    } catch (RuntimeException | Error e) { // for example, out of memory: a later tick retries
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
            if (bytes >= MAX_REWRITE_BYTES) {
                break;
            }
        }
        core.env.raftThread().accept(() -> {
            if (rewritten.isEmpty()) {
                done.complete(new Result.Done());
            } else {
                submit(new Rewrite(old.queue(), old.queueUid(), rewritten), done, core.now());
            }
        });
    }

    /** Submits the command like any other. If it fails, a later tick retries. */
    private void submit(Command command, CompletableFuture<Result> done, long now) {
        Submission call = new Submission(command, done, late -> {}, now + DEADLINE_NANOS, now);
        if (core.calls.admit(call)) {
            core.session.add(call);
        }
    }
}
