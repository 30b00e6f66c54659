package io.raftqueue.internal.replica.call;

import io.raftqueue.OverloadedException;
import io.raftqueue.internal.heap.HeapBudget;
import io.raftqueue.internal.heap.HeapShare;
import io.raftqueue.internal.heap.MemoryLimits;
import io.raftqueue.internal.net.LimitedWarnings;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.DeliveryCommand;
import io.raftqueue.internal.queue.EncodedMessages;
import io.raftqueue.internal.queue.QueueMetadata;
import io.raftqueue.internal.queue.QueueState;
import io.raftqueue.internal.queue.ReplicatedQueueStats;
import io.raftqueue.internal.queue.SendingCommand;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the heap has capacity for more tracked messages (those that are leased, delayed, dead, in a group,
 * have a priority, a name or their own TTL, or are dead-lettered on expiry) and for more idempotency keys. A node whose heap they filled would
 * fail, and again on every restart. So it first rejects sends of such messages, and later leases of untracked ones. When
 * there are many dead letters, it rejects leases from the queues that hold them, because a leased message may become one.
 *
 * <p>The application may leave less than that. So such sends are also rejected while the heap is short.
 *
 * <p>In-flight requests count together with the state, because they are about to become part of it.
 */
public final class HeapCapacity implements AutoCloseable {
    /** The heap bytes of a tracked message, with the position of its body. */
    private static final long MESSAGE_BYTES = 300;
    /** The heap bytes of a group with one message. */
    private static final long GROUP_BYTES = 180;
    /** The heap bytes of an idempotency key, including its share of a snapshot being encoded. */
    private static final long KEY_BYTES = 100;

    /** The additional heap bytes of a message with a name. */
    private static final long NAME_BYTES = 150;

    /**
     * The heap bytes of a gap that a message removed out of order leaves among the waiting ones. {@link #MESSAGE_BYTES}
     * includes one.
     */
    private static final long GAP_BYTES = 100;

    /** A collection may pause the application, so it is requested only to avoid a rejection, and at most this often. */
    private static final long COLLECTION_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final Logger LOG = LoggerFactory.getLogger(HeapCapacity.class);

    private final LimitedWarnings warnings = new LimitedWarnings(1, LOG::warn);
    private final MemoryLimits limits;
    private final LongSupplier nanoTime;
    private final AtomicLong nextCollection;
    private final HeapShare state;

    private final HeapShare inFlight;

    /** The bytes of completed requests, which may now be part of the state. */
    private long appliedBytes;

    private volatile long tracked;
    private volatile long dead;
    private volatile long keys;

    /** Whether the JVM's heap is nearly full, and this state takes a significant part of it. */
    private volatile boolean heapShort;

    /** The queues from which nothing is leased because of dead letters. */
    private volatile Set<String> stoppedQueues = Set.of();

    public HeapCapacity(HeapBudget budget, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.nextCollection = new AtomicLong(nanoTime.getAsLong());
        this.limits = budget.limits();
        this.state = budget.share();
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
        tracked = now.trackedCount();
        dead = now.deadLetterCount();
        keys = now.recordCount();
        stoppedQueues = findStoppedQueues(now);
        state.add(tracked * MESSAGE_BYTES
                + now.groupCount() * GROUP_BYTES
                + keys * KEY_BYTES
                + now.nameCount() * NAME_BYTES
                + Math.max(0, now.gapCount() - tracked) * GAP_BYTES
                + now.labelBytes()
                - state.used());
        heapShort = state.used() > limits.stateInShortHeap() && state.budget().isHeapShort();
        inFlight.add(-appliedBytes);
        appliedBytes = 0;
    }

    /**
     * Beyond the limit on dead letters, stops the queues that hold more than an eighth of that limit. Many queues below
     * that share could still fill the heap, so at one and a half times the limit it stops every queue with a dead
     * letter. A queue without any keeps working, within {@link MemoryLimits#stateForLeases}.
     */
    private Set<String> findStoppedQueues(QueueState now) {
        long limit = limits.deadLetters();
        long used = dead * MESSAGE_BYTES;
        if (used <= limit) {
            return Set.of();
        }
        long allowed = used > limit + limit / 2 ? 0 : limit / 8;
        return now.allStats().stream()
                .filter(queue -> queue.deliveries().dead() * MESSAGE_BYTES > allowed)
                .map(ReplicatedQueueStats::name)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Whether leases from this queue are rejected because of dead letters. Thread-safe. */
    public boolean refusesLeases(String queue) {
        return stoppedQueues.contains(queue);
    }

    /**
     * Returns the exception that rejects this command, or null if there is capacity. Thread-safe.
     *
     * @param addedBytes how much the state grows by it, see {@link #growth}
     */
    @Nullable
    public OverloadedException rejection(Command submitted, long addedBytes) {
        Command command = submitted.unwrap();
        boolean leases = command instanceof DeliveryCommand.Lease;
        // Ack-and-send and leases have a higher limit than sends; otherwise full queues would never drain.
        boolean drains = leases || command instanceof SendingCommand.AckAndSend;
        long limit = drains ? limits.stateForLeases() : limits.stateForSends();
        boolean full = addedBytes > 0 && state.used() + inFlight.used() + addedBytes > limit;
        if (leases && refusesLeases(command.queue())) {
            return leaseRejection(
                    dead + " dead letters take a quarter of this node's heap, and each message that is leased"
                            + " may become one; requeue or delete some of queue " + command.queue());
        } else if (leases && full) {
            return leaseRejection(
                    tracked + " messages that are leased, delayed, dead, in a group or have a time to live, and "
                            + keys
                            + " known keys take five eighths of this node's heap; acknowledge what is leased, delete dead"
                            + " letters, or give all nodes more heap. What was leased before is still delivered again");
        } else if (full) {
            return new OverloadedException(
                    "not stored: " + tracked + " messages that are leased, delayed, dead, in a group,"
                            + " have a priority, a name or a time to live of their own or are kept when they expire, and "
                            + keys
                            + " known keys take half of this node's heap, including requests in flight; "
                            + "other sends, takes and leases still work; delete dead letters, shorten "
                            + "deduplicationWindow, or give all nodes more heap");
        } else if (heapShort && addedBytes > 0 && !drains && isHeapStillShort()) {
            return new OverloadedException("not stored: the heap of this JVM is nearly full after garbage collection;"
                    + " " + tracked + " tracked messages and " + keys + " known keys take " + (state.used() >> 20)
                    + " MiB of it. Plain sends, takes and leases still work; consume or delete such messages, reduce"
                    + " the application's own memory, or give it more heap");
        }
        return null;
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
    private OverloadedException leaseRejection(String reason) {
        String text = "nothing was leased: " + reason;
        warnings.add(text, nanoTime.getAsLong());
        return new OverloadedException(text);
    }

    /**
     * Returns the heap bytes by which this command grows the state. A lease of any size counts as one message, because
     * a lease is small compared with the heap.
     *
     * @param queues looks up a queue's stats by name, returning null if it does not exist
     */
    public static long growth(Command submitted, Function<String, @Nullable ReplicatedQueueStats> queues) {
        Command command = submitted.unwrap();
        if (command instanceof SendingCommand.AckAndSend ack) {
            return Math.max(0, growth(ack.sends(), queues) - MESSAGE_BYTES); // it removes one
        } else if (command instanceof DeliveryCommand.Lease) {
            ReplicatedQueueStats from = queues.apply(command.queue());
            return from == null
                            || from.available(true) == 0
                            || from.deliveries().headTracked()
                    ? 0
                    : MESSAGE_BYTES;
        } else if (command instanceof SendingCommand.SendMany many) {
            return growth(many.sends(), queues);
        } else if (command instanceof Command.Configure configure && configure.options() != null) {
            return QueueMetadata.heapBytes(configure.options().putLabels());
        } else if (!command.needsDiskSpace()) {
            return 0;
        }
        ReplicatedQueueStats queue = queues.apply(command.queue());
        boolean tracksAll = settings(queue).requiresTracking(false, -1, -1);
        long growth = 0;
        EncodedMessages encoded = command.encodedBodies();
        for (int i = 0; i < command.bodies(); i++) {
            if (command instanceof SendingCommand.SendEach sendEach) {
                growth += growth(sendEach.sendings().get(i), queue);
            } else if (encoded != null && encoded.isBare(i)) {
                growth += tracksAll ? MESSAGE_BYTES : 0;
            } else {
                growth += growth(new SendingCommand.OutgoingMessage(command.body(i), -1, -1), queue);
            }
        }
        return growth;
    }

    private static long growth(
            List<SendingCommand.TargetedSend> sends, Function<String, @Nullable ReplicatedQueueStats> queues) {
        return sends.stream()
                .mapToLong(to -> growth(to.sending(), queues.apply(to.queue())))
                .sum();
    }

    private static long growth(SendingCommand.OutgoingMessage sending, @Nullable ReplicatedQueueStats queue) {
        boolean grouped = sending.message().group() != null;
        boolean named = sending.scheduling().isNamed();
        boolean isTracked = named
                || sending.scheduling().priority() > 0
                || settings(queue).requiresTracking(grouped, sending.delayMillis(), sending.timeToLiveMillis());
        return (isTracked ? MESSAGE_BYTES : 0)
                + (named ? NAME_BYTES : 0)
                + (grouped ? GROUP_BYTES : 0)
                + (sending.message().key() == null ? 0 : KEY_BYTES);
    }

    private static ReplicatedQueueStats.Settings settings(@Nullable ReplicatedQueueStats queue) {
        return queue == null ? ReplicatedQueueStats.Settings.INITIAL : queue.settings();
    }

    @Override
    public void close() {
        state.close();
        inFlight.close();
    }
}
