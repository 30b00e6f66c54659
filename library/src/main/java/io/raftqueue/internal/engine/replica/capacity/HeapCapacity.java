package io.raftqueue.internal.engine.replica.capacity;

import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.heap.HeapShare;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.text.ByteText;
import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.base.text.UsagePart;
import io.raftqueue.internal.engine.queue.HeapUsage;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.engine.queue.TenantUsage;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.ForgetRecords;
import io.raftqueue.internal.model.command.MergeBuckets;
import io.raftqueue.internal.model.command.QueueUsage;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.StoreProgress;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shares the heap by {@link ShareRule}. A node whose heap was filled by tracked messages and idempotency keys would fail, and
 * again on every restart. So it first refuses sends that add them, and later leases of untracked messages. The package
 * description lists the steps.
 *
 * <p>Outcomes cause no rejection. They take what the rest of the state leaves: see {@link #outcomeLimit}.
 *
 * <p>Owned by the Raft thread, except where a method says otherwise.
 */
public final class HeapCapacity implements AutoCloseable {
    private static final long MESSAGE_BYTES = Growth.MESSAGE_BYTES;

    /** What the lease reserve holds for one message, which may fail and get an error text. */
    private static final int RESERVED_LEASE_BYTES = 48;

    private static final int MAX_RESERVED_LEASES = 1_000;

    /** The smallest heap that the manual recommends. A voter with less may be a limited node in a large JVM. */
    private static final long RECOMMENDED_HEAP = 128 << 20;

    /** An upper bound of the heap that one retry record is charged. Dividing by it forgets no more records than necessary. */
    private static final int RECORD_BYTES = 128;

    /** Records free their heap by the page, so forgetting fewer would often free nothing. */
    private static final int MIN_FORGOTTEN_RECORDS = 128;

    /** The limits of large queues are lowered to leave this part of the heap to small ones, beside what is earmarked. */
    private static final int MIN_RESERVE_DIVISOR = 32;

    /** The limit for outcomes changes in this many steps, because each change is a log entry. */
    private static final int OUTCOME_STEPS = 8;

    /** A collection may pause the application, so it is requested only to avoid a rejection, and at most this often. */
    private static final long COLLECTION_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final Logger LOG = LoggerFactory.getLogger(HeapCapacity.class);

    private final LimitedWarnings warnings = new LimitedWarnings(1, LOG::warn);
    private final MemoryLimits ownLimits;
    private final QueueUsages usages;
    private final Shares shares;
    private final ShortageTexts texts;
    private final LongSupplier nanoTime;

    private final HeapShare state;

    private final HeapShare outcomes;
    private final HeapShare inFlight;

    /** The queues that admitted commands are about to create. */
    private final Set<String> newQueues = new HashSet<>();

    /** The queues for which admitted commands are about to create the tables of tracked messages and keys. */
    private final Set<String> newTables = new HashSet<>();

    private volatile HeapUsage usage = new HeapUsage(0, 0, 0);
    private volatile long logIndexBytes;

    /** The limits that admission applies: those for the heap of the smallest voter. */
    private volatile MemoryLimits limits;

    /** The ID of the voter with the smallest heap, or null if no voter has less than this node. */
    private @Nullable String smallestVoter;

    /** Whether the JVM's heap is nearly full, and the content of the queues takes a significant part of it. */
    private boolean heapShort;

    private long nextCollection;

    /** See {@link #admitsPlainSend}. */
    private long largestPlainSend;

    public HeapCapacity(HeapBudget budget, QueueUsages usages, LongSupplier nanoTime) {
        this.usages = usages;
        this.shares = new Shares(new Heap(), ShareRule.TENANTS_ON_HEAP, usages, nanoTime);
        this.texts = new ShortageTexts(shares, UsagePart.MORE_HEAP);
        this.ownLimits = budget.limits();
        this.nanoTime = nanoTime;
        this.nextCollection = nanoTime.getAsLong();
        this.limits = budget.limits();
        this.state = budget.share();
        this.outcomes = budget.share();
        this.inFlight = budget.share();
    }

    /** Returns the heap share of this node's in-flight requests. */
    public HeapShare inFlight() {
        return inFlight;
    }

    /** Measures what has changed in the state. */
    public void measure() {
        QueueState now = usages.state();
        usages.measure();
        usage = now.heapUsage();
        state.add(contentBytes() + usage.fixed() + logIndexBytes - state.used());
        outcomes.add(now.outcomeBudget().heapBytes() - outcomes.used());
        shares.onMeasured();
        largestPlainSend = isIndexPlentiful() && !limitsExpiryTimes() ? largestBatch() : 0;
    }

    /** Whether no queue would be refused a {@linkplain Growth#isPlainSend plain send} of this size. */
    public boolean admitsPlainSend(int bytes) {
        return bytes <= largestPlainSend;
    }

    private boolean isIndexPlentiful() {
        return ShareRule.LOG_INDEX.allows(logIndexBytes, 1, limits.logIndex() - logIndexBytes);
    }

    /**
     * Returns the largest batch that a smaller voter can take. This node's own limit was checked when the batch was collected.
     */
    private long largestBatch() {
        return smallestVoter == null
                ? Long.MAX_VALUE
                : new MemoryLimits(Math.max(RECOMMENDED_HEAP, limits.heap())).largestBatch();
    }

    /**
     * Returns the command that frees part of a nearly full heap, or null. Nothing else bounds the exact sizes of backlogs and
     * the records that make retries safe by the heap, because the plain sends and acks that add them are not refused.
     */
    public @Nullable Command reclaimingCommand() {
        QueueState now = usages.state();
        if (!Feature.RECLAIMING_HEAP.isIn(now.level())) {
            return null;
        }
        return isNearlyFull() && charged(now.mergeableBucketBytes()) > limits.plainMessageDetails()
                ? new MergeBuckets("any", Math.max(MergeBuckets.MIN_LIMIT, now.mostBuckets() / 2))
                : recordsToForget(now);
    }

    /**
     * Whether the leader should append an entry only to expire the records that make retries safe. Any entry expires some, so an
     * idle cluster keeps them until their heap matters.
     */
    public boolean needsExpiryOfRecords(long clusterTime) {
        return used() >= limit() / 2 && usages.state().hasDueRecords(clusterTime);
    }

    private boolean isNearlyFull() {
        return state.used() > limitFor(true);
    }

    private @Nullable ForgetRecords recordsToForget(QueueState now) {
        long acks = now.ackRecordBytes();
        long sends = now.sendRecordBytes();
        long excess = Math.min(
                state.used() - limits.stateWithReserve(), charged(Math.max(acks, sends) - limits.retryRecords()));
        if (excess <= 0) {
            return null;
        }
        int count = (int) Math.min(ForgetRecords.MAX_RECORDS, MIN_FORGOTTEN_RECORDS + excess / RECORD_BYTES);
        return new ForgetRecords("any", acks >= sends ? count : 0, acks >= sends ? 0 : count);
    }

    /** Like {@link #measure}, and also asks the JVM, which is too slow to do for each entry. */
    public void refresh() {
        shares.forgetOldRefusals();
        measure();
        heapShort =
                contentBytes() > ownLimits.stateInShortHeap() && state.budget().isHeapShort();
    }

    /** Returns the heap of the messages, keys and records, which is all that refusing sends can keep from growing. */
    private long contentBytes() {
        return charged(usage.ofQueues() + usage.shared());
    }

    /** Sets the heap bytes of the log's index, which count from the next measurement on. */
    public void setLogIndexBytes(long bytes) {
        logIndexBytes = bytes;
    }

    /**
     * Returns how much heap the locations of the messages since the last snapshot may take. They count toward the limits of the
     * smallest voter, however large this node's JVM is.
     */
    public long unstoredIndexLimit() {
        return limits.unstoredLogIndex();
    }

    /** Sets the voter with the smallest heap. This node's own heap applies if it is no larger. */
    public void setSmallestVoter(String id, long heap) {
        boolean smaller = heap < ownLimits.heap();
        limits = smaller ? new MemoryLimits(heap) : ownLimits;
        smallestVoter = smaller ? id : null;
    }

    /** Returns the bytes that count toward the limits. Thread-safe. */
    public long used() {
        return state.used();
    }

    /** Returns the smallest heap whose budget would hold the state. Leases may take the state beyond the lower limits. */
    public long neededHeap() {
        return (long) ((double) state.used() * ownLimits.heap() / ownLimits.budget());
    }

    /** Returns the value of {@link #used} at which the sends of the largest queues are refused. Thread-safe. */
    public long limit() {
        return limitFor(false);
    }

    /** Ack-and-send and leases have a higher limit than sends; otherwise full queues would never drain. */
    private long limitFor(boolean drains) {
        long limit = drains ? limits.stateForLeases() : limits.stateForSends();
        return Math.max(0, Math.min(limit, unpromisedCeiling() - limits.heap() / MIN_RESERVE_DIVISOR));
    }

    /** Returns the part of {@link #used} that is only reserved for snapshots. */
    long snapshotAllowance() {
        return state.used() - usage.total() - logIndexBytes;
    }

    private static long charged(long bytes) {
        return QueueUsage.withSnapshotAllowance(bytes);
    }

    private final class Heap implements Shares.Resource {
        @Override
        public long heldBy(QueueUsage queue) {
            return queue.chargedHeap();
        }

        @Override
        public long heldBy(TenantUsage tenant) {
            return charged(tenant.heap());
        }

        @Override
        public Map<UsagePart, Long> partsOf(QueueUsage queue) {
            return queue.heapParts();
        }

        @Override
        public Map<UsagePart, Long> partsOf(TenantUsage tenant) {
            return tenant.heapParts();
        }

        @Override
        public int tenantCount(String queue) {
            return usages.state().tenantCount(queue, true);
        }

        @Override
        public long together(long one, long other) {
            return one + other;
        }

        @Override
        public long heldByAll() {
            return charged(usage.ofQueues());
        }

        @Override
        public long room(long held, long pending, ShareRule.Claim claim, boolean drains) {
            return roomOfQueues(held, pending, claim, drains);
        }
    }

    private long roomOfQueues(long held, long pending, boolean drains) {
        return roomOfQueues(held, pending, ShareRule.Claim.NONE, drains);
    }

    private long roomOfQueues(long held, long pending, ShareRule.Claim claim, boolean drains) {
        long capacity = limits.stateWithReserve();
        long used = state.used() + pending;
        var pool = new ShareRule.Pool(
                capacity,
                capacity - used,
                capacity - unpromisedCeiling(),
                limitFor(drains) - used,
                charged(usage.shared()));
        return ShareRule.QUEUES_ON_HEAP.room(held, pool, claim);
    }

    /**
     * Returns the capacity without what is {@linkplain QueueUsages#promisedHeap promised} to idle queues. In a heap that is small
     * for its number of queues, half of what they leave remains for their content.
     */
    private long unpromisedCeiling() {
        long forContent = Math.max(0, limits.stateWithReserve() - usage.fixed());
        return limits.stateWithReserve() - Math.min(usages.promisedHeap(), forContent / 2);
    }

    /** Whether the heap can hold this many bytes of pages that were copied because a snapshot is being written. Thread-safe. */
    public boolean hasRoomForCopies(long bytes) {
        return bytes
                <= Math.max(
                        ownLimits.stateInShortHeap(),
                        ownLimits.stateWithReserve() - state.used() + snapshotAllowance() - outcomes.used());
    }

    /**
     * Returns what this member can spare for outcomes: two thirds of what the other state leaves, because a row may be larger
     * than it counts. In a heap that the application has filled, they stop growing.
     *
     * @param countedBytes the heap that the stored outcomes are charged now
     */
    public long outcomeLimit(long countedBytes) {
        long step = ownLimits.outcomes() / OUTCOME_STEPS;
        long steps = Math.min(OUTCOME_STEPS, (ownLimits.stateWithReserve() - state.used()) / 3 * 2 / step);
        if (countedBytes > ownLimits.stateInShortHeap() && state.budget().isHeapShort()) {
            steps = Math.min(steps, (countedBytes + step - 1) / step);
        }
        return Math.max(1, steps) * step;
    }

    /** Whether leases of this queue's untracked messages are rejected. Thread-safe. */
    public boolean refusesLeases(String queue) {
        return leasable(queue, 0, 0) == 0;
    }

    private long leasable(String queue) {
        return leasable(queue, shares.pending(new Shares.User(queue, null)), shares.pending());
    }

    /** Returns how many untracked messages of a queue may be leased, within its share or from the reserve. */
    private long leasable(String queue, long ownPending, long pending) {
        long unused = reservedLeases() - usages.of(queue).trackedMessages() - ownPending / MESSAGE_BYTES;
        return Math.max(unused, leasableInShare(queue, ownPending, pending));
    }

    private long reservedLeases() {
        long reserved = limits.leaseReserve() / RESERVED_LEASE_BYTES / Math.max(1, usage.queues());
        return Math.max(1, Math.min(MAX_RESERVED_LEASES, reserved));
    }

    /**
     * Returns how many messages a queue may lease without the reserve. Its keys do not count, because its consumers cannot free
     * them.
     */
    private long leasableInShare(String queue, long ownPending, long pending) {
        return roomOfQueues(charged(usages.of(queue).messageHeap()) + ownPending, pending, true) / MESSAGE_BYTES;
    }

    /** Returns the command to submit in place of this one: a lease must track no more new messages than fit. */
    public Command restrict(Command submitted, Function<String, @Nullable ReplicatedQueueStats> queues) {
        if (!(submitted.unwrap() instanceof DeliveryCommand.Lease lease)
                || shares.isPlentiful(MESSAGE_BYTES * lease.max())) {
            return submitted;
        }
        ReplicatedQueueStats queue = queues.apply(lease.queue());
        long leasable = leasable(lease.queue());
        DeliveryCommand.Lease restricted =
                queue == null || leasable >= lease.max() ? lease : limit(lease, queue, (int) leasable);
        if (lease.consumer() != null && leasableInShare(lease.queue(), 0, 0) == 0) {
            restricted = restricted.withoutConsumer(); // a consumer's name takes the heap of ten messages
        }
        return ClientCommand.replacing(submitted, restricted);
    }

    private DeliveryCommand.Lease limit(DeliveryCommand.Lease lease, ReplicatedQueueStats queue, int leasable) {
        // Tenants take turns with the untracked messages, so while those are rejected, a lease must pass over them.
        boolean trackedOnly = leasable > 0
                ? queue.deliveries().headTracked()
                : Growth.newlyTracked(lease, queue) == 0 || queue.deliveries().trackedAmongTenants();
        if (trackedOnly && Feature.TRACKED_LEASES.isIn(usages.state().level())) {
            return lease.asTrackedOnly();
        }
        return leasable > 0 ? lease.withMax(leasable) : lease;
    }

    /** Whether sends that add a tracked message or a key to this queue are rejected. Thread-safe. */
    public boolean refusesSends(String queue) {
        return shares.refuses(queue);
    }

    /** Whether sends of this tenant are rejected, although the queue may still accept those of others. */
    public boolean refusesSends(String queue, String tenant) {
        return shares.refuses(queue, tenant);
    }

    /** Returns the exception that rejects this command, or null if there is capacity. */
    public @Nullable RaftQueueException rejection(Command submitted, Growth growth) {
        Command command = submitted.unwrap();
        if (command instanceof DeliveryCommand.Lease) {
            return shares.isPlentiful(growth.bytes()) ? null : leaseRejection(command.queue(), growth.heap);
        } else if (command instanceof StoreProgress progress) {
            return progressRejection(progress);
        } else if (growth.disk.bytes > largestBatch()) {
            return texts.refusal(
                    CapacityRefusal.LARGE_BATCH,
                    null,
                    heapName(),
                    "It accepts at most " + largestBatch() + " bytes at once",
                    UsagePart.REQUESTS,
                    null);
        }
        boolean drains = command instanceof SendingCommand.AckAndSend;
        growth.addTables(this::needsTables);
        Shares.Holding excess = shares.excess(command.queue(), growth.heap, drains);
        if (excess != null) {
            return sendRejection(command, excess, growth.heap, drains);
        } else if (growth.bytes() > 0 && heapShort && !drains && isHeapStillShort()) {
            return texts.refusal(
                    CapacityRefusal.JVM_HEAP,
                    null,
                    "",
                    "Tracked messages and idempotency keys take " + ByteText.of(contentBytes()) + " of it",
                    UsagePart.APPLICATION,
                    null);
        }
        RaftQueueException ofCreation = growth.newQueues.isEmpty() ? null : creationRejection(growth.newQueues);
        RaftQueueException ofExpiries = ofCreation != null ? ofCreation : expiryRejection(growth.disk);
        return ofExpiries != null ? ofExpiries : indexRejection(growth.disk);
    }

    /**
     * Whether plain sends are judged by the expiry times of their queues. A queue with a {@code timeToLive} keeps about a
     * hundred of them for its untracked messages, and they cannot be merged.
     */
    private boolean limitsExpiryTimes() {
        return charged(usages.expiryHeap()) > limits.plainMessageDetails() && isNearlyFull();
    }

    /** Judges the expiry times alone, so that a queue which is full of other things still accepts plain messages. */
    private @Nullable RaftQueueException expiryRejection(ResourceGrowth disk) {
        if (!limitsExpiryTimes()) {
            return null;
        }
        for (String queue : disk.queues) {
            long held = charged(usages.of(queue).expiryHeap());
            if (held > 0 && roomOfQueues(held, shares.pending(), true) == 0) {
                return texts.refusal(
                        CapacityRefusal.EXPIRY_TIMES,
                        holdingOf(queue),
                        new Usage(held, UsagePart.MESSAGES),
                        0,
                        totals(true));
            }
        }
        return null;
    }

    /** Refuses the first progress of a message, which takes heap, if its queue is full for sends and a few jobs have progress. */
    private @Nullable RaftQueueException progressRejection(StoreProgress progress) {
        String queue = progress.queue();
        QueueUsage held = usages.of(queue);
        if (held.progressValues() < reservedLeases()
                || roomOfQueues(charged(held.messageHeap()), shares.pending(), false) > 0
                || !usages.state().lacksProgress(queue, progress.delivery().id())) {
            return null;
        }
        return texts.refusal(CapacityRefusal.FIRST_PROGRESS, holdingOf(queue), withoutKeys(queue), 0, totals(false));
    }

    private boolean needsTables(String queue) {
        QueueUsage held = usages.of(queue);
        return held.trackedMessages() == 0 && held.keyHeap() == 0 && !newTables.contains(queue);
    }

    private RaftQueueException sendRejection(
            Command command, Shares.Holding excess, ResourceGrowth growth, boolean drains) {
        long requestBytes = shares.reducibleBytes(command, growth);
        if (shares.isVictim(excess, growth)) {
            return texts.refusal(CapacityRefusal.NO_HEAP, excess, null, requestBytes, totals(drains));
        }
        return texts.refusal(
                excess.user().tenant() == null ? CapacityRefusal.QUEUE_HEAP : CapacityRefusal.TENANT_HEAP,
                excess,
                shares.usageOf(excess),
                requestBytes,
                totals(drains));
    }

    /**
     * Judges the creation of queues. The fixed heap of all queues counts as one user, with the limit for leases, so that a queue
     * that is full for sends prevents no new queue.
     */
    private @Nullable RaftQueueException creationRejection(Set<String> queues) {
        long pending = (long) HeapUsage.QUEUE_BYTES * newQueues.size();
        List<String> missing = queues.stream()
                .filter(queue -> !newQueues.contains(queue) && !usages.all().containsKey(queue))
                .toList();
        if ((long) HeapUsage.QUEUE_BYTES * missing.size()
                <= roomOfQueues(usage.fixed() + pending, shares.pending() + pending, ShareRule.Claim.NONE, true)) {
            return null;
        }
        return texts.refusal(CapacityRefusal.NEW_QUEUE, holdingOf(missing.get(0)), null, 0, totals(true));
    }

    /**
     * Judges a send by the heap of the log's index. That is not measured for each queue, so a queue is charged in proportion to
     * its bytes on disk.
     */
    private @Nullable RaftQueueException indexRejection(ResourceGrowth disk) {
        if (isIndexPlentiful()) {
            return null;
        }
        long remaining = limits.logIndex() - logIndexBytes;
        for (String queue : disk.queues) {
            long held = (long) ((double) logIndexBytes * usages.of(queue).disk() / Math.max(1, usages.diskBytes()));
            if (held > 0 && !ShareRule.LOG_INDEX.allows(held, 1, remaining)) {
                String figures = "That takes about " + ByteText.of(held) + ", and the index of all queues "
                        + ByteText.of(logIndexBytes) + " of at most " + ByteText.of(limits.logIndex());
                return texts.refusal(
                        CapacityRefusal.LOG_INDEX, holdingOf(queue), heapName(), figures, UsagePart.LOG_INDEX, null);
            }
        }
        return null;
    }

    /** Counts what an admitted command will add, until {@link #release}. */
    public void reserve(Growth growth) {
        if (growth.isPlainSend()) {
            return;
        }
        shares.reserve(growth.heap);
        if (growth.createsAny()) {
            newQueues.addAll(growth.newQueues);
            newTables.addAll(growth.newTables);
        }
    }

    /** Ends a {@linkplain #reserve reservation}, when its command was applied or never will be. */
    public void release(Growth growth) {
        if (growth.isPlainSend()) {
            return;
        }
        shares.release(growth.heap);
        if (growth.createsAny()) {
            growth.newQueues.forEach(newQueues::remove);
            growth.newTables.forEach(newTables::remove);
        }
    }

    /** Returns a description for operators, or null while enough heap is left. */
    public @Nullable Shortage shortage() {
        String voter = smallestVoter == null ? "" : " on " + smallestVoter + ", the smallest voter";
        return texts.shortage("heap", totals(false), voter);
    }

    private String heapName() {
        return smallestVoter == null ? "this node's heap" : "the heap of " + smallestVoter + ", the smallest voter";
    }

    /** Returns the figures for a refusal, with the limit for leases if {@code drains} is set, and otherwise that for sends. */
    private ShortageTexts.Totals totals(boolean drains) {
        Map<UsagePart, Long> parts = Map.of(
                UsagePart.QUEUES, usage.fixed(),
                UsagePart.LOG_INDEX, logIndexBytes,
                UsagePart.RETRY_RECORDS, charged(usage.shared()));
        var overhead = new Usage(Collections.max(parts.values()), UsagePart.largest(parts));
        return new ShortageTexts.Totals(heapName(), used(), limitFor(drains), overhead);
    }

    private Shares.Holding holdingOf(String queue) {
        return new Shares.Holding(queue, usages.of(queue).chargedHeap());
    }

    /** Returns the heap of a queue without its keys, by which its leases and its progress are judged. */
    private Usage withoutKeys(String queue) {
        QueueUsage held = usages.of(queue);
        return new Usage(charged(held.messageHeap()), held.largestPartForLeases());
    }

    /**
     * Whether the JVM's heap is still nearly full. It may collect garbage first, because an idle application that has released
     * its memory triggers no collection.
     */
    private boolean isHeapStillShort() {
        long now = nanoTime.getAsLong();
        if (now - nextCollection >= 0) {
            nextCollection = now + COLLECTION_INTERVAL_NANOS;
            state.budget().collectGarbage();
        }
        return state.budget().isHeapShort();
    }

    /** Returns the refusal of a lease, or null. It also logs the refusal, because workers keep waiting and see no exception. */
    private @Nullable RaftQueueException leaseRejection(String queue, ResourceGrowth added) {
        var user = new Shares.User(queue, null);
        if (leasable(queue) > 0) {
            added.users = List.of(user);
            return null;
        }
        RaftQueueException refusal =
                texts.refusal(CapacityRefusal.LEASE, holdingOf(queue), withoutKeys(queue), 0, totals(true));
        warnings.add(String.valueOf(refusal.getMessage()), nanoTime.getAsLong());
        return refusal;
    }

    @Override
    public void close() {
        state.close();
        outcomes.close();
        inFlight.close();
    }
}
