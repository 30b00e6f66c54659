package io.raftqueue.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.SendOptions;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.settings.Effects;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.model.spi.InternalNode;
import java.time.Duration;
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
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the warnings of {@link Effects} for the Java callers of one node or client. Thread-safe and non-blocking. */
final class EffectWarnings {
    private static final Logger LOG = LoggerFactory.getLogger(EffectWarnings.class);
    private static final long CHECK_INTERVAL_SECONDS = 1;
    private static final long REPEAT_NANOS = TimeUnit.HOURS.toNanos(1);
    private static final String RECEIVING = "receiving";
    private static final String MANAGING = "managing";

    /** A call that has succeeded waits no longer than this for each lookup that its warning needs. */
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(2);

    private record Subject(String queue, String kind) {}

    private final ReplicatedNode node;

    /** The queues that have had a consumer since the last check. One timer task checks them all. */
    private final Set<String> consumed = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean checkScheduled = new AtomicBoolean();

    /** When each warning of the last hour was logged, oldest first. */
    @GuardedBy("this")
    private final Map<Subject, Long> logged = new LinkedHashMap<>();

    /** See {@link InternalNode#onCallWarning}. */
    volatile Consumer<String> listener = warning -> {};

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
            checkConsumer(queue);
            if (node.consumers.callerCount(queue) > 0) {
                onReceiving(queue);
            }
        }
    }

    private void checkConsumer(String queue) {
        var subject = new Subject(queue, RECEIVING);
        if (!isTopic(queue)) {
            forget(subject);
        } else if (isDue(subject)) {
            var unused = subscribers(queue)
                    .thenAccept(names -> LOG.warn("a consumer uses a topic: {}", Effects.ofReceiving(queue, names)));
        }
    }

    /** Call it after the response, which gives a client the stats. The future never fails. */
    CompletableFuture<?> onManaged(String queue) {
        ReplicatedQueueStats stats = node.backend.cachedQueueStats(queue);
        return stats != null && stats.isTopic() && isDue(new Subject(queue, MANAGING))
                ? subscribers(queue).thenAcceptAsync(names -> report(Effects.ofManaging(queue, names)), node.threads)
                : CompletableFuture.completedFuture(null);
    }

    /** Returns false if the settings of the queue are not known yet. */
    boolean onSending(String queue, SendOptions options) {
        ReplicatedQueueStats stats = node.backend.cachedQueueStats(queue);
        String warning = Effects.ofSend(stats, options, node.backend::cachedQueueStats);
        if (warning != null) {
            reportOnce(queue, warning);
        }
        return stats != null;
    }

    /** Logs the warnings of {@link #ofSettings}. The future never fails. */
    CompletableFuture<Void> onConfigured(String queue, Predicate<QueueSetting> changed) {
        return ofSettings(queue, changed)
                .thenAccept(warnings -> warnings.forEach(warning -> reportOnce(queue, warning)));
    }

    /** See {@link InternalNode#settingWarnings}. */
    CompletableFuture<List<String>> ofSettings(String queue, Predicate<QueueSetting> changed) {
        return stats(queue)
                .thenCompose(stats -> {
                    CompletableFuture<List<String>> own = ofOwnSettings(stats, changed);
                    String target = stats != null && changed.test(QueueSetting.DEAD_LETTER_QUEUE)
                            ? stats.settings().deadLetterQueue()
                            : null;
                    return target == null
                            ? own
                            : stats(target)
                                    .thenCompose(holder -> ofOwnSettings(holder, any -> true))
                                    .exceptionally(failure -> unchecked(target, failure))
                                    .thenCombine(
                                            own,
                                            (second, first) -> Stream.concat(first.stream(), second.stream())
                                                    .toList());
                })
                .exceptionally(failure -> unchecked(queue, failure));
    }

    /** The change itself has succeeded, and needs no role to read the dead-letter queue. */
    private static List<String> unchecked(String queue, Throwable failure) {
        LOG.debug("the effects of the settings of queue {} cannot be checked", queue, failure);
        return List.of();
    }

    private CompletableFuture<List<String>> ofOwnSettings(
            @Nullable ReplicatedQueueStats queue, Predicate<QueueSetting> changed) {
        List<String> settings = queue == null ? List.of() : Effects.inUse(queue, changed);
        if (queue == null || settings.isEmpty()) {
            return none();
        }
        CompletableFuture<List<String>> subscribers = queue.isTopic() ? subscribers(queue.name()) : none();
        CompletableFuture<List<ReplicatedQueueStats>> sources =
                Effects.dependOnSources(settings) ? node.backend.sources(queue.name(), deadline()) : none();
        return subscribers.thenCombine(
                sources,
                (names, feeding) -> Effects.ofSettings(queue, settings, names, feeding, node.limits.maxMessageBytes()));
    }

    private static <T> CompletableFuture<List<T>> none() {
        return CompletableFuture.completedFuture(List.of());
    }

    private CompletableFuture<@Nullable ReplicatedQueueStats> stats(String queue) {
        return node.backend.queueStatsAfterOwnChanges(queue, deadline());
    }

    private long deadline() {
        return node.deadline(LOOKUP_TIMEOUT);
    }

    private void reportOnce(String queue, String warning) {
        if (isDue(new Subject(queue, warning))) {
            report(warning);
        }
    }

    private void report(String warning) {
        LOG.warn(warning);
        listener.accept(warning);
    }

    /** A client has to ask for the names. If that fails, the warning goes without them. */
    private CompletableFuture<List<String>> subscribers(String topic) {
        List<String> known = node.subscriberNames(topic);
        return !known.isEmpty()
                ? CompletableFuture.completedFuture(known)
                : node.backend
                        .subscribers(topic, deadline())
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
