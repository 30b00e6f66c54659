package io.raftqueue.internal.backend;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.command.DeliveryCommand.Lease;
import io.raftqueue.internal.command.ReplicatedQueueStats;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Decides who gets the early lease behind a send to one queue. The kinds of {@link Waiters} on this member take turns.
 *
 * <p>Other members never see a message that is leased early, and their idle consumers write nothing that would reveal them. So
 * one round in {@link #period} gets no early lease, and all members compete for its messages. A round lasts from a send until that
 * send is applied. The period is short while other members remove messages from the queue, by acks or takes, and doubles while they
 * do not. Thread-safe.
 */
final class EarlyLeaseTurns {
    /** Most messages, and so the median, still take one commit. */
    static final int MIN_PERIOD = 3;

    static final int FIRST_PERIOD = 32;

    /** Without workers on other members, the 99th percentile is one commit. */
    static final int MAX_PERIOD = 256;

    private record PendingSend(Future<?> result, long bytes) {}

    @GuardedBy("this")
    private int period = FIRST_PERIOD;

    /** The first send of the current round. */
    @GuardedBy("this")
    private @Nullable Future<?> roundStart;

    /** The number of rounds since the last open one, which is 0 during an open round. */
    @GuardedBy("this")
    private int earlyRounds;

    /** The removals that were last seen or that this member accounts for, including its {@link #pendingRemovals}. */
    @GuardedBy("this")
    private long knownRemovals;

    /** How many messages this member's acks and takes without a result may remove. */
    @GuardedBy("this")
    private long pendingRemovals;

    /** The sends that may not be applied yet and are larger than all later ones, oldest first. */
    @GuardedBy("this")
    private final ArrayDeque<PendingSend> largestSends = new ArrayDeque<>(2);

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
        this.knownRemovals = removals(stats);
    }

    private static long removals(ReplicatedQueueStats stats) {
        return stats.deliveries().acked() + stats.taken();
    }

    synchronized void onRemovalSubmitted(int messages) {
        pendingRemovals += messages;
        knownRemovals += messages;
    }

    /** Forgets what an ack or take of this member has not removed, which would hide as many removals by other members. */
    synchronized void onRemovalDone(int messages, ReplicatedQueueStats stats) {
        pendingRemovals -= messages;
        knownRemovals = Math.min(knownRemovals, removals(stats) + pendingRemovals);
    }

    /** Returns whether all members compete for the messages of this send. */
    synchronized boolean leavesOpen(ReplicatedQueueStats stats, Future<?> send) {
        if (removals(stats) > knownRemovals) {
            knownRemovals = removals(stats);
            period = MIN_PERIOD;
        }
        if (roundStart == null || roundStart.isDone()) {
            roundStart = send;
            if (++earlyRounds >= period) {
                earlyRounds = 0;
                period = Math.min(MAX_PERIOD, 2 * period);
            }
        }
        return earlyRounds == 0;
    }

    /**
     * Records a send, and returns what its lease must reserve memory for. If an earlier send got no lease, this lease returns
     * that message instead, whose size the queue's stats do not show yet.
     */
    synchronized Incoming onSend(Incoming incoming, Future<?> send) {
        while (!largestSends.isEmpty() && largestSends.getFirst().result.isDone()) {
            largestSends.removeFirst();
        }
        while (!largestSends.isEmpty() && largestSends.getLast().bytes <= incoming.bytes()) {
            largestSends.removeLast();
        }
        largestSends.addLast(new PendingSend(send, incoming.bytes()));
        return new Incoming(incoming.stats(), incoming.messages(), largestSends.getFirst().bytes);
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
