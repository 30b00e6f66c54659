package io.raftqueue.internal.model.backend;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a send to one queue needs an early lease of its own, how much memory that lease must reserve, and which kind of
 * {@link Waiters} gets it. The kinds take turns. Thread-safe.
 */
final class EarlyLeaseTurns {
    private record PendingSend(Future<?> result, long bytes) {}

    /** Finds the largest send in flight, which is the first: a send is dropped when a later one is at least as large. */
    @GuardedBy("this")
    private final ArrayDeque<PendingSend> largestSends = new ArrayDeque<>(2);

    /** The index of the kind that had the last turn. */
    @GuardedBy("this")
    private int lastKind;

    /** The newest early lease, or null once it has a result. */
    @GuardedBy("this")
    private @Nullable OpenCall<?> lastLease;

    /** The limits of {@link #lastLease}, minus the sends that it already serves. */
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
