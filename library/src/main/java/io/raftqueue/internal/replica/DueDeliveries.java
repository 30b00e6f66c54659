package io.raftqueue.internal.replica;

import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.DeliveryCommand.PassTime;
import io.raftqueue.internal.queue.DeliveryCommand.Rewrite;
import io.raftqueue.internal.queue.DeliveryCommand.Rewritten;
import io.raftqueue.internal.queue.MessageCodec;
import io.raftqueue.internal.queue.QueueState.PinningBodies;
import io.raftqueue.internal.queue.StoredMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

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

    /** How many bytes of settled messages, over all queues, older messages may pin on disk. At most one segment. */
    private static final long MAX_GARBAGE_BYTES = 16 << 20;

    /** The same limit when the disk is nearly full. */
    private static final long MAX_GARBAGE_BYTES_WHEN_FULL = 1 << 20;

    private static final int MAX_REWRITE_MESSAGES = 1_000;
    private static final long MAX_REWRITE_BYTES = 1 << 20;

    private final ReplicaCore core;
    private final OwnCommand expiring;
    private final OwnCommand rewriting;
    private final DeadLetterMover deadLetters;
    private long expiredAt;
    private long rewroteAt;
    private long movedTo = -1;
    private long movedAt;

    DueDeliveries(ReplicaCore core) {
        this.core = core;
        this.expiring = new OwnCommand(core);
        this.rewriting = new OwnCommand(core);
        this.deadLetters = new DeadLetterMover(core);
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
        // A rate limit cannot wait for the interval either, or its queue would stay below the rate.
        boolean more = core.state().findDueQueue(core.state().time()) != null
                || core.state().awaitsRefill(core.wallClock.millis());
        if (expiring.isDone() && (more || now - expiredAt >= EXPIRY_INTERVAL_NANOS)) {
            expiredAt = now;
            String queue = core.state().findDueQueue(core.wallClock.millis());
            if (queue != null) {
                expiring.submit(new PassTime(queue), now);
            }
        }
        deadLetters.tick(now);
        if (rewriting.isDone() && now - rewroteAt >= REWRITE_NANOS) {
            rewroteAt = now;
            long limit = core.disk.stats().belowWatermark() ? MAX_GARBAGE_BYTES_WHEN_FULL : MAX_GARBAGE_BYTES;
            PinningBodies old = core.state()
                    .findPinningBodies(Math.min(limit, core.log.options().segmentBytes()), MAX_REWRITE_MESSAGES);
            if (old != null && !old.bodies().isEmpty()) {
                rewriting.prepareAndSubmit(() -> read(old));
            }
        }
    }

    private @Nullable Command read(PinningBodies old) {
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
        return rewritten.isEmpty() ? null : new Rewrite(old.queue(), old.queueUid(), rewritten);
    }
}
