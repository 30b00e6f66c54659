package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.OutcomeStats;
import io.raftqueue.internal.model.command.QueueMetadata;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.Scheduling;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.TopicStats;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The state of one queue. Most messages are stored as a range of ids with aggregate sizes. A message has its own
 * {@link TrackedMessage} if it was leased or returned, has its own delay, group, TTL, priority, name or tenant,
 * or is dead-lettered on expiry. Ready messages are delivered by descending priority, then by the turn of their
 * {@linkplain Tenants tenant}, and then by id.
 */
final class QueueData {
    private final String name;
    private final long uid;
    private final MessageIdRange range;
    final TrackedMessages tracked;

    final MessageBodies bodies;

    /** Shared by all queues. */
    private final SettledDeliveries settled;

    /** Oldest first. Empty before level 8. */
    final List<PurgedMessages> purges = new ArrayList<>(0);

    ReturnableIds returnable = new ReturnableIds();
    final Counters counters;

    /** Empty before level 8. */
    final RedriveTasks redrives = new RedriveTasks();

    /** Changed by {@link #setSettings}, except while a snapshot is read. */
    ReplicatedQueueStats.Settings settings = ReplicatedQueueStats.Settings.INITIAL;

    private QueueMetadata metadata = QueueMetadata.NONE;

    /** The heap bytes of the labels, cached because they are read often. */
    private long labelBytes;

    /** The log entry that last requeued a dead letter, or 0. Not recorded before level 8. */
    long lastRequeueEntry;

    /** Null unless the queue has a rate limit. */
    @Nullable
    TokenBucket rateLimit;

    /** Null unless the queue has subscriptions. */
    @Nullable
    Topic topic;

    /** Null until the queue first keeps outcomes. */
    @Nullable
    OutcomeTable outcomes;

    /** Not recorded before level 9. */
    boolean leasedOnce;

    /** What {@link Queues} has last indexed: {@link #nextDue} and {@link #heapBytes}. */
    long indexedDue = Long.MAX_VALUE;

    long indexedBytes;

    QueueData(String name, long uid, long firstId, Queues queues) {
        this(
                name,
                uid,
                new MessageIdRange(firstId, new Backlog(queues.level(), queues.bucketBudget)),
                new Counters(),
                queues.settled);
        upgradeToLevel6(queues.rules());
    }

    /** Creates a queue in which no message was ever leased or returned. */
    QueueData(String name, long uid, MessageIdRange range, Counters counters, SettledDeliveries settled) {
        this(name, uid, range, new TrackedMessages(uid), new MessageBodies(uid, range), counters, settled);
    }

    QueueData(
            String name,
            long uid,
            MessageIdRange range,
            TrackedMessages tracked,
            MessageBodies bodies,
            Counters counters,
            SettledDeliveries settled) {
        this.name = name;
        this.uid = uid;
        this.range = range;
        this.tracked = tracked;
        this.bodies = bodies;
        this.settled = settled;
        this.counters = counters;
    }

    String name() {
        return name;
    }

    long uid() {
        return uid;
    }

    MessageIdRange range() {
        return range;
    }

    long nextId() {
        return range.nextId();
    }

    /** Returns the log's number for the body of the next message. */
    long nextBody() {
        return bodies.number(nextId());
    }

    /** Advances the next id by {@code ids}. */
    void skipIds(long ids) {
        range.skip(ids);
    }

    /**
     * Returns when the next lease, delay, TTL or outcome expires or the rate limit allows deliveries again, or
     * {@link Long#MAX_VALUE} for never. An unfinished purge is due at once.
     */
    long nextDue() {
        long next = isReleasingPurged() ? 0 : Math.min(tracked.nextDue(), range.nextDue());
        next = outcomes == null ? next : Math.min(next, outcomes.nextDue());
        return rateLimit == null ? next : Math.min(next, rateLimit.nextDue());
    }

    @Nullable
    TokenBucket rateLimit() {
        return rateLimit;
    }

    /** Whether messages wait only for an entry at this time to refill a rate limit. */
    boolean awaitsRefill(long time) {
        Tenants tenants = tracked.tenants();
        boolean refills =
                (rateLimit != null && rateLimit.nextDue() <= time) || (tenants != null && tenants.awaitsRefill(time));
        return refills && (!range.isEmpty() || tracked.hasAvailable());
    }

    long setting(Setting setting) {
        return settings.get(setting);
    }

    private Tenants.@Nullable Choice chooseTenant(DeliveryMode mode) {
        return mode.trackedOnly() && !range.isEmpty()
                ? tracked.chooseTenantBefore(mode.kind(), range.firstId())
                : tracked.chooseTenant(mode.kind(), !range.isEmpty());
    }

    /** Returns the next message to deliver if it is tracked; null if it is in the range or none can be delivered. */
    @Nullable
    TrackedMessage trackedHead(DeliveryMode mode) {
        return trackedHead(chooseTenant(mode));
    }

    private @Nullable TrackedMessage trackedHead(Tenants.@Nullable Choice choice) {
        TrackedMessage ready = choice == null ? null : tracked.firstReady(choice);
        if (ready == null || ready.tenant != Tenants.NONE || ready.priority > 0) {
            return ready;
        }
        return ready.id < range.firstId() || range.isEmpty() ? ready : null;
    }

    /** Whether the next message to deliver has expired. */
    boolean hasExpiredHead(long time, DeliveryMode mode) {
        TrackedMessage head = trackedHead(mode);
        long expires = head == null ? range.expires(range.firstId()) : head.expires;
        return expires > 0 && expires <= time;
    }

    /** Returns the number of messages, excluding dead letters. */
    long liveCount() {
        return range.count() + tracked.size() - tracked.dead();
    }

    long bytes() {
        return range.bytes() + tracked.liveBytes();
    }

    /** Returns the approximate size of the messages, dead letters and error texts in the log. */
    long logBytes() {
        return tracked.logBytes() + BodyQueue.estimatedLogBytes(range.count(), range.storedBytes());
    }

    /** Returns the heap bytes of the queue's labels and subscriptions. */
    long labelHeapBytes() {
        return labelBytes + (topic == null ? 0 : topic.heapBytes());
    }

    long sent() {
        return range.count() + tracked.size() + counters.removed();
    }

    boolean hasCapacityFor(long messages, long bytes) {
        long maxMessages = setting(Setting.MAX_MESSAGES);
        long maxBytes = setting(Setting.MAX_BYTES);
        return (maxMessages == 0 || messages <= maxMessages - liveCount())
                && (maxBytes == 0 || bytes <= maxBytes - bytes());
    }

    /** Adds a message. No waiting message may have its name. */
    void add(SendingCommand.OutgoingMessage sending, long time, Rules rules) {
        OutcomeRules.recordKey(this, sending.message(), nextId(), rules);
        store(sending, time, rules);
    }

    private void store(SendingCommand.OutgoingMessage sending, long time, Rules rules) {
        MessageBody message = sending.message();
        Scheduling scheduling = sending.scheduling();
        long delay = sending.delayMillis();
        long timeToLive = sending.timeToLiveMillis();
        String group = rules.has(Rule.GROUPS) ? message.group() : null;
        long wait = settings.delay(group != null, delay);
        long ttl = timeToLive >= 0 ? timeToLive : setting(Setting.TIME_TO_LIVE);
        boolean limited = setting(Setting.MAX_BYTES) > 0;
        long expires = ttl == 0 ? 0 : time + ttl;
        long tenant = tracked.tenantOf(message, rules);
        if (scheduling.priority() == 0
                && tenant == Tenants.NONE
                && !scheduling.isNamed()
                && !settings.requiresTracking(group != null, delay, timeToLive)) {
            range.add(message.size(), rules.metadataBytes(message), message.sentAtMillis(), expires, ttl, limited);
            return;
        }
        long id = nextId();
        TrackedMessage trackedMessage = new TrackedMessage(id, uid, nextBody(), message, rules);
        trackedMessage.state = wait == 0 ? StoredState.READY : StoredState.DELAYED;
        trackedMessage.until = wait == 0 ? 0 : time + wait;
        trackedMessage.expires = expires;
        trackedMessage.timeToLive = scheduling.ttlFromQueue() ? -1 : timeToLive;
        trackedMessage.group = Groups.hash(group);
        trackedMessage.tenant = tenant;
        trackedMessage.priority = (byte) scheduling.priority();
        if (scheduling.isNamed()) {
            trackedMessage.name = tracked.names().hash(Objects.requireNonNull(message.name()));
        }
        range.addHole(message.sentAtMillis(), limited);
        tracked.add(trackedMessage);
    }

    /** Adds a message that leaves another queue. It is ready, has no name, and has a priority only outside a group. The caller records its key. */
    void addMoved(MessageBody message, int priority, int slot, BatchContext batch) {
        var scheduling = new Scheduling(message.group() == null ? priority : 0, Scheduling.OnName.UNNAMED, false);
        batch.runs.stored(uid, nextBody(), 1, slot);
        store(new SendingCommand.OutgoingMessage(message, 0, -1, scheduling), batch.time, batch.queues.rules());
    }

    void countRefused(long messages) {
        counters.refused += messages;
    }

    /** Whether the message with this id was taken and may be returned. */
    private boolean isReturnable(long id, Rules rules) {
        return range.hasPassed(id, rules.has(Rule.HAS_PRIORITIES_AND_NAMES))
                && returnable.contains(id)
                && id >= nextBody() - sent()
                && counters.taken > 0
                && tracked.find(id) == null;
    }

    /** Returns a taken message to its original position. The result is null if the message cannot be returned. */
    @Nullable
    TrackedMessage putBack(long id, MessageBody message, int slot, BatchContext batch) {
        if (!isReturnable(id, batch.queues.rules())) {
            return null;
        }
        long body = bodies.secondary.add(slot, batch.uids, batch.runs);
        TrackedMessage restored = new TrackedMessage(id, bodies.secondary.uid(), body, message, batch.queues.rules());
        restored.group = Groups.hash(message.group());
        restored.tenant = tracked.tenantOf(message, batch.queues.rules());
        if (restored.group == 0 && batch.queues.rules().has(Rule.HAS_PRIORITIES_AND_NAMES)) {
            restored.priority = (byte) message.priority();
            String messageName = message.name();
            if (messageName != null) {
                restored.name = tracked.names().hash(messageName);
            }
        }
        returnable.onReturned(id);
        if (outcomes != null) { // also without the setting, which may be set again before the row expires
            outcomes.erase(id, batch.runs);
        }
        batch.queues.recentTakes.restore(uid, restored);
        tracked.add(restored);
        counters.taken--;
        counters.putBack++;
        return restored;
    }

    /** Removes the messages at the head, at least one. */
    Result.Taken take(HeadRun next, BatchContext batch) {
        Result.Taken taken = locate(next);
        List<TrackedMessage> run = next.tracked();
        if (!run.isEmpty()) {
            for (TrackedMessage message : run) {
                remove(message, OutcomeKind.TAKEN, batch.runs);
                returnable.onTaken(message.id, batch.queues.rules().limits().maxOlderReturnable());
                batch.queues.recentTakes.recordTake(uid, message);
            }
            counters.taken += run.size();
            return taken;
        }
        long from = range.firstId();
        int count = next.count();
        if (range.nextDue() < Long.MAX_VALUE) {
            batch.queues.recentTakes.recordTake(uid, from, count, range::expires);
        }
        removeFromRange(from, count, OutcomeKind.TAKEN, batch.runs);
        counters.taken += count;
        return taken;
    }

    /** Returns the IDs and the bodies of the next messages. */
    Result.Taken locate(HeadRun next) {
        if (next.tracked().isEmpty()) {
            StoredMessage first = bodies.locate(range.firstId());
            return new Result.Taken(uid, range.firstId(), next.count(), first.bodyQueue(), first.body());
        }
        TrackedMessage head = next.tracked().get(0);
        return new Result.Taken(uid, head.id, next.count(), head.bodyQueue, head.body);
    }

    /** Returns an empty take result. */
    Result.Taken emptyTake() {
        return new Result.Taken(uid, range.firstId(), 0);
    }

    /**
     * Returns the next messages to deliver.
     *
     * @param maxBytes 0 for no limit. The first message is included whatever its size
     */
    HeadRun headRun(int wanted, long maxBytes, long time, DeliveryMode mode) {
        Tenants.Choice choice = chooseTenant(mode);
        if (choice == null) {
            return HeadRun.NONE;
        }
        int max = choice.contested() ? 1 : Math.min(wanted, tracked.allowance(choice.tenant(), time));
        TrackedMessage head = trackedHead(choice);
        List<TrackedMessage> run = head == null ? List.of() : tracked.readyRun(head, max, maxBytes, time);
        if (run.isEmpty()) {
            int contiguous = (int) Math.min(max, bodies.moved().contiguousCount(range.firstId()));
            int count = range.headRunLength(contiguous, maxBytes, time);
            return new HeadRun(run, count, maxBytes == 0 ? 0 : range.maxBytesOfFirst(count));
        }
        long bytes = 0;
        for (TrackedMessage message : run) {
            bytes += message.fetchBytes();
        }
        return new HeadRun(run, run.size(), bytes);
    }

    /** Permanently removes messages from the range and releases their bodies. */
    private void removeFromRange(long id, long count, OutcomeKind outcome, ChangeRuns runs) {
        recordOutcome(id, count, outcome, runs);
        for (long from = id; from < id + count; ) {
            long runLength = Math.min(id + count - from, bodies.moved().contiguousCount(from));
            bodies.releaseRange(bodies.moved(), from, runLength, range.remove(from, runLength), runs);
            from += runLength;
        }
        bodies.moved().removeBefore(range.firstId());
    }

    /** Removes the message from the range and returns it as a tracked message. */
    private TrackedMessage trackOne(long id) {
        StoredMessage location = bodies.locate(id);
        TrackedMessage message = range.track(id, location);
        bodies.moved().removeBefore(range.firstId());
        return message;
    }

    /**
     * Removes messages from the head of the range and returns them as tracked messages. The caller adds them to
     * {@link #tracked}.
     */
    List<TrackedMessage> trackFirst(int count) {
        var messages = new ArrayList<TrackedMessage>(count);
        for (int i = 0; i < count; i++) {
            messages.add(trackOne(range.firstId()));
        }
        return messages;
    }

    /**
     * Expires the messages in the range whose TTL has elapsed.
     *
     * @param keep whether to dead-letter them
     * @param diedAt the time to record in dead letters
     * @param limit the maximum number of runs to expire; each dead-lettered message counts as a run
     * @return the number of runs expired
     */
    int expireRange(long time, boolean keep, long diedAt, int limit, ChangeRuns runs) {
        int expired = 0;
        long id = range.firstExpired(time);
        while (id < Long.MAX_VALUE && expired < limit) {
            if (keep) {
                TrackedMessage message = trackOne(id);
                message.state = StoredState.EXPIRED;
                message.until = diedAt;
                message.fence();
                tracked.add(message);
                onDeadLettered(id, runs);
            } else {
                long runLength = range.expiringWith(id);
                removeFromRange(id, runLength, OutcomeKind.EXPIRED, runs);
                counters.expired += runLength;
            }
            expired++;
            id = range.firstExpired(time);
        }
        return expired;
    }

    /**
     * Returns the tracked message with this id, or null. If the id is the head of the range, that message becomes
     * tracked.
     */
    @Nullable
    TrackedMessage track(long id) {
        if (id == range.firstId() && !range.isEmpty()) {
            tracked.add(trackOne(id));
        }
        return tracked.find(id);
    }

    /** Rewrites the body of a message in the range. Returns false if the range does not contain it. */
    boolean rewriteInRange(Rewritten rewritten, int slot, BatchContext batch) {
        if (range.has(rewritten.id())) {
            bodies.rewriteInRange(rewritten, slot, batch);
            return true;
        }
        return false;
    }

    /** Permanently removes a message that was just found, by an ack of its latest delivery. */
    void acknowledge(TrackedMessage stored, ChangeRuns runs) {
        tracked.removeUnchanged(stored);
        onRemoved(stored, OutcomeKind.DONE, true, runs);
    }

    /** Permanently removes the message for any other reason. */
    void remove(TrackedMessage message, OutcomeKind outcome, ChangeRuns runs) {
        tracked.remove(message);
        onRemoved(message, outcome, false, runs);
    }

    /** Permanently removes a message that was not processed, and counts it as purged. */
    void purge(TrackedMessage message, ChangeRuns runs) {
        counters.purged++;
        remove(message, OutcomeKind.CANCELLED, runs);
    }

    private void onRemoved(TrackedMessage message, OutcomeKind outcome, boolean acknowledged, ChangeRuns runs) {
        settled.onRemoved(uid, message, acknowledged);
        bodies.release(message, runs);
        recordOutcome(message.id, 1, outcome, runs);
    }

    /** Returns the outcomes while the queue has the setting; otherwise null. */
    @Nullable
    OutcomeTable keptOutcomes() {
        return outcomes == null || setting(Setting.KEEP_OUTCOMES) == 0 ? null : outcomes;
    }

    private void recordOutcome(long id, long count, OutcomeKind outcome, ChangeRuns runs) {
        OutcomeTable kept = keptOutcomes();
        if (kept != null) {
            kept.add(id, count, outcome, runs.time);
            runs.ended(name, id, id + count);
        }
    }

    void onDeadLettered(long id, ChangeRuns runs) {
        counters.deadLettered++;
        if (outcomes != null) {
            runs.ended(name, id, id + 1);
        }
    }

    /** Whether the message was removed by an ack of this delivery. */
    boolean wasAckedBy(long id, long entry, Rules rules) {
        return range.hasPassed(id, rules.has(Rule.HAS_PRIORITIES_AND_NAMES))
                && purges.stream().noneMatch(purge -> purge.holdsDeliveryOf(id))
                && settled.wasAckedBy(uid, id, entry);
    }

    /** Returns the message with this id, in any state, or null. */
    @Nullable
    StoredMessage find(long id) {
        TrackedMessage message = tracked.find(id);
        if (message != null) {
            return describe(message);
        }
        return range.has(id) ? bodies.locate(id) : null;
    }

    /** Deletes a message from the range. Returns false if the range does not contain it. */
    boolean deleteFromRange(long id, ChangeRuns runs) {
        boolean present = range.has(id);
        if (present) {
            removeFromRange(id, 1, OutcomeKind.CANCELLED, runs);
        }
        return present;
    }

    /**
     * Removes the ready and delayed messages. Leased messages stay with their workers but are not redelivered. Dead
     * letters are kept.
     */
    long purge(BatchContext batch) {
        Rules rules = batch.queues.rules();
        int limit = rules.has(Rule.PURGES_IN_STEPS) ? rules.limits().maxExpirations() : Integer.MAX_VALUE;
        MessageTable waiting = tracked.purge();
        long count = range.count() + waiting.size();
        for (int steps = 0; steps < limit && !range.isEmpty(); steps++) {
            removeFromRange(range.firstId(), range.consecutiveAtHead(), OutcomeKind.CANCELLED, batch.runs);
        }
        var removed = new PurgedMessages(waiting, range.removeAll(), bodies.removeMoved());
        if (!removed.isEmpty()) {
            purges.add(removed);
            releasePurged(limit, batch.runs);
        }
        counters.purged += count;
        if (outcomes != null && isReleasingPurged()) {
            batch.runs.ended(name, 0, nextId());
        }
        returnable.onPurged(rules.has(Rule.PURGES_TAKEN_MESSAGES) ? range.firstId() : 0, tracked.deadIds());
        batch.queues.recentTakes.drop(uid);
        if (rules.has(Rule.PURGES_FIFO_KEYS) && settings.isFifo()) {
            batch.sends.keys.drop(this);
        }
        return count;
    }

    boolean isReleasingPurged() {
        return !purges.isEmpty();
    }

    /** Takes up to {@code limit} steps of {@link PurgedMessages#release}, and returns their number. */
    int releasePurged(int limit, ChangeRuns runs) {
        int steps = 0;
        while (steps < limit && !purges.isEmpty()) {
            IdRuns.Visitor onRun = (from, to) -> recordOutcome(from, to - from, OutcomeKind.CANCELLED, runs);
            steps += purges.get(0).release(limit - steps, message -> onReleased(message, runs), onRun, bodies, runs);
            if (purges.get(0).isEmpty()) {
                purges.remove(0);
            }
        }
        return steps;
    }

    private void onReleased(TrackedMessage purged, ChangeRuns runs) {
        onRemoved(purged, OutcomeKind.CANCELLED, false, runs);
        if (purged.tenant != Tenants.NONE) {
            tracked.useTenants().forgetIfUnused(purged.tenant);
        }
    }

    ReplicatedQueueStats.Settings settings() {
        return settings;
    }

    void setSettings(ReplicatedQueueStats.Settings changed, long time, Rules rules) {
        settings = changed;
        if (tracked.tenants() != null || changed.limitsTenantDeliveries()) {
            tracked.useTenants().configure(changed, true);
        }
        if (changed.get(Setting.RATE_MESSAGES) == 0) {
            rateLimit = null;
        } else if (rateLimit == null) {
            rateLimit = new TokenBucket(changed, 1, time);
        } else if (!rateLimit.hasRateOf(changed)) {
            rateLimit = rules.has(Rule.CARRIES_RATE_CREDIT)
                    ? rateLimit.withRateOf(changed, time)
                    : new TokenBucket(changed, Math.min(1, rateLimit.tokens()), time);
        }
    }

    QueueMetadata metadata() {
        return metadata;
    }

    void setMetadata(QueueMetadata changed) {
        metadata = changed;
        labelBytes = QueueMetadata.heapBytes(changed.labels());
    }

    /** Returns the heap bytes that grow with this queue's content, except for its keys and outcomes. Not replicated. */
    long heapBytes() {
        long bytes = tracked.heapBytes()
                + range.heapBytes()
                + bodies.heapBytes()
                + returnable.heapBytes()
                + labelHeapBytes()
                + (tracked.tenants() == null ? 0 : Tenants.OBJECT_BYTES)
                + (outcomes == null ? 0 : OutcomeTable.OBJECT_BYTES)
                + redrives.heapBytes();
        for (PurgedMessages purge : purges) {
            bytes += purge.heapBytes();
        }
        return bytes;
    }

    /** Releases the resources of a deleted queue. */
    void drop(ChangeRuns runs) {
        if (bodies.secondary.uid() > 0) {
            runs.bodiesDropped(bodies.secondary.uid());
        }
        range.drop();
        runs.dropped(uid, name);
    }

    ReplicatedQueueStats stats() {
        Tenants tenants = tracked.tenants();
        int tenantCount = tenants == null ? 0 : tenants.count();
        Tenants.Choice choice = chooseTenant(DeliveryMode.LEASE);
        TrackedMessage head = trackedHead(choice);
        TrackedMessage nextTaken =
                tenantCount == 0 ? head : trackedHead(DeliveryMode.TAKE); // a peek shows what a poll gets
        return new ReplicatedQueueStats(
                name,
                uid,
                range.count() + tracked.count(StoredState.READY),
                bytes(),
                nextTaken == null ? range.firstId() : nextTaken.id,
                nextId(),
                oldestReadySentAt(),
                counters.taken,
                counters.purged,
                counters.putBack,
                counters.refused,
                new ReplicatedQueueStats.Deliveries(
                        tracked.count(StoredState.LEASED),
                        tracked.count(StoredState.DELAYED),
                        tracked.dead(),
                        tracked.blocked(),
                        counters.acked,
                        counters.redelivered,
                        counters.deadLettered,
                        counters.expired,
                        head != null,
                        counters.failed,
                        tracked.prioritized(),
                        rateLimit == null ? 0 : rateLimit.tokens(),
                        tenantCount,
                        choice == null && (!range.isEmpty() || tracked.hasAvailable()),
                        tenantCount > 0 && (head != null || chooseTenant(DeliveryMode.TRACKED_LEASE) != null)),
                settings,
                metadata,
                redrives.progress(),
                topicStats(),
                outcomes == null ? OutcomeStats.NONE : outcomes.stats());
    }

    TopicStats topicStats() {
        return topic == null ? TopicStats.NONE : topic.stats();
    }

    /** Whether a consumer has ever received a message. The counters tell for the leases before level 9. */
    boolean hasDelivered() {
        long settled = counters.taken + counters.putBack + counters.acked + counters.redelivered + counters.failed;
        return leasedOnce || settled > 0 || tracked.count(StoredState.LEASED) > 0;
    }

    /** Returns the send time of the first ready message, even if its group blocks it; 0 if none is ready. */
    private long oldestReadySentAt() {
        TrackedMessage oldest = tracked.oldestReady();
        return oldest != null && (oldest.id < range.firstId() || range.isEmpty())
                ? oldest.sentAtMillis
                : range.oldestSentAt();
    }

    /** Returns up to {@code limit} messages in the given states, in id order starting at {@code fromId}. */
    List<StoredMessage> messages(Set<StoredState> states, long fromId, int limit) {
        return messages(TrackedMessages.tags(states), states.contains(StoredState.READY), fromId, limit);
    }

    List<StoredMessage> select(Selection selection) {
        if (selection instanceof Selection.Named named) {
            UUID hash = tracked.names().hash(named.name());
            TrackedMessage waiting = tracked.names().waiting(hash);
            TrackedMessage message = waiting != null ? waiting : tracked.names().leased(hash);
            return message == null ? List.of() : List.of(describe(message));
        }
        var page = (Selection.InDeliveryOrder) selection;
        List<StoredMessage> found = new ArrayList<>();
        long fromId = page.fromId();
        for (int priority = Math.min(page.priority(), MessageBody.MAX_PRIORITY); priority > 0; priority--) {
            for (TrackedMessage message : tracked.from(MessageTable.availableTag(priority), fromId)) {
                if (found.size() == page.limit()) {
                    return found;
                }
                found.add(describe(message));
            }
            fromId = 0;
        }
        if (found.size() < page.limit()) {
            found.addAll(messages(MessageTable.READY_WITHOUT_PRIORITY, true, fromId, page.limit() - found.size()));
        }
        return found;
    }

    StoredMessage describe(TrackedMessage message) {
        return message.describe(tracked.blockedBy(message), bodies.secondary.uid());
    }

    /** @param tags selects the tracked messages: see {@link MessageTable} */
    private List<StoredMessage> messages(long tags, boolean withRange, long fromId, int limit) {
        List<StoredMessage> found = new ArrayList<>();
        TrackedMessage next = tracked.first(tags, fromId);
        long rangeId = withRange ? range.next(fromId) : nextId();
        while (found.size() < limit) {
            long end = next == null ? nextId() : Math.min(nextId(), next.id);
            if (rangeId < end) {
                found.add(bodies.locate(rangeId).withExpiry(range.expires(rangeId)));
                rangeId = range.next(rangeId + 1);
            } else if (next != null) {
                found.add(describe(next));
                next = tracked.first(tags, next.id + 1);
            } else {
                break;
            }
        }
        return found;
    }

    /** Switches to the rules of level 5. */
    void upgradeToLevel5() {
        range.upgradeToLevel5();
        settled.register(uid, 0);
    }

    /** Switches to the rules of level 6. */
    void upgradeToLevel6(Rules rules) {
        if (rules.has(Rule.USES_RUNS)) {
            returnable.upgradeToLevel6(tracked.from(TrackedMessages.tags(EnumSet.allOf(StoredState.class)), 0));
        }
    }
}
