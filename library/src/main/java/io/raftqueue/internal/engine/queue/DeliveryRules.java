package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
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
    /** The maximum number of messages that one entry removes from queue heads to reach deliverable ones. */
    private static final int MAX_REMOVED_HEADS = 10_000;

    /**
     * Once all queues together hold this many dead letters, untracked messages are dropped on expiry even if their
     * queue keeps expired messages. There can be any number of them if that setting was off when they were sent.
     */
    private static final int MAX_KEPT_EXPIRED = 100_000;

    /** The default limit for one payload. The state may know only a much weaker bound. */
    private static final long LARGE_PAYLOAD_BYTES = 1 << 20;

    private final long index;
    private final long time;
    private final UUID node;
    private final LongSupplier uids;
    private final ChangeRuns runs;
    private final LongSupplier deadLetterCount;

    private final Rules rules;

    /** See {@link Rules.Limits#maxExpirations}. */
    private final int limit;

    /** The number of messages that {@link #processDue} has changed; a run dropped together counts as one. */
    private int processed;

    /** The number of messages that {@link #mayDeliver} has removed from queue heads. */
    private int removedHeads;

    private long takenBytes;

    /**
     * @param index the index of the entry
     * @param time the cluster time of the entry
     * @param node the member that proposed the batch
     * @param deadLetters supplies the number of dead letters in all queues
     */
    DeliveryRules(
            long index,
            long time,
            UUID node,
            LongSupplier uids,
            ChangeRuns runs,
            LongSupplier deadLetters,
            Rules rules) {
        this.index = index;
        this.time = time;
        this.node = node;
        this.uids = uids;
        this.runs = runs;
        this.deadLetterCount = deadLetters;
        this.rules = rules;
        this.limit = rules.limits().maxExpirations();
    }

    /**
     * Processes the leases, delays, TTLs and outcomes that are due, and continues purges. Returns false if there was nothing to do.
     *
     * @param dueQueues the number of queues that have something due
     */
    boolean processDue(QueueData queue, int dueQueues) {
        int before = processed;
        int end = rules.has(Rule.ISOLATES_QUEUES) ? Math.min(limit, before + Math.max(1, limit / dueQueues)) : limit;
        // Half is reserved for the rate limits of tenants, or the many delays of one would stop them all.
        Tenants tenants = queue.tracked.tenants();
        processed += tenants == null ? 0 : tenants.processDue(time, (end - processed) / 2);
        TrackedMessage message = queue.tracked.nextDue(time);
        while (message != null && processed < end) {
            endLeaseOrDelay(queue, message);
            processed++;
            message = queue.tracked.nextDue(time);
        }
        processed += expireRange(queue, end - processed);
        processed += queue.releasePurged(end - processed, runs);
        processed += tenants == null ? 0 : tenants.processDue(time, end - processed);
        processed += queue.outcomes == null ? 0 : queue.outcomes.expire(end - processed, runs);
        TokenBucket rateLimit = queue.rateLimit();
        if (rateLimit != null && rateLimit.nextDue() <= time) {
            rateLimit.refill(time);
            return true;
        }
        return processed > before;
    }

    /** Handles a message whose lease, delay or TTL is over. */
    private void endLeaseOrDelay(QueueData queue, TrackedMessage message) {
        boolean leased = message.state == StoredState.LEASED;
        countExpiry(queue, message);
        if (message.purged) {
            purge(queue, message);
        } else if (leased && exceededMaxDeliveries(queue, message)) {
            deadLetter(queue, message, StoredState.FAILED);
        } else if (message.hasExpired(time)) {
            expire(queue, message);
        } else {
            makeReady(queue, message);
        }
    }

    private int expireRange(QueueData queue, int limit) {
        boolean keep = queue.setting(Setting.KEEP_EXPIRED) == 1
                && queue.range().nextDue() <= time // counting dead letters visits every queue
                && deadLetterCount.getAsLong() < MAX_KEPT_EXPIRED;
        return queue.expireRange(time, keep, diedAt(), limit, runs);
    }

    /**
     * Whether the queue may deliver messages now. First expires messages at its head that {@link #processDue} did not
     * reach or that have been returned since, and dead-letters those that have no delivery left.
     */
    private boolean mayDeliver(QueueData queue, DeliveryMode mode) {
        if (queue.setting(Setting.PAUSED) == 1) {
            return false;
        }
        while (true) {
            boolean expired = queue.nextDue() <= time && queue.hasExpiredHead(time, mode);
            if (!expired && !hasExhaustedHead(queue, mode)) {
                return true;
            } else if (removedHeads == MAX_REMOVED_HEADS) {
                return false;
            }
            removedHeads++;
            TrackedMessage head = queue.trackedHead(mode);
            if (head == null) {
                expireRange(queue, 1);
            } else if (expired) {
                expire(queue, head);
            } else {
                deadLetter(queue, head, StoredState.FAILED);
            }
        }
    }

    private static boolean hasExhaustedHead(QueueData queue, DeliveryMode mode) {
        TrackedMessage head = hasDeadLetterQueue(queue) ? queue.trackedHead(mode) : null;
        return head != null && isExhausted(queue, head);
    }

    /**
     * Whether a waiting message will be dead-lettered instead of delivered. Queues without a dead-letter queue keep the
     * released rule: it gets a delivery, even if the limit was lowered.
     */
    static boolean isExhausted(QueueData queue, TrackedMessage message) {
        return hasDeadLetterQueue(queue) && exceededMaxDeliveries(queue, message);
    }

    private static boolean hasDeadLetterQueue(QueueData queue) {
        return queue.settings().deadLetterQueue() != null;
    }

    Result take(QueueData queue, Command.Take take, BatchContext batch) {
        List<Result> parts = new ArrayList<>(1);
        fetch(
                queue,
                take.maxBytes() > 0 && rules.has(Rule.RECORDS_SIZES) ? queue.tracked.limitTake(take.max()) : take.max(),
                take.maxBytes(),
                take.multiRun(),
                DeliveryMode.TAKE,
                Integer.MAX_VALUE,
                null,
                run -> {
                    long bytes = take.maxBytes() > 0 || !run.tracked().isEmpty()
                            ? run.maxBytes()
                            : queue.range().maxBytesOfFirst(1);
                    takenBytes += Math.min(bytes, run.count() * LARGE_PAYLOAD_BYTES);
                    parts.add(queue.take(run, batch));
                });
        return parts.isEmpty() ? queue.emptyTake() : Result.Runs.of(parts);
    }

    /** Returns how large the payloads of this entry's takes may be. Without a byte limit, a run counts as its first message. */
    long takenBytes() {
        return takenBytes;
    }

    Result lease(QueueData queue, DeliveryCommand.Lease lease) {
        long millis = lease.leaseMillis() == 0 ? queue.setting(Setting.LEASE) : Math.max(0, lease.leaseMillis());
        int max = Math.min(lease.max(), freeLeases(queue));
        LeasedRuns inRuns = lease.pipelining().isEnabled() ? new LeasedRuns(queue, lease, time) : null;
        List<List<TrackedMessage>> fetched = new ArrayList<>(1);
        fetch(queue, max, lease.maxBytes(), lease.multiRun(), DeliveryMode.of(lease), mixesFrom(lease), inRuns, run -> {
            List<TrackedMessage> messages = lease(queue, run, lease, time + millis);
            fetched.add(messages);
            if (inRuns == null || inRuns.add(messages)) {
                messages.forEach(run.tracked().isEmpty() ? queue.tracked::add : queue.tracked::update);
            }
        });
        List<Result> parts = new ArrayList<>(fetched.size());
        for (List<TrackedMessage> messages : fetched) {
            if (inRuns != null) {
                inRuns.finish(messages);
            }
            TrackedMessage first = messages.get(0);
            parts.add(LeaseResults.of(queue, messages, index, millis, lease.epochMillis() > 0)
                    .withOrder(lease.forWorker() ? first.expirations : Result.Leased.NOT_REPORTED, first.runEnd));
            if (millis == 0) { // only now, or they would be leased again
                messages.forEach(message -> endInstantLease(queue, message));
            }
        }
        return parts.isEmpty() ? LeaseResults.empty(queue.uid()) : Result.Runs.of(parts);
    }

    /**
     * The consumer has had no time to acknowledge, so the last delivery must not move the message to the dead-letter queue
     * yet. As in SQS, the next attempt to deliver it does.
     */
    private void endInstantLease(QueueData queue, TrackedMessage message) {
        if (hasDeadLetterQueue(queue)) {
            countExpiry(queue, message);
            makeReady(queue, message);
        } else {
            endLeaseOrDelay(queue, message);
        }
    }

    private static int freeLeases(QueueData queue) {
        return queue.settings().maxLeased() - queue.tracked.count(StoredState.LEASED);
    }

    /**
     * Passes runs from the head to {@code remove}, within the limits of the command and the queue. All have the same
     * delivery count, so that a message that has failed before does not share a batch with new ones. Among tenants they may
     * differ, or the failures of one would shorten the fetches for all.
     *
     * @param mixesCountsFrom another exception: the delivery count from which counts may differ
     * @param inRuns selects the messages of a pipelined lease; otherwise null
     */
    private void fetch(
            QueueData queue,
            int max,
            long maxBytes,
            boolean multiRun,
            DeliveryMode mode,
            int mixesCountsFrom,
            @Nullable LeasedRuns inRuns,
            Consumer<HeadRun> remove) {
        Tenants tenants = queue.tracked.competingTenants();
        int mixesFrom = tenants != null && tenants.count() > 0 ? 0 : mixesCountsFrom;
        TokenBucket rateLimit = queue.rateLimit();
        int messagesLeft = max;
        if (rateLimit != null) {
            rateLimit.refill(time);
            messagesLeft = Math.min(max, rateLimit.tokens());
        }
        long bytesLeft = maxBytes;
        int deliveries = 0;
        for (int runs = 0; mayDeliver(queue, mode) && messagesLeft > 0; runs++) {
            HeadRun run = inRuns == null ? null : inRuns.continuation();
            long room = maxBytes == 0 ? Long.MAX_VALUE : bytesLeft;
            if (run == null || !mayFollow(run, deliveries, mixesFrom, room)) {
                run = inRuns == null
                        ? queue.headRun(messagesLeft, bytesLeft, time, mode)
                        : inRuns.head(messagesLeft, bytesLeft);
            }
            if (run.count() == 0 || (runs > 0 && !mayFollow(run, deliveries, mixesFrom, room))) {
                return;
            }
            deliveries = run.deliveries();
            messagesLeft -= run.count();
            bytesLeft -= maxBytes == 0 ? 0 : run.maxBytes();
            if (tenants != null) {
                tenants.onServed(run.tenant(), run.count(), time);
            }
            remove.accept(run);
            if (rateLimit != null) {
                rateLimit.consume(run.count());
            }
            if (!multiRun
                    || messagesLeft == 0
                    || runs + 1 == Result.Runs.MAX_PARTS
                    || (maxBytes > 0 && bytesLeft <= 0)) {
                return;
            }
        }
    }

    /** Only SQS asks for the time of the first delivery. It has no backoff, so a failing group would fill every receive alone. */
    private int mixesFrom(DeliveryCommand.Lease lease) {
        if (lease.forWorker()) {
            return 1;
        } else if (lease.leaseMillis() == DeliveryCommand.Lease.INSTANT && rules.has(Rule.MIXES_INSTANT_LEASES)) {
            return 0; // its messages stay at the head, and would otherwise hide all newer ones
        }
        return lease.pipelining().isEnabled() && lease.epochMillis() > 0 ? 0 : Integer.MAX_VALUE;
    }

    private static boolean mayFollow(HeadRun run, int deliveries, int mixesFrom, long room) {
        boolean alike = run.deliveries() == deliveries || Math.min(run.deliveries(), deliveries) >= mixesFrom;
        return alike && run.maxBytes() <= room;
    }

    /** Returns the messages as leased. The caller stores them. */
    private List<TrackedMessage> lease(QueueData queue, HeadRun run, DeliveryCommand.Lease lease, long until) {
        boolean alreadyTracked = !run.tracked().isEmpty();
        List<TrackedMessage> messages = alreadyTracked ? run.tracked() : queue.trackFirst(run.count());
        for (TrackedMessage message : messages) {
            deliver(queue, message);
            message.consumer = lease.consumer();
            if (lease.epochMillis() > 0 && message.firstDeliveredAtMillis == 0) {
                message.firstDeliveredAtMillis = lease.epochMillis();
            }
            message.state = StoredState.LEASED;
            message.until = until;
        }
        return messages;
    }

    private void deliver(QueueData queue, TrackedMessage message) {
        queue.leasedOnce = rules.has(Rule.RECORDS_FIRST_LEASE);
        if (message.runEnd > message.id) {
            fenceExpiredAfter(queue, message);
        }
        if (message.entry > 0) {
            message.redelivered = true;
            queue.counters.redelivered += message.released ? 0 : 1;
        }
        message.released = false;
        message.deliveries++;
        message.entry = index;
        message.fenced = false;
        message.runEnd = 0;
        message.holder = node;
    }

    /** A late ack for the rest of an expired run would leave the repeated message as the last one to be handled. */
    private static void fenceExpiredAfter(QueueData queue, TrackedMessage repeated) {
        if (find(queue, new Delivery(repeated.id, repeated.entry)) == null) {
            return; // an earlier message of this lease has fenced it, and the rest
        }
        for (TrackedMessage message : LeasedRuns.after(queue, repeated.id, repeated.entry, repeated.runEnd)) {
            if (message.state != StoredState.LEASED) {
                message.fence();
                queue.tracked.update(message);
            }
        }
    }

    Result ack(QueueData queue, DeliveryCommand.Ack ack) {
        return settle(ack.deliveries(), delivery -> ack(queue, delivery));
    }

    private boolean ack(QueueData queue, Delivery delivery) {
        TrackedMessage message = find(queue, delivery);
        if (message != null) {
            queue.counters.acked++;
            queue.acknowledge(message, runs);
            return true;
        }
        return queue.tracked.find(delivery.id()) == null && queue.wasAckedBy(delivery.id(), delivery.entry(), rules);
    }

    Result ackLeased(QueueData queue, List<Delivery> deliveries) {
        return settle(deliveries, delivery -> {
            TrackedMessage message = find(queue, delivery);
            return (message == null || message.state == StoredState.LEASED) && ack(queue, delivery);
        });
    }

    /** See {@link DeliveryCommand.SettleAnyDelivery}. */
    Result ackAny(QueueData queue, List<Delivery> deliveries) {
        return settle(deliveries, delivery -> {
            TrackedMessage message = findByEndedDelivery(queue, delivery);
            if (message == null) {
                return ack(queue, delivery);
            }
            queue.counters.acked++;
            queue.remove(message, OutcomeKind.DONE, runs); // so the latest receipt becomes stale
            return true;
        });
    }

    /** An earlier delivery cannot change the lease of a named consumer, which is no SQS client and relies on it. */
    Result setLeaseByAny(QueueData queue, DeliveryCommand.SettleAnyDelivery command) {
        return settle(command.deliveries(), delivery -> {
            TrackedMessage message = findByEndedDelivery(queue, delivery);
            Delivery latest =
                    message == null || message.consumer != null ? delivery : new Delivery(message.id, message.entry);
            var extend =
                    new DeliveryCommand.Extend(queue.name(), queue.uid(), List.of(latest), command.leaseMillis(), true);
            return extend(queue, extend).stale().isEmpty();
        });
    }

    /** Returns the message if {@link #find} does not, but a {@link DeliveryCommand.SettleAnyDelivery} accepts the delivery. */
    private static @Nullable TrackedMessage findByEndedDelivery(QueueData queue, Delivery delivery) {
        TrackedMessage message = queue.tracked.find(delivery.id());
        if (message == null || message.group != 0 || delivery.entry() <= queue.lastRequeueEntry) {
            return null;
        }
        boolean ended = delivery.entry() < message.entry || (delivery.entry() == message.entry && message.fenced);
        return ended ? message : null;
    }

    /**
     * @param slot the batch slot of the error text, if any
     */
    Result nack(QueueData queue, DeliveryCommand.Nack nack, int slot) {
        List<RunPosition> broken = new ArrayList<>(0);
        Result result = settle(nack.deliveries(), delivery -> {
            TrackedMessage message = find(queue, delivery);
            if (message == null) {
                return wasNacked(queue, delivery, nack.nackType());
            }
            if (nack.nackType() != NackType.RELEASE) {
                countFailure(queue, message);
                message.expirations = 0;
            }
            if (nack.nackType() != NackType.REJECT && message.runEnd > message.id) {
                broken.add(new RunPosition(message));
            }
            // Allowed even after the lease has expired, until the message is redelivered.
            endDelivery(queue, message, nack, slot);
            return true;
        });
        // Only now, because the command may itself settle later messages. One pass per run is enough.
        Set<List<Long>> visited = new LinkedHashSet<>();
        broken.sort(Comparator.comparingLong(RunPosition::id));
        for (RunPosition position : broken) {
            if (visited.add(List.of(position.entry(), position.runEnd()))) {
                releaseAfter(queue, position);
            }
        }
        return result;
    }

    /** Where a delivery was in its run, which the message forgets when the delivery ends. */
    private record RunPosition(long id, long entry, long runEnd) {
        RunPosition(TrackedMessage message) {
            this(message.id, message.entry, message.runEnd);
        }
    }

    /** Releases the rest of a run, so that none of it is acknowledged ahead of a message that returns. */
    private void releaseAfter(QueueData queue, RunPosition position) {
        for (TrackedMessage message : LeasedRuns.after(queue, position.id(), position.entry(), position.runEnd())) {
            if (message.purged) {
                purge(queue, message);
            } else {
                uncount(message);
                makeReady(queue, message);
            }
        }
    }

    private void endDelivery(QueueData queue, TrackedMessage message, DeliveryCommand.Nack nack, int slot) {
        if (message.purged) {
            purge(queue, message);
            return;
        }
        message.fence();
        if (nack.error() != null) {
            queue.bodies.setError(message, nack.error(), slot, uids, runs, rules);
        }
        if (nack.nackType() == NackType.REJECT) {
            deadLetter(queue, message, StoredState.REJECTED);
        } else if (nack.nackType() == NackType.RELEASE) {
            uncount(message);
            retryAfter(queue, message, rules.has(Rule.DELAYS_RELEASES) ? nack.delayMillis() : 0);
        } else if (exceededMaxDeliveries(queue, message)) {
            deadLetter(queue, message, StoredState.FAILED);
        } else {
            retryAfter(queue, message, nack.delayMillis() < 0 ? retryDelay(queue, message) : nack.delayMillis());
        }
    }

    private void retryAfter(QueueData queue, TrackedMessage message, long delay) {
        queue.tracked.setState(
                message, delay > 0 ? StoredState.DELAYED : StoredState.READY, delay > 0 ? time + delay : 0);
    }

    /**
     * Returns an exponential backoff with up to 25% of deterministic jitter subtracted, so that messages that failed
     * together are not redelivered together.
     */
    private static long retryDelay(QueueData queue, TrackedMessage message) {
        long maxDelay = queue.setting(Setting.MAX_RETRY_DELAY);
        long delay = queue.setting(Setting.RETRY_DELAY);
        for (int i = 1; i < message.deliveries && delay < maxDelay; i++) {
            delay = Math.min(maxDelay, 2 * delay);
        }
        delay = Math.min(maxDelay, delay);
        long mixed = (message.id * 0x9E3779B97F4A7C15L + message.entry) * 0xBF58476D1CE4E5B9L;
        return delay - (delay / 4) * (mixed >>> 48) / (1 << 16);
    }

    Result.Settled extend(QueueData queue, DeliveryCommand.Extend extend) {
        long millis = extend.leaseMillis() < 0 ? queue.setting(Setting.LEASE) : extend.leaseMillis();
        return settle(extend.deliveries(), delivery -> {
            TrackedMessage message = find(queue, delivery);
            boolean held = message != null && message.state == StoredState.LEASED;
            if (message == null
                    || !(held
                            || ((message.available || LeasedRuns.isNextInRun(queue, message))
                                    && !message.hasExpired(time)))) {
                // The lease has expired, and since then the message has expired or another in its group has been
                // leased.
                return false;
            }
            if (extend.exact() && millis == 0) {
                if (held) {
                    endLeaseOrDelay(queue, message);
                }
                return true;
            }
            if (!held && !hasFreeLeaseFor(queue, message)) {
                return false; // another message has taken its place
            }
            long until = held && !extend.exact() ? message.until : 0;
            queue.tracked.setState(message, StoredState.LEASED, Math.max(until, time + millis));
            return true;
        });
    }

    private static boolean hasFreeLeaseFor(QueueData queue, TrackedMessage message) {
        Tenants tenants = queue.tracked.tenants();
        return (queue.setting(Setting.MAX_LEASED) == 0 || freeLeases(queue) > 0)
                && (tenants == null || tenants.freeLeases(message.tenant, queue.tracked.count(StoredState.LEASED)) > 0);
    }

    Result requeue(QueueData queue, DeliveryCommand.Requeue requeue) {
        List<TrackedMessage> deadLetters =
                deadLetters(queue, requeue.id(), Math.min(requeue.max(), DeliveryCommand.MAX_DEAD_LETTERS));
        deadLetters.forEach(message -> requeue(queue, message));
        return new Result.Requeued(deadLetters.size());
    }

    /**
     * @param slot the batch slot of the new body
     */
    Result requeueEdited(QueueData queue, DeliveryCommand.RequeueEdited edit, int slot) {
        TrackedMessage message = queue.tracked.find(edit.id());
        if (message == null || !message.state.isDead()) {
            return new Result.Requeued(0);
        }
        queue.bodies.replace(message, edit.message(), slot, uids, runs, rules);
        message.tenant = queue.tracked.tenantOf(edit.message(), rules);
        requeue(queue, message);
        return new Result.Requeued(1);
    }

    private void requeue(QueueData queue, TrackedMessage message) {
        if (rules.has(Rule.RECORDS_REQUEUES)) {
            queue.lastRequeueEntry = index;
        }
        message.deliveries = 0;
        message.expirations = 0;
        queue.bodies.releaseError(message, runs);
        long defaultTtl = message.expires == 0 ? 0 : queue.setting(Setting.TIME_TO_LIVE);
        long ttl = message.timeToLive >= 0 ? message.timeToLive : defaultTtl;
        message.expires = ttl == 0 ? 0 : time + ttl;
        makeReady(queue, message);
    }

    Result makeReady(QueueData queue, DeliveryCommand.MakeReady command) {
        TrackedMessage message = queue.tracked.find(command.id());
        if (message == null || message.state == StoredState.READY || message.state.isDead()) {
            return new Result.Requeued(0);
        }
        var position = new RunPosition(message);
        if (message.state == StoredState.LEASED) {
            // Without the fence, the worker's next extension would renew the lease.
            uncount(message);
        }
        if (message.purged) {
            purge(queue, message);
        } else {
            makeReady(queue, message);
        }
        releaseAfter(queue, position);
        return new Result.Requeued(1);
    }

    /** Invalidates the earlier deliveries of a message that was taken and then returned. */
    void onReturned(QueueData queue, TrackedMessage message) {
        if (message.deliveries > 0) {
            message.entry = index;
            message.fence();
            message.holder = node;
            queue.tracked.update(message);
        }
    }

    Result delete(QueueData queue, DeliveryCommand.Delete delete) {
        TrackedMessage message = queue.tracked.find(delete.id());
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

    Result purgeDead(QueueData queue) {
        List<TrackedMessage> deadLetters = deadLetters(queue, 0, DeliveryCommand.MAX_DEAD_LETTERS);
        deadLetters.forEach(message -> purge(queue, message));
        return new Result.Purged(deadLetters.size());
    }

    /**
     * @param id the id of one dead letter, or 0 for the first {@code max}
     */
    private static List<TrackedMessage> deadLetters(QueueData queue, long id, int max) {
        List<TrackedMessage> deadLetters = new ArrayList<>();
        for (TrackedMessage message : queue.tracked.from(TrackedMessages.tags(StoredState.DEAD), id)) {
            if (deadLetters.size() == max || (id > 0 && message.id != id)) {
                break;
            }
            deadLetters.add(message);
        }
        return deadLetters;
    }

    private static Result.Settled settle(List<Delivery> deliveries, Predicate<Delivery> settleOne) {
        List<Integer> stale = new ArrayList<>();
        for (int i = 0; i < deliveries.size(); i++) {
            if (!settleOne.test(deliveries.get(i))) {
                stale.add(i);
            }
        }
        return new Result.Settled(stale);
    }

    /** Returns the message if this is its latest delivery and can still be settled, otherwise null. */
    static @Nullable TrackedMessage find(QueueData queue, Delivery delivery) {
        TrackedMessage message = queue.tracked.find(delivery.id());
        return message != null && message.entry == delivery.entry() && !message.fenced ? message : null;
    }

    /** Whether an earlier command, whose response may have been lost, already applied this nack. */
    private static boolean wasNacked(QueueData queue, Delivery delivery, NackType nackType) {
        TrackedMessage message = queue.tracked.find(delivery.id());
        return message != null
                && message.entry == delivery.entry()
                && (nackType == NackType.REJECT
                        ? message.state == StoredState.REJECTED
                        : message.state == StoredState.READY || message.state == StoredState.DELAYED);
    }

    private static boolean exceededMaxDeliveries(QueueData queue, TrackedMessage message) {
        long limit = queue.setting(Setting.MAX_DELIVERIES);
        return limit > 0 && message.deliveries >= limit;
    }

    /** Counts the end of a lease as a failure. A nack that follows the expiry of its lease is not counted again. */
    private void countFailure(QueueData queue, TrackedMessage message) {
        if (rules.has(Rule.RECORDS_FAILURES) && message.state == StoredState.LEASED && !message.cancelled) {
            queue.counters.failed++;
        }
    }

    private void countExpiry(QueueData queue, TrackedMessage message) {
        countFailure(queue, message);
        if (rules.has(Rule.RECORDS_ENDINGS) && message.state == StoredState.LEASED) {
            // An expired lease that is extended can expire again.
            message.expirations =
                    Math.min(message.expirations + 1, Math.min(message.deliveries, TrackedMessage.MAX_EXPIRATIONS));
        }
    }

    /** Takes back the latest delivery. */
    private void uncount(TrackedMessage message) {
        message.fence();
        message.deliveries--;
        message.released = rules.has(Rule.RECORDS_ENDINGS);
        message.expirations = Math.max(0, Math.min(message.expirations, message.deliveries));
    }

    private long diedAt() {
        return rules.has(Rule.RECORDS_FAILURES) ? time : 0;
    }

    private void deadLetter(QueueData queue, TrackedMessage message, StoredState reason) {
        message.fence();
        queue.bodies.releaseProgress(message, runs);
        queue.onDeadLettered(message.id, runs);
        queue.tracked.setState(message, reason, diedAt());
    }

    private void expire(QueueData queue, TrackedMessage message) {
        if (queue.setting(Setting.KEEP_EXPIRED) == 1) {
            deadLetter(queue, message, StoredState.EXPIRED);
        } else {
            queue.counters.expired++;
            queue.remove(message, OutcomeKind.EXPIRED, runs);
        }
    }

    private void makeReady(QueueData queue, TrackedMessage message) {
        queue.tracked.setState(message, StoredState.READY, 0);
    }

    private void purge(QueueData queue, TrackedMessage message) {
        queue.purge(message, runs);
    }
}
