package io.raftqueue.internal.backend;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.command.DeliveryCommand.Lease;
import io.raftqueue.internal.command.ReplicatedQueueStats;
import java.util.List;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Decides who gets the early lease behind a send to one queue. The kinds of {@link Waiters} on this member take turns.
 *
 * <p>Other members never see a message that is leased early, and their idle workers write nothing that would reveal them. So
 * one send in {@link #period} gets no early lease, and all members compete for it. The period is short while other members
 * acknowledge messages of the queue, and doubles while they do not. Thread-safe.
 */
final class EarlyLeaseTurns {
    /** Most messages, and so the median, still take one commit. */
    static final int MIN_PERIOD = 3;

    static final int FIRST_PERIOD = 32;

    /** Without workers on other members, the 99th percentile is one commit. */
    static final int MAX_PERIOD = 256;

    final long queueUid;

    @GuardedBy("this")
    private int period = FIRST_PERIOD;

    /** The first send of the last open round. The round lasts until it is applied, or a later lease would take its message. */
    @GuardedBy("this")
    private @Nullable Future<?> opening;

    /** The number of sends in that round. */
    @GuardedBy("this")
    private long openSends = 1;

    /** The number of sends since that round. */
    @GuardedBy("this")
    private long earlySends;

    /** The queue's count of acks when it was last seen, or more, if this member has submitted acks since. */
    @GuardedBy("this")
    private long knownAcks;

    @GuardedBy("this")
    private int lastKind;

    /** The call of the last early lease. */
    @GuardedBy("this")
    private @Nullable OpenCall<?> lastLease;

    /** How much more that lease can return than the sends before it bring. */
    @GuardedBy("this")
    private long spareMessages;

    @GuardedBy("this")
    private long spareBytes;

    EarlyLeaseTurns(ReplicatedQueueStats stats) {
        this.queueUid = stats.uid();
        this.knownAcks = stats.deliveries().acked();
    }

    synchronized void onOwnAcks(int messages) {
        knownAcks += messages;
    }

    /** Returns whether all members compete for the messages of this send. */
    synchronized boolean leavesOpen(ReplicatedQueueStats stats, Future<?> send) {
        if (stats.deliveries().acked() > knownAcks) {
            knownAcks = stats.deliveries().acked();
            period = MIN_PERIOD;
        }
        if (opening != null && !opening.isDone()) {
            openSends++;
            return true;
        }
        opening = null;
        if (++earlySends <= (period - 1) * openSends) {
            return false;
        }
        opening = send;
        openSends = 1;
        earlySends = 0;
        period = Math.min(MAX_PERIOD, 2 * period);
        return true;
    }

    synchronized void onEarlyLease(OpenCall<?> call, Lease lease, Incoming incoming) {
        lastLease = call;
        spareMessages = (long) lease.max() - incoming.messages();
        spareBytes = (lease.maxBytes() == 0 ? Long.MAX_VALUE : lease.maxBytes()) - incoming.bytes();
    }

    /** Drops the reference to a call that has a result, and with it that to its consumer. */
    synchronized void onLeaseDone(OpenCall<?> call) {
        lastLease = lastLease == call ? null : lastLease;
    }

    /** Returns whether the last lease will follow these sends too, and has room for their messages. */
    synchronized boolean tryJoinLastLease(Incoming incoming) {
        boolean joins = lastLease != null
                && lastLease.trailsSends
                && incoming.messages() <= spareMessages
                && incoming.bytes() <= spareBytes;
        if (joins) {
            spareMessages -= incoming.messages();
            spareBytes -= incoming.bytes();
        }
        return joins;
    }

    /** Returns the next kind that has a waiter for the queue, or null. */
    synchronized @Nullable Waiters next(List<Waiters> kinds, String queue) {
        for (int i = 0; i < kinds.size(); i++) {
            lastKind = (lastKind + 1) % kinds.size();
            if (kinds.get(lastKind).hasWaiter(queue)) {
                return kinds.get(lastKind);
            }
        }
        return null;
    }
}
