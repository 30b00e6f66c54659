package io.raftqueue.internal.node.worker;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One invocation of a handler, from the arrival of its first message until the handler returns.
 *
 * @param <M> the message type
 */
final class Invocation<M extends HeldMessage> {
    private static final int MAX_BATCH_BYTES = 4 << 20;

    enum State {
        /** In the buffer. */
        WAITING,
        /** Its handler is running, and its leases are extended. */
        RUNNING,
        /** Its handler has exceeded {@code maxRun}, and its leases are left to expire. */
        OVERDUE,
        /** Its handler was interrupted at the drain timeout. Its leases are still extended, and released if it ends in time. */
        INTERRUPTED,
        /** Closing no longer waits for its handler. The worker neither extends nor settles its messages. */
        ABANDONED,
        /** Its handler has returned. */
        RETURNED
    }

    /** When its first message was requested. */
    final long requestedAt;

    final long arrivedAt;

    /** Whether it was leased before a handler was free for it. */
    final boolean prefetched;

    /** The tenant of its first message. */
    final @Nullable String tenant;

    /** The messages, which no longer change once the handler has started. */
    final List<M> messages = new ArrayList<>(1);

    /** The invocation that may start when this one has succeeded, because it continues an ordered sequence of messages. */
    @Nullable
    Invocation<M> next;

    State state = State.WAITING;
    long startedAt;

    /** How many more messages the batch can hold. */
    int room;

    /** The total size of the messages that were added. */
    long bytes;

    Invocation(M first, int room, boolean prefetched, long requestedAt, long now) {
        this.requestedAt = requestedAt;
        this.arrivedAt = now;
        this.prefetched = prefetched;
        this.tenant = first.tenant();
        this.room = room;
        this.bytes = first.size();
        messages.add(first);
    }

    /** Adds the message to this batch, unless it does not fit or the queue was recreated in between. */
    boolean tryAdd(M next) {
        if (room == 0
                || bytes + next.size() > MAX_BATCH_BYTES
                || messages.get(0).queueUid() != next.queueUid()) {
            return false;
        }
        messages.add(next);
        bytes += next.size();
        room--;
        return true;
    }

    /** Returns whether its handler is running, and the worker keeps its leases from expiring. */
    boolean isExtended() {
        return state == State.RUNNING || state == State.INTERRUPTED;
    }

    /** Returns whether its handler was still running at the drain timeout. */
    boolean hasOutlastedDrain() {
        return state == State.INTERRUPTED || state == State.ABANDONED;
    }

    /** Returns whether another consumer may have received one of its messages by now. */
    boolean isLeaseOver(long now) {
        for (int i = 0; i < messages.size(); i++) {
            if (messages.get(i).leaseDeadline() - now <= 0) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether a message of a run has been redelivered or removed, so that those behind it are out of turn. */
    boolean hasStaleMessageOfRun() {
        for (int i = 0; i < messages.size(); i++) {
            if (messages.get(i).runEnd() != 0 && messages.get(i).hasEnded()) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether one of its messages is known to be cancelled, so that no handler may start it. */
    boolean hasCancelledMessage() {
        for (int i = 0; i < messages.size(); i++) {
            if (messages.get(i).isCancelled()) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether it has a later message in the run of one of these, which are keyed by their run's end. */
    boolean continuesAny(Map<Long, M> earlier) {
        for (M message : messages) {
            M before = earlier.get(message.runEnd());
            if (before != null && before.id() < message.id()) {
                return true;
            }
        }
        return false;
    }

    M last() {
        return messages.get(messages.size() - 1);
    }

    /** Returns whether the handler has nacked or released one of its messages. */
    boolean isAnyReturned() {
        for (int i = 0; i < messages.size(); i++) {
            if (messages.get(i).isReturned()) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the messages of a batch that may be acknowledged. Those behind one that the handler nacked or released go to
     * {@code givenUp}, or their ack could arrive first.
     */
    List<M> withoutOvertaking(List<M> candidates, List<M> givenUp) {
        Set<M> behind = HeldMessage.behindReturned(messages);
        candidates.stream().filter(behind::contains).forEach(givenUp::add);
        return candidates.stream().filter(each -> !behind.contains(each)).toList();
    }

    /** Names at least one message for the log. */
    static String describe(List<?> messages) {
        return messages.get(0) + (messages.size() == 1 ? "" : " with " + (messages.size() - 1) + " more");
    }
}
