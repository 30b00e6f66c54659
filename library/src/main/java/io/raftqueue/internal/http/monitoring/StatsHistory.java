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
 * What this node counted in the last quarter of an hour, so that who opens the page when something is stuck sees how it
 * began. Thread-safe.
 */
public final class StatsHistory {
    public static final int SECONDS_BETWEEN = 5;
    private static final int MOST_SAMPLES = 15 * 60 / SECONDS_BETWEEN;

    /**
     * The counters of all queues together at one moment.
     *
     * @param at milliseconds since 1970
     * @param done messages that left by an acknowledgement, or were taken
     * @param commits how many batches of this node's commands were committed, and how long these took together
     */
    record Sample(long at, long sent, long done, long waiting, long commits, double commitSeconds) {
        /** Without what is about the whole node. */
        Sample withoutCommits() {
            return new Sample(at, sent, done, waiting, 0, 0);
        }
    }

    /** Since when a queue has given out no message. */
    private record Still(long givenOut, long sinceNanos) {}

    private final RaftNode node;
    private final LongSupplier nanoTime;

    @GuardedBy("this")
    private final Deque<Sample> samples = new ArrayDeque<>();

    @GuardedBy("this")
    private Map<String, Still> still = Map.of();

    @GuardedBy("this")
    private final Map<String, QueueHistory> courses = new HashMap<>();

    @GuardedBy("this")
    private int looks;

    public StatsHistory(RaftNode node, LongSupplier nanoTime) {
        this.node = node;
        this.nanoTime = nanoTime;
    }

    /** Call it every {@link #SECONDS_BETWEEN} seconds. */
    public void look() {
        List<QueueStats> queues = node.queues();
        Sample now = sample(queues);
        synchronized (this) {
            if (samples.size() == MOST_SAMPLES) {
                samples.removeFirst();
            }
            samples.add(now);
            var next = new HashMap<String, Still>();
            for (QueueStats queue : queues) {
                long givenOut = givenOut(queue);
                Still before = still.get(queue.name());
                next.put(
                        queue.name(),
                        before != null && before.givenOut == givenOut
                                ? before
                                : new Still(givenOut, nanoTime.getAsLong()));
            }
            still = next;
            if (looks++ % (QueueHistory.SECONDS_BETWEEN / SECONDS_BETWEEN) == 0) {
                courses.keySet().retainAll(next.keySet());
                for (QueueStats queue : queues) {
                    courses.computeIfAbsent(queue.name(), name -> new QueueHistory())
                            .add(now.at(), queue);
                }
            }
        }
    }

    /** The counters of these queues now. */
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

    private static long givenOut(QueueStats queue) {
        return queue.acked() + queue.taken() + queue.redelivered() + queue.setAside() + queue.leased();
    }

    /** The oldest first. */
    synchronized List<Sample> samples() {
        return List.copyOf(samples);
    }

    /** The same for one queue. */
    synchronized List<Sample> samples(String queue) {
        QueueHistory course = courses.get(queue);
        return course == null ? List.of() : course.samples();
    }

    /** How long the queue has given out no message, as far as this server knows. */
    synchronized Duration stillFor(QueueStats queue) {
        Still known = still.get(queue.name());
        return known == null || known.givenOut != givenOut(queue)
                ? Duration.ZERO
                : Duration.ofNanos(nanoTime.getAsLong() - known.sinceNanos);
    }
}
