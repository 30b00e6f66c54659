package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.QueueMetadata;
import io.raftqueue.internal.model.command.QueueUsage;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Holds the queues by name and applies the commands of a batch to them. */
final class Queues {
    /**
     * The ids skipped on a restore whose time is unknown or implausible: more than a queue issues between two backups.
     * JavaScript represents integers exactly up to 2^53, which allows a million such restores.
     */
    private static final long RESTORE_ID_GAP = 1L << 32;

    /** The start of 2025, from which the ids after a restore are counted. */
    private static final long RESTORE_EPOCH_MILLIS = 1_735_689_600_000L;

    /** More than a queue issues in a millisecond on average, so that ids never catch up with the clock. */
    private static final long RESTORE_IDS_PER_MILLI = 1_024;

    /** Caps these ids at 2^52, which is reached after 139 years. */
    private static final long MAX_RESTORE_MILLIS = (1L << 52) / RESTORE_IDS_PER_MILLI;

    /** Sorted, so that every member iterates over the queues in the same order. */
    private final TreeMap<String, QueueData> byName = new TreeMap<>();

    /** The same queues. Every command looks one up, which among thousands is several times faster by hash. Never iterated. */
    private final Map<String, QueueData> byHash = new LinkedHashMap<>();

    /** The queues that have a due time. Like the next three fields, up to date after each batch. */
    private final TreeSet<QueueData> byDue = new TreeSet<>(
            Comparator.comparingLong((QueueData queue) -> queue.indexedDue).thenComparing(QueueData::name));

    /** See {@link DeadLetterMoves#isSource}. */
    private final TreeMap<String, QueueData> moveSources = new TreeMap<>();

    /** The queues that have a running redrive. */
    private final TreeMap<String, QueueData> redriving = new TreeMap<>();

    /** The sum of {@link QueueData#heapBytes}. */
    private long indexedBytes;

    /** The queues whose usage has changed since the last report. Null until the first, so that it cannot grow unread. */
    private @Nullable Set<String> changedUsage;

    private int maxQueues;

    /** The uid of the next queue. Uids are never reused. */
    private long nextUid = 1;

    /** The first id of the next queue. It exceeds all ids of deleted queues, so that a recreated queue reuses none. */
    private long idFloor = 1;

    /** Makes receipts unguessable. 0 until the first lease; not stored at level 1. */
    private long secret;

    /** The level whose rules apply: see {@link CommandBatch#level}. */
    private int level;

    private final IntFunction<Rules> byLevel;

    private Rules rules;

    /** Empty at level 1, like the fields below. */
    SettledDeliveries settled = new SettledDeliveries();

    RecentTakes recentTakes;

    /** Empty before level 6. */
    ClientSessions clients = new ClientSessions();

    final BucketBudget bucketBudget = new BucketBudget();
    final OutcomeBudget outcomeBudget = new OutcomeBudget();

    private SendRules sends = new SendRules(this);

    /**
     * {@link #processDue} has nothing to do before this time. Not part of the replicated state: it is recomputed on the
     * first entry after a restore.
     */
    private long nothingDueBefore;

    /** The queues changed by the current batch. */
    final Set<QueueData> touched = new LinkedHashSet<>();

    /**
     * @param byLevel {@link Rules#of}, except in tests
     */
    Queues(int maxQueues, int level, IntFunction<Rules> byLevel) {
        this.maxQueues = maxQueues;
        this.level = level;
        this.byLevel = byLevel;
        this.rules = byLevel.apply(level);
        this.recentTakes = new RecentTakes(rules);
        this.bucketBudget.setRules(rules);
    }

    long secret() {
        return secret;
    }

    int level() {
        return level;
    }

    Rules rules() {
        return rules;
    }

    SendRules sends() {
        return sends;
    }

    /** Switches to the rules of a higher level. */
    void upgradeTo(int newLevel) {
        if (level == CommandCodec.LEVEL_1) {
            byName.values().forEach(QueueData::upgradeToLevel5);
        }
        if (level < CommandCodec.LEVEL_6 && newLevel >= CommandCodec.LEVEL_6) {
            byName.values().forEach(queue -> queue.upgradeToLevel6(byLevel.apply(newLevel)));
        }
        level = newLevel;
        rules = byLevel.apply(level);
        if (rules.has(Rule.ALLOWS_MORE_QUEUES) && maxQueues == ReplicatedQueueStats.DEFAULT_MAX_QUEUES) {
            maxQueues = ReplicatedQueueStats.MAX_QUEUES;
        }
        onCountChanged();
        recentTakes = recentTakes.withRules(rules);
        bucketBudget.setRules(rules);
        byName.values().forEach(queue -> queue.tracked.setRules(rules));
    }

    int maxQueues() {
        return maxQueues;
    }

    long nextUid() {
        return nextUid;
    }

    @Nullable
    QueueData find(String name) {
        return byHash.get(name);
    }

    Collection<QueueData> all() {
        return byName.values();
    }

    /** Returns the number of dead letters in all queues. */
    long deadLetterCount() {
        long dead = 0;
        for (QueueData queue : byName.values()) {
            dead += queue.tracked.dead();
        }
        return dead;
    }

    /** See {@link QueueState#heapUsage}. */
    HeapUsage heapUsage() {
        long shared = sends.recent.heapBytes() + settled.heapBytes() + recentTakes.heapBytes() + clients.heapBytes();
        return new HeapUsage(indexedBytes + sends.keys.heapBytes(), shared, byName.size());
    }

    QueueUsage usage(QueueData queue) {
        OutcomeTable outcomes = queue.outcomes;
        long results = outcomes == null ? 0 : outcomes.logBytes();
        return new QueueUsage(
                queue.tracked.size(),
                queue.tracked.progressValues(),
                queue.tracked.dead(),
                queue.indexedBytes,
                queue.range().expiryHeapBytes(),
                queue.labelHeapBytes(),
                sends.keys.heapBytes(queue),
                outcomes == null ? 0 : outcomes.indexedBytes,
                queue.logBytes() + results,
                queue.tracked.deadLogBytes(),
                results,
                queue.tracked.noteLogBytes());
    }

    void onUsageChanged(String queue) {
        if (changedUsage != null) {
            changedUsage.add(queue);
        }
    }

    /** See {@link QueueState#pollChangedUsage}. */
    Set<String> pollChangedUsage() {
        Set<String> changed = changedUsage == null ? new LinkedHashSet<>(byName.keySet()) : changedUsage;
        changedUsage = new LinkedHashSet<>();
        return changed;
    }

    /** Extends all leases. */
    void extendLeases(long millis) {
        for (QueueData queue : byName.values()) {
            queue.tracked.extendLeases(millis);
            reindex(queue);
        }
    }

    /** Applies a batch, and returns the results of its commands in order. */
    List<Result> apply(long index, long time, CommandBatch batch, Changes changes) {
        List<Result> results = new ArrayList<>(batch.commands().size());
        ChangeRuns runs = new ChangeRuns(changes, index, time);
        LongSupplier uids = () -> nextUid++;
        var deliveries = new DeliveryRules(index, time, batch.node(), uids, runs, this::deadLetterCount, rules);
        var context = new BatchContext(this, sends, deliveries, runs, uids, time, batch.node());
        if (time >= nothingDueBefore) {
            processDue(index, time, deliveries);
        }
        for (Command command : batch.commands()) {
            results.add(CommandRules.apply(command, context));
            context.slot += command.bodies();
        }
        outcomeBudget.enforce(this, runs);
        runs.flush();
        publishStats(changes);
        return results;
    }

    /** See {@link QueueState#revalidate}. */
    Result revalidate(Result cached) {
        if (!(cached.parts().get(0) instanceof Result.Leased first) || first.count() == 0) {
            return cached;
        }
        List<Result> open = byName.values().stream()
                .filter(queue -> queue.uid() == first.queueUid())
                .findFirst()
                .map(queue -> LeaseResults.openParts(queue, cached.parts()))
                .orElse(List.of());
        return open.isEmpty() ? LeaseResults.empty(first.queueUid()) : Result.Runs.of(open);
    }

    /** Adopts the secret proposed by a lease, if there is none yet. */
    void adoptSecret(long newSecret, ChangeRuns runs) {
        if (secret == 0 && newSecret > 0) {
            secret = newSecret;
            runs.secret(secret);
        }
    }

    /** Expires everything that is due: leases, delays, TTLs, idempotency keys and records of settled deliveries. */
    private void processDue(long index, long time, DeliveryRules deliveries) {
        settled.evictExpired(index, time, rules.limits().maxSettledEvictions());
        List<QueueData> due = dueQueues(time);
        if (!rules.has(Rule.ISOLATES_QUEUES)) {
            due.sort(Comparator.comparing(QueueData::name));
        }
        for (QueueData queue : due) {
            if (deliveries.processDue(queue, due.size())) {
                touched.add(queue);
            }
            reindex(queue);
        }
        sends.keys.evictExpired(time);
        sends.recent.evictExpired(time, rules.limits().maxKeyEvictions());
        nothingDueBefore = nextDue();
    }

    /** See {@link QueueState#findDueQueue}. */
    @Nullable
    QueueData findDueQueue(long time) {
        return byDue.isEmpty() || byDue.first().indexedDue > time ? outcomeBudget.excessive() : byDue.first();
    }

    /** See {@link QueueState#findQueueWithExpiredKeys}. */
    @Nullable
    String findQueueWithExpiredKeys(long time) {
        return sends.keys.findQueueWithExpired(time);
    }

    /** Returns the queues that have something due by the given time, the longest overdue first. */
    private List<QueueData> dueQueues(long time) {
        List<QueueData> due = new ArrayList<>();
        for (QueueData queue : byDue) {
            if (queue.indexedDue > time) {
                break;
            }
            due.add(queue);
        }
        return due;
    }

    /** See {@link QueueState#awaitsRefill}. */
    boolean awaitsRefill(long time) {
        return nextDue() <= time && dueQueues(time).stream().anyMatch(queue -> queue.awaitsRefill(time));
    }

    /** See {@link QueueState#findMovableDeadLetters}. */
    DeadLetterMoves.@Nullable Candidates findMovableDeadLetters(String after, long appliedIndex, int limit) {
        for (var queues : List.of(moveSources.tailMap(after, false), moveSources.headMap(after, true))) {
            for (QueueData queue : queues.values()) {
                DeadLetterMoves.Candidates found = DeadLetterMoves.candidates(queue, this, appliedIndex, limit);
                if (found != null) {
                    return found;
                }
            }
        }
        return null;
    }

    /** Returns the redrives that can take a step at this time. */
    List<RedriveTask> dueRedrives(long time) {
        return redriving.values().stream()
                .flatMap(queue -> queue.redrives.running().stream())
                .filter(task -> task.isDue(this, time))
                .toList();
    }

    /** Returns when the next lease, delay or TTL expires, or {@link Long#MAX_VALUE}. */
    long nextDue() {
        return byDue.isEmpty() ? Long.MAX_VALUE : byDue.first().indexedDue;
    }

    /** Updates the indexes and totals after a queue has changed. */
    private void reindex(QueueData queue) {
        long due = queue.nextDue();
        if (due != queue.indexedDue) {
            byDue.remove(queue);
            queue.indexedDue = due;
            if (due < Long.MAX_VALUE) {
                byDue.add(queue);
            }
        }
        if (DeadLetterMoves.isSource(queue)) {
            moveSources.put(queue.name(), queue);
        } else {
            moveSources.remove(queue.name());
        }
        if (queue.redrives.running().isEmpty()) {
            redriving.remove(queue.name());
        } else {
            redriving.put(queue.name(), queue);
        }
        outcomeBudget.reindex(queue);
        long bytes = queue.heapBytes();
        indexedBytes += bytes - queue.indexedBytes;
        queue.indexedBytes = bytes;
        onUsageChanged(queue.name());
    }

    /** See {@link QueueState#mostBuckets}. */
    int mostBuckets() {
        return byName.values().stream()
                .mapToInt(queue -> queue.range().buckets())
                .max()
                .orElse(0);
    }

    void mergeBuckets(int limit) {
        for (QueueData queue : byName.values()) {
            if (queue.range().buckets() > limit) {
                queue.range().mergeBuckets(limit);
                touched.add(queue);
            }
        }
    }

    private void onCountChanged() {
        bucketBudget.manyQueues =
                rules.has(Rule.ALLOWS_MORE_QUEUES) && byName.size() > ReplicatedQueueStats.DEFAULT_MAX_QUEUES;
    }

    /** See {@link QueueState#onRestoredFromBackup}. */
    void onRestoredFromBackup(long time, long epochMillis) {
        long idByClock =
                RESTORE_IDS_PER_MILLI * Math.min(MAX_RESTORE_MILLIS, Math.max(0, epochMillis - RESTORE_EPOCH_MILLIS));
        nextUid += RESTORE_ID_GAP;
        idFloor += restoreGap(idFloor, idByClock);
        for (QueueData queue : byName.values()) {
            queue.skipIds(restoreGap(queue.nextId(), idByClock));
            reindex(queue);
        }
        if (secret != 0) { // derive a secret that cannot be guessed without the previous one
            long mixed = (secret ^ time ^ epochMillis) * 0x9E3779B97F4A7C15L;
            mixed = (mixed ^ (mixed >>> 32)) * 0xD6E8FEB86659FD93L;
            secret = 1 + ((mixed ^ (mixed >>> 32)) >>> 2);
        }
    }

    private static long restoreGap(long nextId, long idByClock) {
        return idByClock > nextId ? idByClock - nextId : RESTORE_ID_GAP;
    }

    void write(Image image) {
        WireWriter out = image.out();
        out.putVarint(maxQueues);
        out.putVarint(nextUid);
        out.putVarint(idFloor);
        if (level > 1) {
            out.putVarint(secret);
            sends.keys.write(image, level);
            settled.write(image);
            recentTakes.write(out);
        }
        if (level >= CommandCodec.LEVEL_6) {
            clients.write(out);
        }
        if (level >= CommandCodec.LEVEL_7) {
            sends.recent.write(image);
        }
        if (level >= CommandCodec.LEVEL_9) {
            outcomeBudget.write(out);
        }
        out.putVarint(byName.size());
        byName.values().forEach(queue -> QueueDataCodec.write(queue, image, level));
    }

    /**
     * @param version the snapshot version
     */
    static Queues read(WireReader in, int version, IntFunction<Rules> byLevel) {
        int maxQueues = in.getSmallNumber("maximum number of queues");
        int level = CommandCodec.isInterim(version) ? CommandCodec.LEVEL_5 : version;
        Queues queues = new Queues(maxQueues, level, byLevel);
        InterimLevels interim = CommandCodec.isInterim(version) ? new InterimLevels(queues.settled) : null;
        queues.nextUid = in.getVarint(1, Long.MAX_VALUE, "next queue uid");
        queues.idFloor = in.getVarint(1, Long.MAX_VALUE, "id floor");
        if (level > 1) {
            queues.secret = in.getNumber("secret");
            queues.sends = new SendRules(queues, IdempotencyKeys.read(in, queues, version));
        }
        if (interim != null) {
            interim.readAcks(in, version);
        } else if (level > 1) {
            queues.settled = SettledDeliveries.read(in);
            queues.recentTakes.read(in, 0);
        }
        if (level >= CommandCodec.LEVEL_6) {
            queues.clients = ClientSessions.read(in);
        }
        if (level >= CommandCodec.LEVEL_7) {
            queues.sends.recent.read(in, queues.rules.limits().maxRecentSends());
        }
        if (level >= CommandCodec.LEVEL_9) {
            queues.outcomeBudget.read(in);
        }
        int count = in.getCount(0, queues.maxQueues, 10, "number of queues");
        String previous = "";
        for (int i = 0; i < count; i++) {
            String name = in.getString(Name.MAX_LENGTH, "queue name");
            if (!Name.isValid(name) || name.compareTo(previous) <= 0) {
                throw in.malformed("queue name '" + name + "' not allowed here");
            }
            QueueData queue = QueueDataCodec.read(in, name, queues, interim);
            queue.tracked.setRules(queues.rules);
            queues.byName.put(name, queue);
            queues.byHash.put(name, queue);
            queues.sends.keys.onSettings(queue);
            queues.reindex(queue);
            previous = name;
        }
        TopicRules.verify(queues, in);
        queues.onCountChanged();
        if (interim != null) {
            interim.finish();
        }
        return queues;
    }

    /**
     * Creates a queue, or returns null if the limit on queues has been reached.
     *
     * @param epochMillis see {@link QueueMetadata#createdAtMillis}
     * @param creator the incarnation of a member, which is random
     */
    @Nullable
    QueueData create(String name, long epochMillis, UUID creator) {
        if (byName.size() >= maxQueues) {
            return null;
        }
        QueueData queue = new QueueData(name, nextUid++, idFloor, this);
        queue.tracked.setRules(rules);
        long created = rules.has(Rule.RECORDS_CREATION) ? Math.max(0, epochMillis) : 0;
        long idSalt = rules.has(Rule.SALTS_MESSAGE_IDS) ? idSalt(creator, created) : 0;
        queue.setMetadata(new QueueMetadata(QueueMetadata.NONE.labels(), created, created, idSalt));
        byHash.put(name, queue);
        byName.put(name, queue);
        onCountChanged();
        return queue;
    }

    /** Queues share their salt, so that a dead letter needs no further header to keep its ID in a dead-letter queue. */
    private long idSalt(UUID creator, long epochMillis) {
        for (QueueData queue : byName.values()) {
            if (queue.metadata().idSalt() != 0) {
                return queue.metadata().idSalt();
            }
        }
        return (creator.getLeastSignificantBits() ^ epochMillis) & Long.MAX_VALUE;
    }

    void delete(QueueData queue, ChangeRuns runs) {
        idFloor = Math.max(idFloor, queue.nextId());
        byName.remove(queue.name());
        byHash.remove(queue.name());
        onCountChanged();
        byDue.remove(queue);
        moveSources.remove(queue.name());
        redriving.remove(queue.name());
        indexedBytes -= queue.indexedBytes;
        onUsageChanged(queue.name());
        outcomeBudget.remove(queue);
        touched.remove(queue);
        sends.keys.drop(queue);
        settled.drop(queue.uid());
        recentTakes.drop(queue.uid());
        TopicRules.onDeleted(queue.name(), this);
        queue.drop(runs);
    }

    /** Whether {@code more} additional queues may be created. */
    boolean hasCapacityFor(int more) {
        return byName.size() + more <= maxQueues;
    }

    /** Publishes the stats of the queues that the batch changed, and updates the next due time. */
    private void publishStats(Changes changes) {
        nothingDueBefore = Math.min(nothingDueBefore, Math.min(settled.nextDue(), sends.keys.nextExpiry()));
        nothingDueBefore = Math.min(nothingDueBefore, sends.recent.nextDue());
        for (QueueData queue : touched) {
            reindex(queue);
            nothingDueBefore = Math.min(nothingDueBefore, queue.indexedDue);
            changes.stats(queue.stats());
        }
        touched.clear();
    }
}
