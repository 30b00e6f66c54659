package io.raftqueue.internal.engine.replica.capacity;

import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.model.command.QueueUsage;
import java.lang.ref.WeakReference;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What each queue takes of the heap and the disk. It follows the state's changes, so that idle queues cost nothing. The Raft
 * thread measures, and any thread may call {@link #of}.
 */
public final class QueueUsages {
    /** The heap that the first plain message of a queue takes, in its backlog and in the log's index. */
    private static final long FIRST_MESSAGE_BYTES = 1_300;

    /** The heap of the tables that the first lease of a queue creates. */
    private static final long FIRST_LEASE_BYTES = 1_200;

    private final Map<String, QueueUsage> byQueue = new ConcurrentHashMap<>();
    private final Supplier<QueueState> state;

    /** Weak, because a heap may have no room for the old state while a snapshot is loaded. */
    private WeakReference<QueueState> measured = new WeakReference<>(null);

    private volatile long diskBytes;
    private volatile long promisedHeap;
    private long expiryHeap;

    private int describedCount;
    private String commonestNames = "";

    public QueueUsages(Supplier<QueueState> state) {
        this.state = state;
    }

    /** Reads the queues that have changed. A snapshot may have replaced the state. */
    void measure() {
        QueueState now = state();
        if (!measured.refersTo(now)) {
            measured = new WeakReference<>(now);
            byQueue.keySet().forEach(this::measure);
        }
        now.pollChangedUsage().forEach(this::measure);
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // there is one writer
    private void measure(String queue) {
        QueueUsage now = state().usage(queue);
        QueueUsage before = now == null ? byQueue.remove(queue) : byQueue.put(queue, now);
        diskBytes += (now == null ? 0 : now.disk()) - (before == null ? 0 : before.disk());
        expiryHeap += (now == null ? 0 : now.expiryHeap()) - (before == null ? 0 : before.expiryHeap());
        promisedHeap += promisedTo(now) - promisedTo(before);
    }

    private static long promisedTo(@Nullable QueueUsage queue) {
        if (queue == null || queue.trackedMessages() > 0) {
            return 0;
        }
        return FIRST_LEASE_BYTES + (queue.disk() == 0 ? FIRST_MESSAGE_BYTES : 0);
    }

    /** Returns the heap that the queues can still take with their first plain message and lease, which are never refused. */
    long promisedHeap() {
        return promisedHeap;
    }

    /** Returns the sum of {@link QueueUsage#expiryHeap}. Only for the Raft thread. */
    long expiryHeap() {
        return expiryHeap;
    }

    public QueueUsage of(String queue) {
        return byQueue.getOrDefault(queue, QueueUsage.NONE);
    }

    Map<String, QueueUsage> all() {
        return byQueue;
    }

    /** Returns the sum of {@link QueueUsage#disk}. */
    long diskBytes() {
        return diskBytes;
    }

    QueueState state() {
        return state.get();
    }

    /** Describes the number of queues for operators, or returns null while it is far from the limit. */
    public @Nullable Shortage shortageOfQueues() {
        int count = byQueue.size();
        if (!Shortage.isNear(count, state().maxQueues())) {
            return null;
        }
        if (count != describedCount) {
            describedCount = count;
            commonestNames = describeCommonestNames();
        }
        boolean full = count >= state().maxQueues();
        return new Shortage(
                "queues-short",
                full,
                String.format(
                        Locale.ROOT,
                        "There are %,d of at most %,d queues%s%s",
                        count,
                        state().maxQueues(),
                        commonestNames,
                        full ? "; new ones are refused" : ""),
                "Delete unused queues. Tenants or groups can keep messages apart within one queue.",
                List.of());
    }

    /** An application that creates many queues usually gives them one prefix. */
    private String describeCommonestNames() {
        Map<String, Integer> counts = new HashMap<>();
        for (String queue : byQueue.keySet()) {
            int end = 0;
            while (end < queue.length() && Character.isLetter(queue.charAt(end))) {
                end++;
            }
            counts.merge(queue.substring(0, end), 1, Integer::sum);
        }
        Map.Entry<String, Integer> commonest = Collections.max(counts.entrySet(), Map.Entry.comparingByValue());
        return commonest.getKey().isEmpty() || commonest.getValue() < byQueue.size() / 4
                ? ""
                : String.format(
                        Locale.ROOT,
                        ", and the names of %,d begin with \"%s\"",
                        commonest.getValue(),
                        commonest.getKey());
    }
}
