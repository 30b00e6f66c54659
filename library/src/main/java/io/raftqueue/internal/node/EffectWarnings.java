package io.raftqueue.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.command.ReplicatedQueueStats;
import io.raftqueue.internal.settings.Effects;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the warnings of {@link Effects} for the Java callers of one node or client. Thread-safe and non-blocking. */
final class EffectWarnings {
    private static final Logger LOG = LoggerFactory.getLogger(EffectWarnings.class);
    private static final long CHECK_INTERVAL_SECONDS = 1;
    private static final long REPEAT_NANOS = TimeUnit.HOURS.toNanos(1);
    private static final String RECEIVING = "receiving";

    private record Subject(String queue, String kind) {}

    private final ReplicatedNode node;

    /** The queues that have had a consumer since the last check. One timer task checks them all. */
    private final Set<String> consumed = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean checkScheduled = new AtomicBoolean();

    /** When each warning of the last hour was logged, oldest first. */
    @GuardedBy("this")
    private final Map<Subject, Long> logged = new LinkedHashMap<>();

    EffectWarnings(ReplicatedNode node) {
        this.node = node;
    }

    boolean isTopic(String queue) {
        ReplicatedQueueStats stats = node.backend.recentQueueStats(queue);
        return stats != null && stats.isTopic();
    }

    /** Watches the queue while callers wait for its messages, because it may become a topic meanwhile. */
    void onReceiving(String queue) {
        if (!consumed.contains(queue) && consumed.add(queue) && checkScheduled.compareAndSet(false, true)) {
            try {
                var unused =
                        node.threads.timer.schedule(this::checkConsumers, CHECK_INTERVAL_SECONDS, TimeUnit.SECONDS);
            } catch (RejectedExecutionException e) {
                LOG.debug("the consumers of queue {} are not checked, because the node is closed", queue, e);
            }
        }
    }

    private void checkConsumers() {
        checkScheduled.set(false);
        for (String queue : List.copyOf(consumed)) {
            consumed.remove(queue);
            warnIfTopic(
                    queue,
                    RECEIVING,
                    subscribers -> "this process consumes a queue that forwards its sends: "
                            + Effects.ofReceiving(queue, subscribers));
            if (node.consumers.callerCount(queue) > 0) {
                onReceiving(queue);
            }
        }
    }

    private void warnIfTopic(String queue, String kind, Function<List<String>, String> warning) {
        var subject = new Subject(queue, kind);
        if (!isTopic(queue)) {
            forget(subject);
        } else if (isDue(subject)) {
            var unused = subscribers(queue).thenApply(warning).thenAccept(LOG::warn);
        }
    }

    /** A client has to ask for the names. If that fails, the warning goes without them. */
    private CompletableFuture<List<String>> subscribers(String topic) {
        List<String> known = node.topic(topic).queues();
        return !known.isEmpty()
                ? CompletableFuture.completedFuture(known)
                : node.backend
                        .subscribers(topic, node.deadline(node.limits.timeout()))
                        .handle((reports, failure) -> failure != null
                                ? known
                                : reports.stream()
                                        .map(report -> report.stats().queue())
                                        .toList());
    }

    /** Returns whether to log a warning now, and if so, remembers that. */
    private synchronized boolean isDue(Subject subject) {
        long now = node.clock.nanoTime();
        for (Iterator<Long> times = logged.values().iterator();
                times.hasNext() && now - times.next() >= REPEAT_NANOS; ) {
            times.remove();
        }
        return logged.size() < ReplicatedQueueStats.MAX_QUEUES && logged.putIfAbsent(subject, now) == null;
    }

    private synchronized void forget(Subject subject) {
        logged.remove(subject);
    }
}
