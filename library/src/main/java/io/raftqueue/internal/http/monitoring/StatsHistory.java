package io.raftqueue.internal.http.monitoring;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.Histogram;
import io.raftqueue.QueueStats;
import io.raftqueue.internal.http.monitoring.QueueHistory.Point;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.QueueChanges;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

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

    /** What is known of one queue. */
    private static final class Observed {
        final QueueHistory history = new QueueHistory();
        Point latest = Point.ZERO;
    }

    private final InternalNode node;

    @GuardedBy("this")
    private final Deque<Sample> samples = new ArrayDeque<>();

    @GuardedBy("this")
    private final Map<String, Observed> observed = new HashMap<>();

    /** The wall-clock times of the latest intervals of {@link QueueHistory}, as a ring buffer. */
    @GuardedBy("this")
    private final long[] intervalTimes = new long[QueueHistory.CAPACITY];

    @GuardedBy("this")
    private long intervalCount;

    @GuardedBy("this")
    private int sampleCount;

    @GuardedBy("this")
    private long version;

    /** The sums of the queues' latest points. */
    @GuardedBy("this")
    private Point total = Point.ZERO;

    public StatsHistory(InternalNode node) {
        this.node = node;
    }

    /** Records a sample. Call every {@link #INTERVAL_SECONDS} seconds. */
    public synchronized void recordSample() {
        QueueChanges changes = node.queueChanges(version);
        for (String queue : changes.deletedOf(observed.keySet())) {
            setLatest(Objects.requireNonNull(observed.remove(queue)), Point.ZERO);
        }
        changes.changed().forEach(this::observe);
        version = changes.version();
        Sample now = sample(total.sent(), total.done(), total.waiting());
        if (samples.size() == MAX_SAMPLES) {
            samples.removeFirst();
        }
        samples.add(now);
        if (sampleCount++ % (QueueHistory.INTERVAL_SECONDS / INTERVAL_SECONDS) == 0) {
            intervalTimes[(int) (intervalCount++ % QueueHistory.CAPACITY)] = now.at();
        }
    }

    private synchronized void observe(QueueStats queue) {
        Observed known = observed.computeIfAbsent(queue.name(), name -> new Observed());
        var unusedCount = node.countMoved(queue); // starts the background count before an operator asks
        setLatest(known, new Point(intervalCount, queue.sent(), queue.acked() + queue.taken(), queue.depth()));
        known.history.add(known.latest);
    }

    @GuardedBy("this")
    private void setLatest(Observed queue, Point point) {
        total = new Point(
                0,
                total.sent() + point.sent() - queue.latest.sent(),
                total.done() + point.done() - queue.latest.done(),
                total.waiting() + point.waiting() - queue.latest.waiting());
        queue.latest = point;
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
        return sample(sent, done, waiting);
    }

    private Sample sample(long sent, long done, long waiting) {
        Histogram commits = node.status().latencies().get("commit");
        return new Sample(
                System.currentTimeMillis(),
                sent,
                done,
                waiting,
                commits == null ? 0 : commits.count(),
                commits == null ? 0 : commits.seconds());
    }

    /** Returns the samples, oldest first. */
    synchronized List<Sample> samples() {
        return List.copyOf(samples);
    }

    /** Returns the samples of one queue, oldest first. */
    synchronized List<Sample> samples(String queue) {
        Observed known = observed.get(queue);
        List<Point> points = known == null ? List.of() : known.history.points();
        var found = new ArrayList<Sample>();
        for (int i = 0; i < points.size(); i++) {
            Point point = points.get(i);
            long end = i + 1 < points.size() ? points.get(i + 1).interval() : intervalCount;
            for (long at = Math.max(point.interval(), intervalCount - QueueHistory.CAPACITY); at < end; at++) {
                long millis = intervalTimes[(int) (at % QueueHistory.CAPACITY)];
                found.add(new Sample(millis, point.sent(), point.done(), point.waiting(), 0, 0));
            }
        }
        return found;
    }
}
