package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.QueueUsage;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.TenantStats;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The deterministic state machine that holds all queues of a cluster. The same batches at the same indexes produce the
 * same results, {@link #snapshot} bytes and {@link #hash} on every member. It uses no clock, randomness or I/O. Not
 * thread-safe: {@link Changes} and {@link ReplicatedQueueStats} publish it to other threads.
 *
 * <p>It holds ids and counters, never bodies. A queue's messages have consecutive ids and are delivered in order, so a
 * queue is a range of ids plus a few exceptions: see {@link QueueData}. The result of a take is a run of ids and the
 * log location of their bodies.
 *
 * <p>Time comes only from entry timestamps (see {@link #advanceWallClock}): a lease or delay expires with the first
 * batch at or after its deadline.
 *
 * <p>A batch is applied at most once, however often it arrives. Each member has a session with the epoch (one per
 * start) and serial of its last batch. The same or an earlier serial receives the cached results, a skipped serial
 * yields an {@link BatchResult.Gap}, and an older epoch is fenced permanently.
 */
public final class QueueState {
    /** The longest leaderless period that is credited to the wall clock. Equal to the maximum message delay. */
    private static final long MAX_DOWNTIME_MILLIS = Setting.DELAY.max();

    private final SortedSet<UUID> members;
    private final SortedMap<UUID, Session> sessions;
    private final Queues queues;
    private long appliedIndex;
    private long time;

    /** The offset of the cluster wall clock from cluster time, in milliseconds. */
    private long wallClockOffset;

    /** The highest epoch of the closed sessions that were dropped, or -1. It fences every node that has no session. */
    private long droppedEpoch;

    private long copiedBytes;

    public QueueState() {
        this(ReplicatedQueueStats.DEFAULT_MAX_QUEUES);
    }

    /**
     * Creates a state with a custom limit on the number of queues. All members must use the same limit, or their states
     * diverge.
     */
    public QueueState(int maxQueues) {
        this(maxQueues, Rules::of);
    }

    QueueState(int maxQueues, IntFunction<Rules> byLevel) {
        this(0, 0, 0, new TreeSet<>(), new TreeMap<>(), -1, new Queues(maxQueues, CommandCodec.LEVEL_1, byLevel));
    }

    QueueState(
            long appliedIndex,
            long time,
            long wallClockOffset,
            SortedSet<UUID> members,
            SortedMap<UUID, Session> sessions,
            long droppedEpoch,
            Queues queues) {
        this.appliedIndex = appliedIndex;
        this.time = time;
        this.wallClockOffset = wallClockOffset;
        this.members = members;
        this.sessions = sessions;
        this.droppedEpoch = droppedEpoch;
        this.queues = queues;
    }

    /** Returns the index of the last applied entry, initially 0. */
    public long appliedIndex() {
        return appliedIndex;
    }

    /** Returns the cluster wall clock time of the last applied entry. */
    public long time() {
        return time;
    }

    /**
     * Returns the offset of the cluster wall clock from cluster time, in milliseconds: the total time spent without a
     * leader.
     */
    public long wallClockOffset() {
        return wallClockOffset;
    }

    /**
     * Advances the cluster wall clock, which keeps running without a leader while cluster time stops. Delays, TTLs and
     * deduplication windows follow the wall clock. Leases follow cluster time, so they are extended by the same amount.
     *
     * @param offset the new offset from cluster time, in milliseconds; the wall clock never moves backwards, and
     *     advances by at most {@link #MAX_DOWNTIME_MILLIS}
     */
    public void advanceWallClock(long offset) {
        long elapsed = Math.min(offset - wallClockOffset, MAX_DOWNTIME_MILLIS);
        if (queues.level() < CommandCodec.LEVEL_6) {
            queues.upgradeTo(CommandCodec.LEVEL_6);
        }
        if (elapsed > 0) {
            wallClockOffset += elapsed;
            queues.extendLeases(elapsed);
        }
    }

    /**
     * Called after the members were restored from backups. Everything since the backup is lost, but consumers may still
     * hold ids and receipts from that period. New messages and queues therefore get ids far above any issued before,
     * and old receipts become invalid. Existing messages keep their ids.
     *
     * @param epochMillis the time of the restore, from which the ids are derived, so that restoring the same backup
     *     again gives higher ones; 0 if the entry has no time, as before level 7
     */
    public void onRestoredFromBackup(long epochMillis) {
        if (epochMillis > 0 && queues.level() < CommandCodec.LEVEL_7) {
            queues.upgradeTo(CommandCodec.LEVEL_7);
        }
        queues.onRestoredFromBackup(time, epochMillis);
    }

    /** Returns the highest format level applied so far: see {@link CommandBatch#level}. */
    public int level() {
        return queues.level();
    }

    /** Advances past an entry without commands: a no-op or a configuration. */
    public void advance(long index, long entryTime) {
        if (index <= appliedIndex) {
            throw new IllegalStateException("entry " + index + " was given to a state that has applied up to "
                    + appliedIndex + ": each entry may be applied once only");
        }
        appliedIndex = index;
        time = Math.max(time, entryTime + wallClockOffset);
    }

    /**
     * Applies the batch of the entry at {@code index}.
     *
     * @param index greater than the index of any earlier entry
     * @param entryTime the cluster time of the entry
     */
    public BatchResult apply(long index, long entryTime, CommandBatch batch, Changes changes) {
        advance(index, entryTime);
        Session session = sessions.get(batch.node());
        BatchResult rejection = checkSequence(session, batch);
        if (rejection != null) {
            return rejection;
        }
        if (session == null) {
            session = new Session(batch.epoch());
            sessions.put(batch.node(), session);
        } else if (session.epoch() != batch.epoch()) {
            session.startEpoch(batch.epoch());
        }
        if (batch.level() > queues.level()) {
            queues.upgradeTo(batch.level());
        }
        List<Result> results = queues.apply(index, time, batch, changes);
        session.recordResults(batch.serial(), results);
        return new BatchResult.Applied(results);
    }

    /** Returns why the batch must not be applied, or null if it is the next in sequence. */
    private @Nullable BatchResult checkSequence(@Nullable Session session, CommandBatch batch) {
        if (!members.isEmpty() && !members.contains(batch.node())) {
            return new BatchResult.Fenced(-1);
        }
        long epoch = session == null ? droppedEpoch : session.epoch();
        if (batch.epoch() < epoch) {
            return new BatchResult.Fenced(epoch);
        }
        long last = session == null || batch.epoch() > session.epoch() ? 0 : session.lastSerial();
        if (batch.serial() > last + 1) {
            return new BatchResult.Gap(last + 1);
        }
        if (session != null && batch.serial() <= last) {
            return new BatchResult.Duplicate(session.resultsFor(batch.serial()));
        }
        return null;
    }

    /**
     * Closes the sessions of all non-members and prevents them from opening new ones. Call this when a configuration is
     * applied, at the same index on every member. Until the first call, any node may open a session.
     *
     * <p>A closed session is fenced with the next epoch rather than deleted. Otherwise old batches would be reapplied
     * when a removed member rejoins, or when they arrive late. Only the last {@link Session#MAX_CLOSED} are kept;
     * {@link #droppedEpoch} fences the others.
     *
     * @param incarnations all members, both voters and learners
     */
    public void retainSessions(Set<UUID> incarnations) {
        boolean limited = Rules.of(level()).has(Rule.LIMITS_CLOSED_SESSIONS);
        SortedSet<UUID> removed = new TreeSet<>(members);
        removed.removeAll(incarnations);
        for (UUID node : members.isEmpty() ? List.copyOf(sessions.keySet()) : removed) {
            Session session = sessions.get(node);
            if (session != null && !incarnations.contains(node)) {
                session.close(limited ? appliedIndex : 0);
            }
        }
        members.clear();
        members.addAll(incarnations);
        queues.outcomeBudget.retainMembers(incarnations);
        if (limited) {
            forgetOldestClosedSessions();
        }
    }

    private void forgetOldestClosedSessions() {
        List<UUID> closed = sessions.entrySet().stream()
                .filter(session -> !members.contains(session.getKey()))
                .sorted(Comparator.comparingLong(session -> session.getValue().closedAt()))
                .map(Map.Entry::getKey)
                .toList();
        for (UUID node : closed.subList(0, Math.max(0, closed.size() - Session.MAX_CLOSED))) {
            droppedEpoch = Math.max(droppedEpoch, sessionEpoch(node));
            sessions.remove(node);
        }
    }

    long droppedEpoch() {
        return droppedEpoch;
    }

    /** Returns the results of a batch, or null if it was not applied or its results are no longer cached. */
    public @Nullable List<Result> cachedResults(UUID node, long epoch, long serial) {
        Session session = sessions.get(node);
        return session == null || session.epoch() != epoch ? null : session.resultsFor(serial);
    }

    /**
     * Returns the part of a cached result that is still valid. For a lease, that is the first run of messages whose
     * deliveries can still be settled: others may have been redelivered and acknowledged, and the log may have moved
     * their bodies. A pipelined consumer gets no message of a run without those before it.
     */
    public Result revalidate(Result cached) {
        return queues.revalidate(cached);
    }

    /** Returns the takes among a node's cached results in a snapshot. The node may not have read their bodies yet. */
    public static List<Result.Taken> cachedTakes(WireReader snapshot, UUID node) {
        Session session = StateSnapshot.readUpToSessions(snapshot).get(node);
        List<Result.Taken> takes = new ArrayList<>();
        for (Result result : session == null ? List.<Result>of() : session.cachedResults()) {
            takes.addAll(result.takes());
        }
        return takes;
    }

    /** Returns the serial of the node's last applied batch in that epoch, or 0. */
    public long lastSerial(UUID node, long epoch) {
        Session session = sessions.get(node);
        return session == null || session.epoch() != epoch ? 0 : session.lastSerial();
    }

    /** Returns the epoch below which the node's batches are fenced: that of its session, if it has one. May be -1. */
    public long sessionEpoch(UUID node) {
        Session session = sessions.get(node);
        return session == null ? droppedEpoch : session.epoch();
    }

    /** Returns the stats of a queue, or null if it does not exist. */
    public @Nullable ReplicatedQueueStats stats(String queue) {
        QueueData found = queues.find(queue);
        return found == null ? null : found.stats();
    }

    /** Returns the limit on the number of queues. */
    public int maxQueues() {
        return queues.maxQueues();
    }

    /** Returns the heap usage, in constant time. */
    public HeapUsage heapUsage() {
        return queues.heapUsage();
    }

    /** Returns what a queue takes of the heap and the disk, or null if it does not exist. */
    public @Nullable QueueUsage usage(String queue) {
        QueueData found = queues.find(queue);
        return found == null ? null : queues.usage(found);
    }

    /**
     * Returns a tenant's part of a queue's usage, or null if no message or key of the queue has a tenant.
     *
     * @param tenant empty for the messages without a tenant
     */
    public @Nullable TenantUsage usage(String queue, String tenant) {
        QueueData found = queues.find(queue);
        return found == null ? null : TenantRules.usage(found, tenant, queues.sends().keys);
    }

    /** Returns how many tenants have messages in a queue; with {@code orKeys}, how many have keys there if those are more. */
    public int tenantCount(String queue, boolean orKeys) {
        QueueData found = queues.find(queue);
        return found == null
                ? 0
                : TenantRules.count(found, orKeys ? queues.sends().keys.tenants(found) : null);
    }

    /** Returns the queues that were created, changed or deleted since the last call; at the first call, all queues. */
    public Set<String> pollChangedUsage() {
        return queues.pollChangedUsage();
    }

    /** Returns the few tenants of a queue that have the most messages, dead letters, bytes or keys. */
    public List<String> leadingTenants(String queue) {
        QueueData found = queues.find(queue);
        return found == null ? List.of() : TenantRules.leading(found, queues.sends().keys);
    }

    /** Returns the subscribers of each topic. */
    public Map<String, List<String>> subscribersByTopic() {
        Map<String, List<String>> topics = new TreeMap<>();
        for (QueueData queue : queues.all()) {
            if (queue.topic != null) {
                topics.put(queue.name(), List.copyOf(queue.topic.queues()));
            }
        }
        return topics;
    }

    /** Whether the command would store nothing now, because all its keys, its retry id or its ack are known. */
    public boolean isRetry(Command command) {
        return queues.sends().isRetry(command.unwrap(), time);
    }

    /** Returns how many messages of a command have an idempotency key that is known. */
    public long storedKeys(Command command) {
        return queues.sends().storedKeys(command.unwrap(), time);
    }

    /** Whether an entry at this time would bring the expiry of the records of acks or sends nearer, or complete it. */
    public boolean hasDueRecords(long clusterTime) {
        return Math.min(queues.settled.nextDue(), queues.sends().recent.nextDue()) <= clusterTime;
    }

    /** Returns the heap bytes of the records of settled deliveries, or 0 if there are none. */
    public long ackRecordBytes() {
        return queues.settled.isEmpty() ? 0 : queues.settled.heapBytes();
    }

    /** Returns the heap bytes of the records of sends with a retry id, or 0 if there are none. */
    public long sendRecordBytes() {
        return queues.sends().recent.isEmpty() ? 0 : queues.sends().recent.heapBytes();
    }

    /** Returns the number of buckets in the backlog that has the most. It visits every queue. */
    public int mostBuckets() {
        return queues.mostBuckets();
    }

    /** Returns the heap bytes that {@code MergeBuckets} with its lowest limit would free at least. */
    public long mergeableBucketBytes() {
        return queues.bucketBudget.mergeableBytes();
    }

    /** Whether the log stores bodies of the queue under one of these uids. */
    public boolean hasBodiesIn(String queue, Set<Long> bodyQueues) {
        QueueData data = queues.find(queue);
        return data != null
                && (bodyQueues.contains(data.bodies.primary.uid()) || bodyQueues.contains(data.bodies.secondary.uid()));
    }

    /** Returns the first run of messages that this take would get now, or null if none is ready. It changes nothing. */
    public Result.@Nullable Taken preview(Command.Take take) {
        QueueData data = queues.find(take.queue());
        HeadRun run = data == null || data.setting(Setting.PAUSED) == 1
                ? HeadRun.NONE
                : data.headRun(take.max(), take.maxBytes(), time(), DeliveryMode.TAKE);
        return data == null || run.count() == 0 ? null : data.locate(run);
    }

    /** Whether this message is tracked and has no progress yet. */
    public boolean lacksProgress(String queue, long id) {
        QueueData data = queues.find(queue);
        TrackedMessage message = data == null ? null : data.tracked.find(id);
        return message != null && message.progressBody == 0;
    }

    /** Returns the stats of all queues, sorted by name. */
    public List<ReplicatedQueueStats> allStats() {
        return queues.all().stream().map(QueueData::stats).toList();
    }

    /** Returns up to {@code limit} messages in the given states, in id order starting at {@code fromId}. */
    public List<StoredMessage> messages(String queue, Set<StoredState> states, long fromId, int limit) {
        QueueData found = queues.find(queue);
        return found == null ? List.of() : found.messages(states, fromId, limit);
    }

    public List<StoredMessage> select(String queue, Selection selection) {
        QueueData found = queues.find(queue);
        return found == null ? List.of() : found.select(selection);
    }

    /** Whether a command of a client's request, or of a later one in its session, has been applied. */
    public boolean hasApplied(long session, long request) {
        return queues.clients.hasApplied(session, request);
    }

    /** Returns up to {@code limit} tenants of a queue, the largest first. */
    public List<TenantStats> tenants(String queue, int limit) {
        QueueData found = queues.find(queue);
        return found == null ? List.of() : TenantRules.largest(found, limit);
    }

    /** Returns what has become of a message. */
    public StoredOutcome outcome(OutcomeLookup lookup) {
        return OutcomeRules.find(lookup, queues, time);
    }

    public OutcomeBudget outcomeBudget() {
        return queues.outcomeBudget;
    }

    /** Whether a queue has messages that a rate limit would allow after an entry at the given time. */
    public boolean awaitsRefill(long clusterTime) {
        return queues.awaitsRefill(clusterTime);
    }

    /**
     * Returns up to {@code limit} dead letters of one queue that can be moved to its dead-letter queue, or null.
     *
     * @param after the search starts after the queue with this name and wraps around, so that no queue starves
     */
    public DeadLetterMoves.@Nullable Candidates findMovableDeadLetters(String after, int limit) {
        return queues.findMovableDeadLetters(after, appliedIndex, limit);
    }

    /**
     * Returns a queue with a lease, delay, TTL or outcome that is due by the given time, with an unfinished purge or with
     * too many outcomes, or null. The next batch processes it.
     */
    public @Nullable String findDueQueue(long clusterTime) {
        QueueData due = queues.findDueQueue(clusterTime);
        return due == null ? null : due.name();
    }

    /**
     * Returns a queue with expired idempotency keys, or null if there is none or all keys together take little heap. Only
     * entries evict them, and a send that is rejected for their heap writes none.
     */
    public @Nullable String findQueueWithExpiredKeys(long clusterTime) {
        return queues.findQueueWithExpiredKeys(clusterTime);
    }

    /**
     * Returns up to {@code limit} messages of a redrive that can take a step at the given time, or null.
     *
     * @param turn increases from call to call, so that no redrive starves
     */
    public @Nullable RedrivePage findRedrivePage(long turn, long clusterTime, int limit) {
        List<RedriveTask> due = queues.dueRedrives(clusterTime);
        return due.isEmpty()
                ? null
                : due.get(Math.floorMod(turn, due.size())).nextPage(queues, appliedIndex, clusterTime, limit);
    }

    /** Whether a redrive can take a step at the given time. */
    public boolean hasDueRedrive(long clusterTime) {
        return !queues.dueRedrives(clusterTime).isEmpty();
    }

    /** Returns the current delays of each queue that has any. */
    public List<RunningDelays> runningDelays() {
        return queues.all().stream()
                .filter(queue -> queue.tracked.count(StoredState.DELAYED) > 0)
                .map(queue -> new RunningDelays(queue, appliedIndex))
                .toList();
    }

    /** Returns the cluster time at which the next lease or delay expires, or {@link Long#MAX_VALUE}. */
    public long nextDue() {
        return queues.nextDue();
    }

    /**
     * Returns up to {@code limit} of the oldest bodies that prevent the log from deleting later ones, beginning with
     * the queue that has the most garbage. It stops when rewriting all other queues would free fewer than
     * {@code deadBytes}: see {@link Cleaning}.
     */
    public List<PinningBodies> findPinningBodies(long deadBytes, int limit) {
        return findPinningBodies(deadBytes, 1, limit);
    }

    /** Like {@link #findPinningBodies(long, int)}, for rewrites that release at least {@code minGain} times what they write. */
    public List<PinningBodies> findPinningBodies(long deadBytes, long minGain, int limit) {
        return Cleaning.choose(queues, deadBytes, minGain, limit);
    }

    /**
     * Live bodies that precede many released ones in the log.
     *
     * @param bodies message bodies and error texts
     */
    public record PinningBodies(String queue, long queueUid, List<StoredMessage> bodies) {}

    /** Returns the secret from which receipts are derived; 0 until the first lease. */
    public long secret() {
        return queues.secret();
    }

    /**
     * Returns an immutable image of the state. Its cost grows with the number of queues, but not with their messages or
     * keys.
     */
    public StateImage freeze() {
        return StateSnapshot.freeze(this, new Image(bytes -> copiedBytes += bytes));
    }

    /** Returns the total of the heap bytes that changes have copied because an image may still need the original. */
    public long copiedBytes() {
        return copiedBytes;
    }

    /**
     * Returns how often the current queues have looked up a tracked message. It measures the work of an entry without a
     * clock, and is not replicated.
     */
    long trackedReads() {
        return queues.all().stream().mapToLong(queue -> queue.tracked.reads()).sum();
    }

    /** Serializes the whole state into one array. For a large state, stream {@link #freeze} instead. */
    public byte[] snapshot() {
        return freeze().toByteArray();
    }

    /** Restores the state of a snapshot; throws {@link MalformedBytesException} when this release cannot read it. */
    public static QueueState restore(byte[] snapshot) {
        return StateSnapshot.read(snapshot, Rules::of);
    }

    /** Like {@link #restore(byte[])}, for a snapshot that need not be in memory. */
    public static QueueState restore(WireReader snapshot) {
        return StateSnapshot.read(snapshot, Rules::of);
    }

    /** See {@link StateImage#hash}. */
    public long hash() {
        return freeze().hash();
    }

    SortedSet<UUID> members() {
        return members;
    }

    SortedMap<UUID, Session> sessions() {
        return sessions;
    }

    Queues queues() {
        return queues;
    }

    /** Whether this message exists and was sent with a TTL of its own. */
    public boolean hasOwnTimeToLive(String queue, long id) {
        QueueData data = queues.find(queue);
        TrackedMessage message = data == null ? null : data.tracked.find(id);
        return message != null && message.timeToLive >= 0;
    }
}
