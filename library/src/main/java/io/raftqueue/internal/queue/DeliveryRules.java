package io.raftqueue.internal.queue;

import io.raftqueue.internal.queue.DeliveryCommand.Delivery;
import io.raftqueue.internal.queue.DeliveryCommand.Ending;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Applies the rules for leases, delays and dead letters within one batch.
 *
 * <p>A delivery is identified by its message and the log entry that leased it. It can be settled once, even after its
 * lease has expired, until the message is leased again or dead-lettered. Settling is idempotent, because the response
 * may be lost.
 */
final class DeliveryRules {
    /** The maximum number of expired messages that one entry removes from queue heads to reach deliverable ones. */
    private static final int MOST_HEADS = 10_000;

    /**
     * Once all queues together hold this many dead letters, untracked messages are dropped on expiry even if their
     * queue keeps expired messages. There can be any number of them if that setting was off when they were sent.
     */
    private static final int MOST_KEPT = 100_000;

    private final long index;
    private final long time;
    private final UUID node;
    private final LongSupplier uids;
    private final ChangeRuns runs;
    private final LongSupplier dead;

    /** See {@link Rules.Limits#maxExpirations}. */
    private final int most;

    /** The number of messages that {@link #processDue} has changed; a run dropped together counts as one. */
    private int ended;

    /** The number of expired messages that {@link #mayDeliver} has removed from queue heads. */
    private int expiredHeads;

    /**
     * @param index the index of the entry
     * @param time the cluster time of the entry
     * @param node the member that proposed the batch
     * @param deadLetters supplies the number of dead letters in all queues
     */
    DeliveryRules(long index, long time, UUID node, LongSupplier uids, ChangeRuns runs, LongSupplier dead, int most) {
        this.index = index;
        this.time = time;
        this.node = node;
        this.uids = uids;
        this.runs = runs;
        this.dead = dead;
        this.most = most;
    }

    /** Processes the leases, delays and TTLs that are due. Returns false if there were none. */
    boolean pass(Queue queue) {
        int before = ended;
        Tracked message = queue.tracked.nextDue(time);
        while (message != null && ended < most) {
            boolean leased = message.state == StoredState.LEASED;
            if (message.purged) {
                purge(queue, message);
            } else if (leased && failedTooOften(queue, message)) {
                setAside(queue, message, StoredState.FAILED);
            } else if (message.expires > 0 && message.expires <= time) {
                expire(queue, message);
            } else {
                ready(queue, message);
            }
            ended++;
            message = queue.tracked.nextDue(time);
        }
        ended += expireRange(queue, most - ended);
        return ended > before;
    }

    private int expireRange(Queue queue, int most) {
        boolean keep = queue.setting(Setting.KEEP_EXPIRED) == 1 && dead.getAsLong() < MOST_KEPT;
        return queue.expireRange(time, keep, most, runs);
    }

    /**
     * Whether the queue may deliver messages now. First expires messages at its head that {@link #processDue} did not
     * reach or that have been returned since.
     */
    boolean mayDeliver(Queue queue) {
        if (queue.setting(Setting.PAUSED) == 1) {
            return false;
        }
        while (queue.nextDue() <= time && queue.hasExpiredHead(time)) {
            if (expiredHeads == MOST_HEADS) {
                return false;
            }
            expiredHeads++;
            Tracked head = queue.trackedHead();
            if (head == null) {
                expireRange(queue, 1);
            } else {
                expire(queue, head);
            }
        }
        return true;
    }

    Result lease(Queue queue, DeliveryCommand.Lease lease) {
        long millis = lease.leaseMillis() == 0 ? queue.setting(Setting.LEASE) : lease.leaseMillis();
        int max = Math.min(lease.max(), QueueFigures.MOST_LEASED - queue.tracked.count(StoredState.LEASED));
        if (!mayDeliver(queue) || max <= 0) {
            return none(queue.uid());
        }
        List<Tracked> run = queue.readyRun(max, lease.maxBytes(), time);
        boolean known = !run.isEmpty();
        if (!known) {
            run = queue.track(max, lease.maxBytes(), time);
        }
        for (Tracked message : run) {
            deliver(queue, message);
            if (known) {
                queue.tracked.change(message, StoredState.LEASED, time + millis);
            } else {
                message.state = StoredState.LEASED;
                message.until = time + millis;
                queue.tracked.add(message);
            }
        }
        return leased(queue, run, index, millis);
    }

    /** Returns an empty lease result. */
    static Result.Leased none(long queueUid) {
        return new Result.Leased(queueUid, 0, 0, 0, 0, 0, 0, 0);
    }

    /**
     * @param run messages with consecutive ids and bodies, and equal delivery counts
     */
    private static Result.Leased leased(Queue queue, List<Tracked> run, long entry, long millis) {
        if (run.isEmpty()) {
            return none(queue.uid());
        }
        Tracked head = run.get(0);
        return new Result.Leased(
                queue.uid(), head.id, run.size(), head.bodyQueue, head.body, head.deliveries, entry, millis);
    }

    /** Returns the first run of these deliveries that can still be settled. */
    static Result.Leased open(Queue queue, Result.Leased leased) {
        List<Tracked> run = new ArrayList<>();
        for (long id = leased.firstId(); id < leased.firstId() + leased.count(); id++) {
            Tracked message = find(queue, new Delivery(id, leased.entry()));
            Tracked head = run.isEmpty() ? message : run.get(0);
            boolean follows = message != null
                    && head != null
                    && message.bodyQueue == head.bodyQueue
                    && message.body == head.body + run.size();
            if (follows) {
                run.add(message);
            } else if (!run.isEmpty()) {
                break;
            }
        }
        return leased(queue, run, leased.entry(), leased.leaseMillis());
    }

    private void deliver(Queue queue, Tracked message) {
        if (message.entry > 0) {
            message.again = true;
            queue.counters.redelivered++;
        }
        message.deliveries++;
        message.entry = index;
        message.fenced = false;
        message.holder = node;
    }

    Result ack(Queue queue, DeliveryCommand.Ack ack) {
        return settle(ack.deliveries(), delivery -> {
            Tracked message = find(queue, delivery);
            if (message != null) {
                queue.counters.acked++;
                queue.remove(message, true, runs);
                return true;
            }
            return queue.tracked.find(delivery.id()) == null && queue.wasEnded(delivery.id(), delivery.entry());
        });
    }

    /**
     * @param slot the batch slot of the error text, if any
     */
    Result nack(Queue queue, DeliveryCommand.Nack nack, int slot) {
        return settle(nack.deliveries(), delivery -> {
            Tracked message = find(queue, delivery);
            if (message == null) {
                return wasNacked(queue, delivery, nack.ending());
            }
            // Allowed even after the lease has expired, until the message is redelivered.
            endDelivery(queue, message, nack, slot);
            return true;
        });
    }

    private void endDelivery(Queue queue, Tracked message, DeliveryCommand.Nack nack, int slot) {
        if (message.purged) {
            purge(queue, message);
            return;
        }
        message.fenced = true;
        if (nack.error() != null) {
            queue.bodies.error(message, nack.error(), slot, uids, runs);
        }
        if (nack.ending() == Ending.REJECT) {
            setAside(queue, message, StoredState.REJECTED);
        } else if (nack.ending() == Ending.RELEASE) {
            message.deliveries--;
            ready(queue, message);
        } else if (failedTooOften(queue, message)) {
            setAside(queue, message, StoredState.FAILED);
        } else {
            long delay = nack.delayMillis() < 0 ? retryDelay(queue, message) : nack.delayMillis();
            if (delay == 0) {
                ready(queue, message);
            } else {
                queue.tracked.change(message, StoredState.DELAYED, time + delay);
            }
        }
    }

    /**
     * Returns an exponential backoff with up to 25% of deterministic jitter subtracted, so that messages that failed
     * together are not redelivered together.
     */
    private static long retryDelay(Queue queue, Tracked message) {
        long longest = queue.setting(Setting.MAX_RETRY_DELAY);
        long delay = queue.setting(Setting.RETRY_DELAY);
        for (int i = 1; i < message.deliveries && delay < longest; i++) {
            delay = Math.min(longest, 2 * delay);
        }
        delay = Math.min(longest, delay);
        long mixed = (message.id * 0x9E3779B97F4A7C15L + message.entry) * 0xBF58476D1CE4E5B9L;
        return delay - (delay / 4) * (mixed >>> 48) / (1 << 16);
    }

    Result extend(Queue queue, DeliveryCommand.Extend extend) {
        long millis = extend.leaseMillis() < 0 ? queue.setting(Setting.LEASE) : extend.leaseMillis();
        return settle(extend.deliveries(), delivery -> {
            Tracked message = find(queue, delivery);
            boolean held = message != null && message.state == StoredState.LEASED;
            if (message == null || !(held || (queue.tracked.isAvailable(message) && !message.hasExpired(time)))) {
                // The lease has expired, and since then the message has expired or another in its group has been
                // leased.
                return false;
            }
            long until = held ? message.until : 0;
            queue.tracked.change(message, StoredState.LEASED, Math.max(until, time + millis));
            return true;
        });
    }

    Result requeue(Queue queue, DeliveryCommand.Requeue requeue) {
        List<Tracked> dead = dead(queue, requeue.id(), Math.min(requeue.max(), DeliveryCommand.MOST_DEAD));
        for (Tracked message : dead) {
            message.deliveries = 0;
            queue.bodies.forgetError(message, runs);
            long usual = message.expires == 0 ? 0 : queue.setting(Setting.TIME_TO_LIVE);
            long life = message.timeToLive >= 0 ? message.timeToLive : usual;
            message.expires = life == 0 ? 0 : time + life;
            ready(queue, message);
        }
        return new Result.Requeued(dead.size());
    }

    /** Invalidates the earlier deliveries of a message that was taken and then returned. */
    void cameBack(Tracked message) {
        if (message.deliveries > 0) {
            message.entry = index;
            message.fenced = true;
            message.holder = node;
        }
    }

    Result delete(Queue queue, DeliveryCommand.Delete delete) {
        Tracked message = queue.tracked.find(delete.id());
        if (delete.onlyDead() && (message == null || !message.state.isDead())) {
            return new Result.Deleted(false);
        }
        if (message != null && message.state == StoredState.LEASED) {
            return new Result.Refused(Result.Refusal.LEASED);
        }
        if (message != null) {
            purge(queue, message);
            return new Result.Deleted(true);
        }
        boolean existed = queue.deleteFromRange(delete.id(), runs);
        queue.counters.purged += existed ? 1 : 0;
        return new Result.Deleted(existed);
    }

    Result purgeDead(Queue queue) {
        List<Tracked> dead = dead(queue, 0, DeliveryCommand.MOST_DEAD);
        dead.forEach(message -> purge(queue, message));
        return new Result.Purged(dead.size());
    }

    /**
     * @param id the id of one dead letter, or 0 for the first {@code max}
     */
    private static List<Tracked> dead(Queue queue, long id, int max) {
        List<Tracked> dead = new ArrayList<>();
        for (Tracked message : queue.tracked.from(id, StoredState.DEAD)) {
            if (dead.size() == max || (id > 0 && message.id != id)) {
                break;
            }
            dead.add(message);
        }
        return dead;
    }

    private static Result settle(List<Delivery> deliveries, Predicate<Delivery> one) {
        List<Integer> stale = new ArrayList<>();
        for (int i = 0; i < deliveries.size(); i++) {
            if (!one.test(deliveries.get(i))) {
                stale.add(i);
            }
        }
        return new Result.Settled(stale);
    }

    /** Returns the message if this is its latest delivery and can still be settled, otherwise null. */
    static @Nullable Tracked find(Queue queue, Delivery delivery) {
        Tracked message = queue.tracked.find(delivery.id());
        return message != null && message.entry == delivery.entry() && !message.fenced ? message : null;
    }

    /** Whether an earlier command, whose response may have been lost, already applied this nack. */
    private static boolean wasNacked(Queue queue, Delivery delivery, Ending ending) {
        Tracked message = queue.tracked.find(delivery.id());
        return message != null
                && message.entry == delivery.entry()
                && (ending == Ending.REJECT
                        ? message.state == StoredState.REJECTED
                        : message.state == StoredState.READY || message.state == StoredState.DELAYED);
    }

    private static boolean failedTooOften(Queue queue, Tracked message) {
        long most = queue.setting(Setting.MAX_DELIVERIES);
        return most > 0 && message.deliveries >= most;
    }

    private static void setAside(Queue queue, Tracked message, StoredState why) {
        message.fenced = true;
        queue.counters.setAside++;
        queue.tracked.change(message, why, 0);
    }

    private void expire(Queue queue, Tracked message) {
        if (queue.setting(Setting.KEEP_EXPIRED) == 1) {
            setAside(queue, message, StoredState.EXPIRED);
        } else {
            queue.counters.expired++;
            queue.remove(message, false, runs);
        }
    }

    private void ready(Queue queue, Tracked message) {
        queue.tracked.change(message, StoredState.READY, 0);
    }

    private void purge(Queue queue, Tracked message) {
        queue.counters.purged++;
        queue.remove(message, false, runs);
    }
}
