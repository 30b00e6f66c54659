package io.raftqueue.internal.http.monitoring;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.Histogram;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Keeps the last 15 minutes of this node's stats, so that an operator who opens the web UI during an incident can see
 * how it started. Thread-safe.
 */
public final class StatsHistory {
    public static final int INTERVAL_SECONDS = 5;
    private static final int MAX_SAMPLES = 15 * 60 / INTERVAL_SECONDS;

    /**
     * The counters summed over all queues at one point in time.
     *
     * @param at milliseconds since the epoch
     * @param done the number of messages acked or taken
     * @param commits the number of committed batches of this node's commands; {@code commitSeconds} is their total
     *     latency
     */
    record Sample(long at, long sent, long done, long waiting, long commits, double commitSeconds) {
        /** Returns a copy without the node-wide values. */
        Sample withoutCommits() {
            return new Sample(at, sent, done, waiting, 0, 0);
        }
    }

    /** The time since which a queue has not delivered a message. */
    private record IdleSince(long delivered, long sinceNanos) {}

    private final RaftNode node;
    private final LongSupplier nanoTime;

    @GuardedBy("this")
    private final Deque<Sample> samples = new ArrayDeque<>();

    @GuardedBy("this")
    private Map<String, IdleSince> idle = Map.of();

    @GuardedBy("this")
    private final Map<String, QueueHistory> queueHistories = new HashMap<>();

    @GuardedBy("this")
    private int sampleCount;

    public StatsHistory(RaftNode node, LongSupplier nanoTime) {
        this.node = node;
        this.nanoTime = nanoTime;
    }

    /** Records a sample. Call every {@link #INTERVAL_SECONDS} seconds. */
    public void recordSample() {
        List<QueueStats> queues = node.queues();
        Sample now = sample(queues);
        synchronized (this) {
            if (samples.size() == MAX_SAMPLES) {
                samples.removeFirst();
            }
            samples.add(now);
            var next = new HashMap<String, IdleSince>();
            for (QueueStats queue : queues) {
                long delivered = delivered(queue);
                IdleSince before = idle.get(queue.name());
                next.put(
                        queue.name(),
                        before != null && before.delivered == delivered
                                ? before
                                : new IdleSince(delivered, nanoTime.getAsLong()));
            }
            idle = next;
            if (sampleCount++ % (QueueHistory.INTERVAL_SECONDS / INTERVAL_SECONDS) == 0) {
                queueHistories.keySet().retainAll(next.keySet());
                for (QueueStats queue : queues) {
                    queueHistories
                            .computeIfAbsent(queue.name(), name -> new QueueHistory())
                            .add(now.at(), queue);
                }
            }
        }
    }

    /** Returns the current counters of these queues. */
    Sample sample(List<QueueStats> queues) {
        long sent = 0;
        long done = 0;
        long waiting = 0;
        for (QueueStats queue : queues) {
            sent += queue.sent();
            done += queue.acked() + queue.taken();
            waiting += queue.depth();
        }
        Histogram commits = node.status().latencies().get("commit");
        return new Sample(
                System.currentTimeMillis(),
                sent,
                done,
                waiting,
                commits == null ? 0 : commits.count(),
                commits == null ? 0 : commits.seconds());
    }

    private static long delivered(QueueStats queue) {
        return queue.acked() + queue.taken() + queue.redelivered() + queue.setAside() + queue.leased();
    }

    /** Returns the samples, oldest first. */
    synchronized List<Sample> samples() {
        return List.copyOf(samples);
    }

    /** Returns the samples of one queue, oldest first. */
    synchronized List<Sample> samples(String queue) {
        QueueHistory history = queueHistories.get(queue);
        return history == null ? List.of() : history.samples();
    }

    /** Returns how long the queue has not delivered a message, as observed by this server. */
    synchronized Duration idleTime(QueueStats queue) {
        IdleSince known = idle.get(queue.name());
        return known == null || known.delivered != delivered(queue)
                ? Duration.ZERO
                : Duration.ofNanos(nanoTime.getAsLong() - known.sinceNanos);
    }
}
