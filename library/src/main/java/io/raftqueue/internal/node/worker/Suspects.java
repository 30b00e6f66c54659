package io.raftqueue.internal.node.worker;

import java.util.List;

/**
 * The part of {@link WorkerMachine} that keeps a message that crashes its process from dead-lettering others. A crash
 * costs every message that the process holds a delivery, so all messages whose leases expired are suspects. With each
 * further expiry, a worker holds fewer of them at once, and it holds a last attempt alone.
 *
 * <p>While the number is limited, the worker works in rounds: it leases again only when the suspects are settled,
 * because a message that it held for a moment could be on its last attempt.
 *
 * @param <M> the message type
 */
final class Suspects<M extends HeldMessage> {
    private static final int UNLIMITED = Integer.MAX_VALUE;

    private final Quarantine quarantine;
    private final InvocationBuffer<M> buffer;
    private final HandlerTasks<M> tasks;

    /** The number of suspects that the worker may hold, according to the last response. */
    private int limit = UNLIMITED;

    private int maxDeliveries;

    Suspects(Quarantine quarantine, InvocationBuffer<M> buffer, HandlerTasks<M> tasks) {
        this.quarantine = quarantine;
        this.buffer = buffer;
        this.tasks = tasks;
    }

    boolean areLimited() {
        return limit != UNLIMITED;
    }

    int limit() {
        return limit;
    }

    /**
     * Sets the limit from a response, and returns how many of its first messages the worker may keep.
     *
     * @param capacity the number of messages that the worker's handlers can run at once
     */
    int admit(List<M> messages, int capacity, int deliveryLimit, long now) {
        maxDeliveries = deliveryLimit;
        limit = UNLIMITED;
        int earlier = -1;
        int admitted = 0;
        for (int i = 0; i < messages.size(); i++) {
            if (messages.get(i).expirations() > 0) {
                earlier = earlier < 0 ? held(now) : earlier;
                limit = Math.min(limit, limitFor(messages.get(i), capacity));
                if (earlier + ++admitted > limit || (limit == 1 && !quarantine.tryEnter(this))) {
                    return i;
                }
            }
        }
        return messages.size();
    }

    /** One expiry is an ordinary crash, which limits only the {@link Prefetch}. Each further one leaves a quarter. */
    private int limitFor(M suspect, int capacity) {
        if (suspect.isLastAttempt(maxDeliveries)) {
            return 1;
        }
        int repeats = Math.min(suspect.expirations() - 1, Integer.SIZE / 2 - 1);
        return repeats == 0 ? UNLIMITED : Math.max(1, capacity >> (2 * repeats));
    }

    /** Counts the suspects that the worker holds. */
    int held(long now) {
        int count = 0;
        for (Invocation<M> invocation : buffer) {
            count += count(invocation, now);
        }
        for (Task<M> task : tasks.running()) {
            count += count(task.invocation(), now);
        }
        return count;
    }

    /**
     * Counts the suspects of an invocation. A slow handler must not idle the other slots, so its messages count for the length of
     * one lease, except for the last attempt of a repeated suspect.
     */
    private int count(Invocation<M> invocation, long now) {
        int count = 0;
        for (M message : invocation.messages) {
            boolean counts = switch (invocation.state) {
                case WAITING -> true;
                case RUNNING ->
                    now - invocation.startedAt < message.leaseNanos()
                            || (message.expirations() > 1 && message.isLastAttempt(maxDeliveries));
                default -> false;
            };
            count += counts && message.expirations() > 0 ? 1 : 0;
        }
        return count;
    }

    boolean occupiesQuarantine() {
        return quarantine.isOccupiedBy(this);
    }

    /** Whether the next suspect would be refused, because another worker of this process is running one alone. */
    boolean awaitsQuarantine() {
        return limit == 1 && !quarantine.isFree();
    }

    void leaveQuarantine() {
        quarantine.leave(this);
    }
}
