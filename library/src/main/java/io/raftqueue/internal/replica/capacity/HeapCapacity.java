package io.raftqueue.internal.replica.capacity;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.backend.LimitedWarnings;
import io.raftqueue.internal.command.ClientCommand;
import io.raftqueue.internal.command.Command;
import io.raftqueue.internal.command.DeliveryCommand;
import io.raftqueue.internal.command.Feature;
import io.raftqueue.internal.command.ForgetRecords;
import io.raftqueue.internal.command.MergeBuckets;
import io.raftqueue.internal.command.QueueUsage;
import io.raftqueue.internal.command.ReplicatedQueueStats;
import io.raftqueue.internal.command.SendingCommand;
import io.raftqueue.internal.command.StoreProgress;
import io.raftqueue.internal.heap.HeapBudget;
import io.raftqueue.internal.heap.HeapShare;
import io.raftqueue.internal.heap.MemoryLimits;
import io.raftqueue.internal.queue.HeapUsage;
import io.raftqueue.internal.queue.QueueState;
import io.raftqueue.internal.queue.TenantUsage;
import io.raftqueue.internal.text.ByteText;
import io.raftqueue.internal.text.ReleasedPhrase;
import io.raftqueue.internal.text.Shortage;
import java.util.HashSet;
import java.util.List;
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

    /** What the lease reserve sets aside for one message, which may fail and get an error text. */
    private static final int RESERVED_LEASE_BYTES = 48;

    private static final int MAX_RESERVED_LEASES = 1_000;

    /** The smallest heap that the manual recommends. A voter with less may be a limited node in a large JVM. */
    private static final long RECOMMENDED_HEAP = 128 << 20;

    /** At least what one record of an ack or a send is charged, so that no more of them are forgotten than necessary. */
    private static final int RECORD_BYTES = 128;

    /** Records free their heap by the page, so forgetting fewer would often free nothing. */
    private static final int MIN_FORGOTTEN_RECORDS = 128;

    /** However much is promised to idle queues, the large ones leave this part of the heap to the smaller ones. */
    private static final int MIN_RESERVE_DIVISOR = 32;

    /** The limit for outcomes changes in this many steps, because each change is a log entry. */
    private static final int OUTCOME_STEPS = 8;

    /** A collection may pause the application, so it is requested only to avoid a rejection, and at most this often. */
    private static final long COLLECTION_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final String REMEDY = "It recovers as its messages are acknowledged and its keys expire; or requeue"
            + " or delete its dead letters, purge it, shorten its deduplicationWindow, or give all nodes more heap";

    /** Users may have configured this logger under the name that earlier releases gave it. */
    private static final Logger LOG = LoggerFactory.getLogger("io.raftqueue.internal.replica.call.HeapCapacity");

    private final LimitedWarnings warnings = new LimitedWarnings(1, LOG::warn);
    private final MemoryLimits ownLimits;
    private final QueueUsages usages;
    private final Shares shares;
    private final LongSupplier nanoTime;

    private final HeapShare state;

    private final HeapShare outcomes;
    private final HeapShare inFlight;

    /** The queues that admitted commands are about to create. */
    private final Set<String> newQueues = new HashSet<>();

    /** Likewise the queues that are about to get their first tables. */
    private final Set<String> newTables = new HashSet<>();

    private volatile HeapUsage usage = new HeapUsage(0, 0, 0);
    private volatile long logIndexBytes;

    /** Those of the smallest voter. */
    private volatile MemoryLimits limits;

    /** Null if that is this node. */
    private @Nullable String smallestVoter;

    /** Whether the JVM's heap is nearly full, and this state takes a significant part of it. */
    private boolean heapShort;

    private long nextCollection;

    /** See {@link #admitsPlainSend}. */
    private long largestPlainSend;

    public HeapCapacity(HeapBudget budget, QueueUsages usages, LongSupplier nanoTime) {
        this.usages = usages;
        this.shares = new Shares(new Heap(), ShareRule.TENANTS_ON_HEAP, usages, nanoTime);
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
        state.add(charged(usage.ofQueues() + usage.shared()) + usage.fixed() + logIndexBytes - state.used());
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

    /** This node's own limit has been applied while the batch was collected. */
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

    private boolean isNearlyFull() {
        return state.used() > limitBelow(unpromisedCeiling(), true);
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
                state.used() > ownLimits.stateInShortHeap() && state.budget().isHeapShort();
    }

    /** Sets the heap bytes of the log's index, which count from the next measurement on. */
    public void setLogIndexBytes(long bytes) {
        logIndexBytes = bytes;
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

    /** Returns the bytes from which the largest queues are refused. Thread-safe. */
    public long limit() {
        return limitBelow(unpromisedCeiling(), false);
    }

    /** Ack-and-send and leases have a higher limit than sends; otherwise full queues would never drain. */
    private long limitBelow(long ceiling, boolean drains) {
        long limit = drains ? limits.stateForLeases() : limits.stateForSends();
        return Math.max(0, Math.min(limit, ceiling - limits.heap() / MIN_RESERVE_DIVISOR));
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
        return roomBelow(unpromisedCeiling(), held, pending, claim, drains);
    }

    /**
     * Returns the capacity without what is {@linkplain QueueUsages#promisedHeap promised} to idle queues. In a heap that is small
     * for its number of queues, half of what they leave remains for their content.
     */
    private long unpromisedCeiling() {
        long forContent = Math.max(0, limits.stateWithReserve() - usage.fixed());
        return limits.stateWithReserve() - Math.min(usages.promisedHeap(), forContent / 2);
    }

    private long roomBelow(long ceiling, long held, long pending, ShareRule.Claim claim, boolean drains) {
        long capacity = limits.stateWithReserve();
        long used = state.used() + pending;
        var pool = new ShareRule.Pool(
                capacity,
                capacity - used,
                capacity - ceiling,
                limitBelow(ceiling, drains) - used,
                charged(usage.shared()));
        return ShareRule.QUEUES_ON_HEAP.room(held, pool, claim);
    }

    /** Whether the heap can hold these copies of pages beside the state. Thread-safe. */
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
     * @param countedBytes what they count now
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

    /** The queue's keys do not count, because its consumers can do nothing about them. */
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
            restricted = restricted.withoutConsumer(); // a name takes as much as ten messages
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
            return new MessageTooLargeException("not applied: " + heapName() + ", accepts at most " + largestBatch()
                    + " bytes at once: split the batch, or give that node more heap");
        }
        boolean drains = command instanceof SendingCommand.AckAndSend;
        growth.addTables(this::needsTables);
        Shares.Holding excess = shares.excess(command.queue(), growth.heap, drains);
        if (excess != null) {
            return sendRejection(excess, growth.heap);
        } else if (growth.bytes() > 0 && heapShort && !drains && isHeapStillShort()) {
            return new OverloadedException(
                    ErrorCause.of(ErrorCode.HEAP_FULL),
                    "not stored: the heap of this JVM is nearly full after garbage collection;"
                            + " tracked messages and idempotency keys take " + ByteText.of(state.used())
                            + " of it. Plain sends, takes and leases still work; consume or delete such messages, reduce"
                            + " the application's own memory, or give it more heap");
        }
        OverloadedException ofCreation = growth.newQueues.isEmpty() ? null : creationRejection(growth.newQueues);
        OverloadedException ofExpiries = ofCreation != null ? ofCreation : expiryRejection(growth.disk);
        return ofExpiries != null ? ofExpiries : indexRejection(growth.disk);
    }

    /** A queue with a {@code timeToLive} keeps about a hundred expiry times for its untracked messages, which cannot be merged. */
    private boolean limitsExpiryTimes() {
        return charged(usages.expiryHeap()) > limits.plainMessageDetails() && isNearlyFull();
    }

    /** Judges the expiry times alone, so that a queue which is full of other things still accepts plain messages. */
    private @Nullable OverloadedException expiryRejection(ResourceGrowth disk) {
        if (!limitsExpiryTimes()) {
            return null;
        }
        for (String queue : disk.queues) {
            long held = charged(usages.of(queue).expiryHeap());
            if (held > 0 && roomOfQueues(held, shares.pending(), true) == 0) {
                return new OverloadedException(
                        ErrorCause.of(ErrorCode.QUEUE_HEAP_FULL, queue),
                        "not stored: queue " + queue + " has used up its share of " + heapName()
                                + ": the expiry times of its waiting messages take " + ByteText.of(held)
                                + describeOthers(new Shares.Holding(new Shares.User(queue, null), 0, held))
                                + ". Consume or purge its messages, or give all nodes more heap");
            }
        }
        return null;
    }

    /** The first progress of a message widens its row. A queue that is full for sends may have it for only a few jobs. */
    private @Nullable OverloadedException progressRejection(StoreProgress progress) {
        String queue = progress.queue();
        QueueUsage held = usages.of(queue);
        if (held.progressValues() < reservedLeases()
                || roomOfQueues(charged(held.messageHeap()), shares.pending(), false) > 0
                || !usages.state().lacksProgress(queue, progress.delivery().id())) {
            return null;
        }
        return new OverloadedException(
                ErrorCause.of(ErrorCode.QUEUE_HEAP_FULL, queue),
                "not stored: " + cause(new Shares.Holding(new Shares.User(queue, null), 0, held.chargedHeap()))
                        + ". Jobs that have progress can still replace it. " + REMEDY);
    }

    private boolean needsTables(String queue) {
        QueueUsage held = usages.of(queue);
        return held.trackedMessages() == 0 && held.keyHeap() == 0 && !newTables.contains(queue);
    }

    private OverloadedException sendRejection(Shares.Holding excess, ResourceGrowth added) {
        String queue = excess.user().queue();
        String tenant = excess.user().tenant();
        String needed = "; the request needs " + ByteText.of(added.bytes);
        if (shares.isVictim(excess, added)) {
            return new OverloadedException(
                    ErrorCause.of(ErrorCode.HEAP_FULL),
                    "not stored: " + heapName() + " has no room for this request: " + excess.describe()
                            + describeOthers(excess) + needed
                            + ". Plain sends, takes and leases still work; send smaller batches, consume or purge the largest queues,"
                            + " or give all nodes more heap");
        } else if (tenant == null) {
            return new OverloadedException(
                    ErrorCause.of(ErrorCode.QUEUE_HEAP_FULL, queue),
                    "not stored: " + cause(excess) + ". Plain sends, takes and leases still work. " + REMEDY);
        }
        return new OverloadedException(
                ErrorCause.of(ErrorCode.TENANT_HEAP_FULL, queue, tenant.isEmpty() ? null : tenant),
                "not stored: "
                        + (tenant.isEmpty() ? "the messages without a tenant have " : "tenant " + tenant + " has ")
                        + ReleasedPhrase.TENANT_HEAP_FULL + " in " + heapName() + ": " + excess.describe()
                        + describeOthers(excess) + needed
                        + ". Other tenants can still send. It recovers as its messages are acknowledged and its keys expire; or purge the"
                        + " tenant, set tenantMaxMessages, or give all nodes more heap");
    }

    /** The queues themselves, apart from their content, count as one user. It has the higher limit, so that a full queue prevents no new one. */
    private @Nullable OverloadedException creationRejection(Set<String> queues) {
        long pending = (long) HeapUsage.QUEUE_BYTES * newQueues.size();
        List<String> missing = queues.stream()
                .filter(queue -> !newQueues.contains(queue) && !usages.all().containsKey(queue))
                .toList();
        if ((long) HeapUsage.QUEUE_BYTES * missing.size()
                <= roomBelow(
                        limits.stateWithReserve(),
                        usage.fixed() + pending,
                        shares.pending() + pending,
                        ShareRule.Claim.NONE,
                        true)) {
            return null;
        }
        return new OverloadedException(
                ErrorCause.of(ErrorCode.HEAP_FULL),
                "not applied: queue " + missing.get(0) + " was not created, because " + heapName()
                        + " has no room for it: "
                        + usage.queues() + " queues take " + ByteText.of(usage.fixed()) + " without their content"
                        + describeOthers(new Shares.Holding(new Shares.User(missing.get(0), null), 0, usage.fixed()))
                        + ". Delete unused queues, or give all nodes more heap");
    }

    /** The log does not index by queue alone, so each queue is charged by its part of the disk. */
    private @Nullable OverloadedException indexRejection(ResourceGrowth disk) {
        if (isIndexPlentiful()) {
            return null;
        }
        long remaining = limits.logIndex() - logIndexBytes;
        for (String queue : disk.queues) {
            long held = (long) ((double) logIndexBytes * usages.of(queue).disk() / Math.max(1, usages.diskBytes()));
            if (held > 0 && !ShareRule.LOG_INDEX.allows(held, 1, remaining)) {
                return new OverloadedException(
                        ErrorCause.of(ErrorCode.QUEUE_HEAP_FULL, queue),
                        "not stored: queue " + queue + " has used up its share of " + heapName()
                                + ": the index of its messages takes about "
                                + ByteText.of(held) + ", and that of all queues " + ByteText.of(logIndexBytes) + " of "
                                + ByteText.of(limits.heap())
                                + ". Consume or purge its messages, or give all nodes more heap");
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

    /** Called when the command was applied, or never will be. */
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
        String fixed = usage.fixed() < used() / 4 ? "" : "; the queues themselves take " + ByteText.of(usage.fixed());
        return shares.shortage(
                "heap",
                used(),
                limit(),
                voter + fixed,
                "Consume or purge their messages, requeue or delete dead letters, shorten deduplicationWindow, or give all nodes more heap.");
    }

    private String heapName() {
        return smallestVoter == null ? "this node's heap" : "the heap of " + smallestVoter + ", the smallest voter";
    }

    private String cause(Shares.Holding queue) {
        return queue.name() + " has used up its share of " + heapName() + ": its leased, delayed, retried, dead,"
                + " grouped, prioritized and named messages and its idempotency keys take " + ByteText.of(queue.bytes())
                + describeOthers(queue);
    }

    private String describeOthers(Shares.Holding refused) {
        return shares.describeLarger(refused) + ", and all queues take " + ByteText.of(state.used() + shares.pending())
                + " of " + ByteText.of(limits.heap()) + ", of which they may fill "
                + ByteText.of(limits.stateWithReserve());
    }

    /** The application may have released its memory since, and a quiet one triggers no collection that would show it. */
    private boolean isHeapStillShort() {
        long now = nanoTime.getAsLong();
        if (now - nextCollection >= 0) {
            nextCollection = now + COLLECTION_INTERVAL_NANOS;
            state.budget().collectGarbage();
        }
        return state.budget().isHeapShort();
    }

    /** Also logs the reason, because workers just keep waiting and see no exception. */
    private @Nullable OverloadedException leaseRejection(String queue, ResourceGrowth added) {
        var user = new Shares.User(queue, null);
        if (leasable(queue) > 0) {
            added.users = List.of(user);
            return null;
        }
        String text = "nothing was leased: "
                + cause(new Shares.Holding(user, 0, usages.of(queue).chargedHeap()))
                + ". Its retries are still delivered, and takes still work. " + REMEDY;
        warnings.add(text, nanoTime.getAsLong());
        return new OverloadedException(ErrorCause.of(ErrorCode.QUEUE_HEAP_FULL, queue), text);
    }

    @Override
    public void close() {
        state.close();
        outcomes.close();
        inFlight.close();
    }
}
