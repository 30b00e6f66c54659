package io.raftqueue.internal.model.backend;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * The state of one queue's early leases, which are submitted right behind a send so that both share a commit. It tracks whether
 * the last lease can cover a further send, how much memory the next must reserve, and which kind of {@link Waiters} is next in
 * the round robin. Thread-safe.
 */
final class EarlyLeaseTurns {
    private record PendingSend(Future<?> result, long bytes) {}

    /** A sliding maximum of the sends in flight: their sizes decrease, so the first is the largest. */
    @GuardedBy("this")
    private final ArrayDeque<PendingSend> largestSends = new ArrayDeque<>(2);

    /** The index of the kind that had the last turn. */
    @GuardedBy("this")
    private int lastKind;

    /** The newest early lease, or null once it has a result. */
    @GuardedBy("this")
    private @Nullable OpenCall<?> lastLease;

    /** How many more messages and bytes {@link #lastLease} can deliver. */
    @GuardedBy("this")
    private long spareMessages;

    @GuardedBy("this")
    private long spareBytes;

    /**
     * Records a send, and returns it with the size of the largest send in flight. Its lease must reserve that much memory,
     * because it may get the message of an earlier send, which the queue's stats do not include yet.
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

    /** Forgets a completed lease, so that its consumer can be garbage collected. */
    @SuppressWarnings("ReferenceEquality")
    synchronized void onLeaseDone(OpenCall<?> call) {
        lastLease = lastLease == call ? null : lastLease;
    }

    /** Lets the newest lease serve these sends too. Returns false if it is full, or can no longer be placed behind them. */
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
