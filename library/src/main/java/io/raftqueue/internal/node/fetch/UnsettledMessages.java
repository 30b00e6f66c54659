package io.raftqueue.internal.node.fetch;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The large messages that workers hold. Each counts toward the limit of {@link FetchedBytes} until it is settled, because its
 * payload stays on the heap until then. One whose lease is no longer extended stops counting, so that neither a hung handler nor
 * a lost settlement can block fetches forever. Thread-safe.
 */
public final class UnsettledMessages {
    private static final class Hold {
        final FetchedMessage message;

        /** Whether the lease was extended since the last check. */
        volatile boolean extended;

        volatile @Nullable Future<?> check;

        Hold(FetchedMessage message) {
            this.message = message;
        }

        void cancelCheck() {
            Future<?> scheduled = check;
            if (scheduled != null) {
                scheduled.cancel(false);
            }
        }
    }

    private final FetchedBytes memory;
    private final ScheduledExecutorService timer;
    private final Map<FetchedMessage, Hold> holds = Collections.synchronizedMap(new IdentityHashMap<>());
    private final Map<String, Long> bytesByQueue = new ConcurrentHashMap<>();
    private final Consumer<String> wake;

    /** @param wake resumes the callers of a queue, which need less free memory once it holds less */
    UnsettledMessages(FetchedBytes memory, ScheduledExecutorService timer, Consumer<String> wake) {
        this.memory = memory;
        this.timer = timer;
        this.wake = wake;
    }

    long bytesOf(String queue) {
        return bytesByQueue.getOrDefault(queue, 0L);
    }

    /** Counts the large ones among the leased messages that a worker has received. */
    void addAll(List<FetchedMessage> messages) {
        for (int i = 0; i < messages.size(); i++) {
            FetchedMessage message = messages.get(i);
            if (message.isLarge()) {
                var hold = new Hold(message);
                holds.put(message, hold);
                bytesByQueue.merge(message.queue(), (long) message.size(), Long::sum);
                memory.hold(message.size());
                scheduleCheck(hold);
            }
        }
    }

    private void scheduleCheck(Hold hold) {
        long leaseNanos = Objects.requireNonNull(hold.message.lease()).nanos();
        try {
            hold.check = timer.schedule(() -> check(hold), leaseNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException closed) {
            holds.remove(hold.message); // nothing is fetched any more
        }
    }

    private void check(Hold hold) {
        if (hold.extended && holds.containsKey(hold.message)) {
            hold.extended = false;
            scheduleCheck(hold);
        } else {
            release(hold.message);
        }
    }

    /** Schedules the checks again, because an error may have lost some. The messages still occupy the heap, and keep counting. */
    void restart() {
        for (Hold hold : new ArrayList<>(holds.values())) {
            hold.cancelCheck();
            scheduleCheck(hold);
        }
    }

    /** Records that the lease of a message was extended. */
    public void onExtended(FetchedMessage message) {
        Hold hold = message.isLarge() ? holds.get(message) : null;
        if (hold != null) {
            hold.extended = true;
        }
    }

    /** Stops counting a message, if it is counted. Call it outside the locks of wait queues and workers. */
    public void release(FetchedMessage message) {
        Hold hold = message.isLarge() ? holds.remove(message) : null;
        if (hold != null) {
            hold.cancelCheck();
            bytesByQueue.computeIfPresent(
                    message.queue(), (queue, bytes) -> bytes > message.size() ? bytes - message.size() : null);
            memory.releaseHeld(message.size());
            wake.accept(message.queue());
        }
    }
}
