package io.raftqueue.internal.replica.call;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.backend.LimitedWarnings;
import io.raftqueue.internal.command.ClientCommand;
import io.raftqueue.internal.command.Command;
import io.raftqueue.internal.command.DeliveryCommand;
import io.raftqueue.internal.command.ReplicatedQueueStats;
import io.raftqueue.internal.command.SendingCommand;
import io.raftqueue.internal.heap.HeapBudget;
import io.raftqueue.internal.heap.HeapShare;
import io.raftqueue.internal.heap.MemoryLimits;
import io.raftqueue.internal.queue.HeapUsage;
import io.raftqueue.internal.queue.QueueState;
import io.raftqueue.internal.text.ReleasedPhrase;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the heap has capacity for more tracked messages (those that are leased, delayed, dead, in a group,
 * have a priority, a name, a tenant or their own TTL, or are dead-lettered on expiry) and for more idempotency keys. A node whose
 * heap they filled would fail, and again on every restart. So it first rejects sends of such messages, and later leases of
 * untracked ones.
 *
 * <p>Only the queues that are responsible are rejected. Beyond both limits lies a reserve, and a queue may grow into it
 * while it holds at most twice of what remains. So each queue that fills up leaves a third to the others.
 *
 * <p>Within a queue, the large tenants are rejected first: each leaves a ninth of what remained to the others.
 *
 * <p>The application may leave less than that. So such sends are also rejected while the heap is short.
 *
 * <p>In-flight requests count together with the state, because they are about to become part of it.
 *
 * <p>Outcomes cause no rejection. They take what the rest of the state leaves: see {@link #outcomeLimit}.
 */
public final class HeapCapacity implements AutoCloseable {
    private static final long MESSAGE_BYTES = Growth.MESSAGE_BYTES;
    private static final long TENANT_BYTES = Growth.TENANT_BYTES;

    private static final int RESERVE_FACTOR = 2;
    private static final int TENANT_FACTOR = 8;

    /** Records that all queues share can grow without admission. They may take only seven eighths of the reserve. */
    private static final int GUARANTEED_RESERVE_DIVISOR = 8;

    /** A queue with less counts as empty. */
    private static final long MIN_LISTED_BYTES = 2_048;

    /** The limit for outcomes changes in this many steps, because each change is a log entry. */
    private static final int OUTCOME_STEPS = 8;

    /** A collection may pause the application, so it is requested only to avoid a rejection, and at most this often. */
    private static final long COLLECTION_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final long REJECTION_MEMORY_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final String REMEDY = "It recovers as its messages are acknowledged and its keys expire; or requeue"
            + " or delete its dead letters, purge it, shorten its deduplicationWindow, or give all nodes more heap";

    private static final Logger LOG = LoggerFactory.getLogger(HeapCapacity.class);

    private final LimitedWarnings warnings = new LimitedWarnings(1, LOG::warn);
    private final MemoryLimits limits;
    private final LongSupplier nanoTime;
    private final AtomicLong nextCollection;
    private final HeapShare state;

    private final HeapShare outcomes;
    private final HeapShare inFlight;

    /** The bytes of completed requests, which may now be part of the state. */
    private long appliedBytes;

    private volatile HeapUsage usage = new HeapUsage(0, 0, Map.of(), Map.of());

    /** Whether the JVM's heap is nearly full, and this state takes a significant part of it. */
    private volatile boolean heapShort;

    private record RejectedSend(long bytes, long nanos) {}

    /** The last one of each queue. Sends of that size may keep failing although the smallest would fit. */
    private final Map<String, RejectedSend> rejectedSends = new ConcurrentHashMap<>();

    private record Tenant(String queue, String name) {}

    /** Likewise for the tenants that were rejected ahead of their queue. */
    private final Map<Tenant, RejectedSend> rejectedTenants = new ConcurrentHashMap<>();

    public HeapCapacity(HeapBudget budget, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.nextCollection = new AtomicLong(nanoTime.getAsLong());
        this.limits = budget.limits();
        this.state = budget.share();
        this.outcomes = budget.share();
        this.inFlight = budget.share();
    }

    /** Returns the heap share of this node's in-flight requests. */
    public HeapShare inFlight() {
        return inFlight;
    }

    /**
     * Records a completed request. It still counts until the next {@link #refresh} measures what it added to the state.
     * Called on the Raft thread.
     */
    void onApplied(long bytes) {
        appliedBytes += bytes;
    }

    /** Measures the state's heap usage. Called on the Raft thread. */
    public void refresh(QueueState now) {
        // Below half of the limit, listing the queues is not worth its time.
        boolean large = state.used() + inFlight.used() > limits.stateForSends() / 2;
        HeapUsage measured = now.heapUsage(large ? MIN_LISTED_BYTES : Long.MAX_VALUE);
        if (!large && charged(measured.total()) > limits.stateForSends() / 2) {
            measured = now.heapUsage(MIN_LISTED_BYTES);
        }
        usage = measured;
        state.add(charged(measured.total()) - state.used());
        outcomes.add(now.outcomeBudget().heapBytes() - outcomes.used());
        heapShort = state.used() > limits.stateInShortHeap() && state.budget().isHeapShort();
        inFlight.add(-appliedBytes);
        appliedBytes = 0;
        rejectedSends.values().removeIf(this::isOutdated);
        rejectedTenants.values().removeIf(this::isOutdated);
    }

    private boolean isOutdated(RejectedSend send) {
        return nanoTime.getAsLong() - send.nanos() > REJECTION_MEMORY_NANOS;
    }

    /** Adds room for the pages that exist twice while a snapshot is written. */
    private static long charged(long bytes) {
        return bytes + bytes / 2;
    }

    /** Whether the heap can hold these copies of pages beside the state. Thread-safe. */
    public boolean hasRoomForCopies(long bytes) {
        return bytes
                <= Math.max(limits.stateInShortHeap(), limits.stateWithReserve() - usage.total() - outcomes.used());
    }

    /**
     * Returns what this member can spare for outcomes: two thirds of what the other state leaves, because a row may be larger
     * than it counts. In a heap that the application has filled, they stop growing.
     *
     * @param countedBytes what they count now
     */
    public long outcomeLimit(long countedBytes) {
        long step = limits.outcomes() / OUTCOME_STEPS;
        long steps = Math.min(OUTCOME_STEPS, (limits.stateWithReserve() - state.used()) / 3 * 2 / step);
        if (countedBytes > limits.stateInShortHeap() && state.budget().isHeapShort()) {
            steps = Math.min(steps, (countedBytes + step - 1) / step);
        }
        return Math.max(1, steps) * step;
    }

    /** Whether leases of this queue's untracked messages are rejected. Thread-safe. */
    public boolean refusesLeases(String queue) {
        return isFull(queue, MESSAGE_BYTES, limits.stateForLeases());
    }

    /**
     * Returns the command to submit in place of this one. Tenants take turns with the untracked messages, so while those are
     * rejected, a lease must pass over them. Thread-safe.
     */
    public Command restrict(Command submitted, Function<String, @Nullable ReplicatedQueueStats> queues) {
        if (!(submitted.unwrap() instanceof DeliveryCommand.Lease lease) || !refusesLeases(lease.queue())) {
            return submitted;
        }
        ReplicatedQueueStats queue = queues.apply(lease.queue());
        if (queue == null || !queue.deliveries().trackedAmongTenants()) {
            return submitted;
        }
        return submitted instanceof ClientCommand client
                ? new ClientCommand(client.session(), client.request(), client.position(), lease.asTrackedOnly())
                : lease.asTrackedOnly();
    }

    /** Whether sends that add a tracked message or a key to this queue are rejected. Thread-safe. */
    public boolean refusesSends(String queue) {
        RejectedSend last = rejectedSends.get(queue);
        return isFull(queue, last == null ? MESSAGE_BYTES : last.bytes(), limits.stateForSends());
    }

    private long usedBy(String queue) {
        return charged(usage.byQueue().getOrDefault(queue, 0L));
    }

    private boolean isFull(String queue, long addedBytes, long limit) {
        long pending = inFlight.used() + addedBytes;
        if (addedBytes == 0 || state.used() + pending <= limit) {
            return false;
        }
        return usedBy(queue) + addedBytes > RESERVE_FACTOR * remainingReserve(pending);
    }

    private long remainingReserve(long pending) {
        return Math.max(
                limits.stateWithReserve() - state.used() - pending,
                (limits.stateWithReserve() - charged(usage.ofQueues()) - pending) / GUARANTEED_RESERVE_DIVISOR);
    }

    /** Whether sends of this tenant are rejected, although the queue may still accept those of others. Thread-safe. */
    public boolean refusesSends(String queue, String tenant) {
        RejectedSend last = rejectedTenants.get(new Tenant(queue, tenant));
        long bytes = last == null ? MESSAGE_BYTES + TENANT_BYTES : last.bytes();
        return isFull(queue, bytes, limits.stateForSends())
                || fullTenants(queue, queue, inFlight.used() + bytes, limits.stateForSends())
                        .contains(tenant);
    }

    /**
     * Returns the tenants of a queue that hold too much in relation to how much {@code largest} may still grow; none if that
     * is full.
     */
    private Set<String> fullTenants(String queue, String largest, long pending, long limit) {
        Map<String, Long> tenants = usage.byTenant().getOrDefault(queue, Map.of());
        if (tenants.isEmpty() || isFull(largest, MESSAGE_BYTES + TENANT_BYTES, limit)) {
            return Set.of();
        }
        long room = Math.max(
                limit - state.used() - pending,
                (RESERVE_FACTOR * remainingReserve(pending) - usedBy(largest)) / (RESERVE_FACTOR + 1));
        return tenants.entrySet().stream()
                .filter(tenant -> charged(tenant.getValue()) > TENANT_FACTOR * Math.max(0, room))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /**
     * Returns the exception for a send in which a full tenant has a message, or null.
     *
     * @param largest of the queues that grow. It will be full first, but may have no tenants: a topic holds only the keys
     */
    private @Nullable OverloadedException tenantRejection(Growth growth, String largest, long limit) {
        if (usage.byTenant().isEmpty()) {
            return null;
        }
        Map<String, Long> bytes = usage.byQueue();
        return growth.queues().stream()
                .sorted(Comparator.comparingLong(queue -> -bytes.getOrDefault(queue, 0L)))
                .flatMap(queue -> Stream.ofNullable(tenantRejection(growth, queue, largest, limit)))
                .findFirst()
                .orElse(null);
    }

    private @Nullable OverloadedException tenantRejection(Growth growth, String queue, String largest, long limit) {
        long pending = inFlight.used() + growth.bytes(); // read once, because requests complete meanwhile
        for (String tenant : fullTenants(queue, largest, pending, limit)) {
            if (growth.tenants(queue).contains(tenant)) {
                // With the requests in flight, or the tenant would be reported only while they are.
                rejectedTenants.put(new Tenant(queue, tenant), new RejectedSend(pending, nanoTime.getAsLong()));
                return new OverloadedException(
                        ErrorCause.of(ErrorCode.TENANT_HEAP_FULL, queue, tenant.isEmpty() ? null : tenant),
                        "not stored: "
                                + (tenant.isEmpty()
                                        ? "the messages without a tenant have"
                                        : "tenant " + tenant + " has")
                                + " " + ReleasedPhrase.TENANT_HEAP_FULL + " in this node's heap: queue " + queue
                                + " takes "
                                + size(usedBy(queue)) + " of " + size(limits.heap())
                                + (largest.equals(queue) ? "" : ", and queue " + largest + " " + size(usedBy(largest)))
                                + ". Other tenants can still send. It recovers as its messages are acknowledged; or purge the"
                                + " tenant, set tenantMaxMessages, or give all nodes more heap");
            }
        }
        return null;
    }

    /** Returns the exception that rejects this command, or null if there is capacity. Thread-safe. */
    @Nullable
    public OverloadedException rejection(Command submitted, Growth growth) {
        long addedBytes = growth.bytes();
        if (addedBytes == 0) {
            return null;
        }
        Command command = submitted.unwrap();
        boolean leases = command instanceof DeliveryCommand.Lease;
        // Ack-and-send and leases have a higher limit than sends; otherwise full queues would never drain.
        boolean drains = leases || command instanceof SendingCommand.AckAndSend;
        String queue = Collections.max(growth.queues(), Comparator.comparingLong(this::usedBy));
        long limit = drains ? limits.stateForLeases() : limits.stateForSends();
        OverloadedException ofTenant = tenantRejection(growth, queue, limit);
        if (ofTenant != null) {
            return ofTenant;
        } else if (isFull(queue, addedBytes, limit)) {
            if (!drains) {
                rejectedSends.put(queue, new RejectedSend(addedBytes, nanoTime.getAsLong()));
            }
            return leases
                    ? leaseRejection(
                            queue, cause(queue) + ". Its retries are still delivered, and takes still work. " + REMEDY)
                    : new OverloadedException(
                            ErrorCause.of(ErrorCode.QUEUE_HEAP_FULL, queue),
                            "not stored: " + cause(queue) + ". Plain sends, takes and leases still work. " + REMEDY);
        } else if (heapShort && !drains && isHeapStillShort()) {
            return new OverloadedException(
                    ErrorCause.of(ErrorCode.HEAP_FULL),
                    "not stored: the heap of this JVM is nearly full after garbage collection;"
                            + " tracked messages and idempotency keys take " + size(state.used())
                            + " of it. Plain sends, takes and leases still work; consume or delete such messages, reduce"
                            + " the application's own memory, or give it more heap");
        }
        return null;
    }

    private String cause(String queue) {
        String largest = usage.byQueue().entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse(queue);
        return "queue " + queue + " has used up its share of this node's heap: its leased, delayed, retried, dead,"
                + " grouped, prioritized and named messages and its idempotency keys take " + size(usedBy(queue))
                + (largest.equals(queue) ? "" : ", those of queue " + largest + " " + size(usedBy(largest)))
                + ", and all queues with the requests in flight " + size(state.used() + inFlight.used()) + " of "
                + size(limits.heap());
    }

    private static String size(long bytes) {
        return bytes < 10 << 20 ? (bytes >> 10) + " KiB" : (bytes >> 20) + " MiB";
    }

    /** The application may have released its memory since, and a quiet one triggers no collection that would show it. */
    private boolean isHeapStillShort() {
        long now = nanoTime.getAsLong();
        long due = nextCollection.get();
        if (now - due >= 0 && nextCollection.compareAndSet(due, now + COLLECTION_INTERVAL_NANOS)) {
            state.budget().collectGarbage();
        }
        return state.budget().isHeapShort();
    }

    /** Also logs the reason, because workers just keep waiting and see no exception. */
    private OverloadedException leaseRejection(String queue, String reason) {
        String text = "nothing was leased: " + reason;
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
