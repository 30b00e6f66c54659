package io.raftqueue.spring;

import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.settings.QueueSetting;
import io.raftqueue.internal.settings.SettingValues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;

/**
 * Applies the {@code raftqueue.queues} settings and the subscriptions of the listeners. The application must start while
 * the cluster is unreachable, so this happens in the background, and the sends and listeners of a queue wait for its
 * settings, and those of a topic for its subscriptions.
 *
 * <p>What the cluster refuses is retried too, but holds nothing up: it is logged and makes the health indicator report
 * DOWN.
 */
final class QueueConfigurer implements InitializingBean, DisposableBean {
    private static final Logger LOG = LoggerFactory.getLogger(QueueConfigurer.class);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private final QueueProvider provider;
    private final Map<String, Change> settings = new HashMap<>();

    /** By topic. */
    private final Map<String, List<Change>> subscriptions = new ConcurrentHashMap<>();

    private final List<Runnable> observers = new CopyOnWriteArrayList<>();
    private final List<Thread> threads = new CopyOnWriteArrayList<>();

    /** An idempotent request to the cluster, so several threads may make it at once. */
    private final class Change {
        /** For the health details. */
        final String name;

        /** For the log. */
        final String description;

        private final Runnable request;

        /** Whether the cluster has applied or refused it. */
        volatile boolean answered;

        /** Null unless the cluster's last answer was a refusal. */
        volatile @Nullable RuntimeException refusal;

        Change(String name, String description, Runnable request) {
            this.name = name;
            this.description = description;
            this.request = request;
        }

        boolean isOutstanding() {
            return !answered || refusal != null;
        }

        void ensureAnswered() {
            if (!answered) {
                apply();
            }
        }

        void apply() {
            try {
                request.run();
                refusal = null;
            } catch (RuntimeException e) {
                if (e instanceof RaftQueueException
                        && !(e instanceof NotAllowedException || e instanceof QueueFullException)) {
                    throw e;
                }
                if (refusal == null) {
                    LOG.error("{} was refused, and will be retried: {}", description, e.getMessage());
                }
                refusal = e;
            }
            if (!answered) {
                answered = true;
                observers.forEach(Runnable::run);
            }
        }
    }

    /** @param queues the values of settings, by queue and by name */
    QueueConfigurer(QueueProvider provider, Map<String, Map<String, String>> queues) {
        this.provider = provider;
        queues.forEach((name, values) -> {
            try {
                var unused = QueueSetting.change(values);
                RaftQueue<?> queue = provider.queue(name, PayloadCodec.raw());
                settings.put(name, new Change(name, "raftqueue.queues." + name, () -> configure(queue, values)));
            } catch (IllegalArgumentException e) {
                throw new SetupException(
                        "raftqueue.queues." + name + " is invalid: " + e.getMessage(), "Correct the property.", e);
            }
        });
    }

    @Override
    public void afterPropertiesSet() {
        var unused = applyInBackground(List.copyOf(settings.values()));
    }

    @Override
    public void destroy() {
        threads.forEach(Thread::interrupt);
    }

    /**
     * Starts to apply the subscriptions, and waits for the first attempt, so that a service which has started on a working
     * cluster misses no later send.
     *
     * @throws SetupException if the cluster refuses one meanwhile
     */
    void subscribe(List<ListenerSubscription> wanted, Duration timeout) {
        List<Change> changes = new ArrayList<>();
        for (ListenerSubscription each : wanted) {
            var change = new Change(each.name(), each.toString(), () -> subscribe(each));
            changes.add(change);
            subscriptions
                    .computeIfAbsent(each.topic(), topic -> new CopyOnWriteArrayList<>())
                    .add(change);
        }
        try {
            if (!applyInBackground(changes).await(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.warn("the application starts before the cluster has confirmed {}", pendingSubscriptions());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        for (Change change : changes) {
            RuntimeException refusal = change.refusal;
            if (refusal != null) {
                throw new SetupException(
                        "The cluster has refused " + change.description + ": " + refusal.getMessage(),
                        refusal instanceof NotAllowedException
                                ? "Give the token the role receive for the topic, and send and receive for the queue. Or"
                                        + " let an operator subscribe the queue, and remove the attribute topic."
                                : "Correct the listener's attribute topic, or remove that cause.",
                        refusal);
            }
        }
    }

    /** The settings come first, because they must apply to the first message that is forwarded. */
    private void subscribe(ListenerSubscription wanted) {
        ensureConfigured(wanted.topic());
        ensureConfigured(wanted.subscription().queue());
        provider.queue(wanted.topic(), PayloadCodec.raw()).addSubscription(wanted.subscription());
        LOG.info("applied {}", wanted);
    }

    /** Returns the queues with settings or subscriptions that the cluster has neither applied nor refused yet. */
    Set<String> pending() {
        return Stream.concat(settings.keySet().stream(), subscriptions.keySet().stream())
                .filter(this::isPending)
                .collect(Collectors.toSet());
    }

    boolean isPending(String queue) {
        return Stream.concat(Stream.ofNullable(settings.get(queue)), subscriptionsOf(queue).stream())
                .anyMatch(change -> !change.answered);
    }

    private List<Change> subscriptionsOf(String topic) {
        return subscriptions.getOrDefault(topic, List.of());
    }

    /** Returns the reasons why settings were refused, by queue. */
    Map<String, String> refusedSettings() {
        return reasons(settings.values().stream());
    }

    /** Returns the reasons why subscriptions were refused, by {@linkplain ListenerSubscription#name name}. */
    Map<String, String> refusedSubscriptions() {
        return reasons(subscriptions.values().stream().flatMap(List::stream));
    }

    /** Returns the names of the subscriptions that the cluster has neither applied nor refused yet. */
    List<String> pendingSubscriptions() {
        return subscriptions.values().stream()
                .flatMap(List::stream)
                .filter(change -> !change.answered)
                .map(change -> change.name)
                .sorted()
                .toList();
    }

    private static Map<String, String> reasons(Stream<Change> changes) {
        Map<String, String> reasons = new TreeMap<>();
        changes.forEach(change -> {
            RuntimeException refusal = change.refusal;
            if (refusal != null) {
                reasons.put(change.name, String.valueOf(refusal.getMessage()));
            }
        });
        return reasons;
    }

    /** Runs the action, on any thread, whenever a queue may have stopped being pending. */
    void onAnswered(Runnable action) {
        observers.add(action);
    }

    /**
     * Applies the queue's settings and subscriptions on this thread if they are pending.
     *
     * @throws RaftQueueException if the cluster does not respond
     */
    void ensureApplied(String queue) {
        ensureConfigured(queue);
        subscriptionsOf(queue).forEach(Change::ensureAnswered);
    }

    private void ensureConfigured(String queue) {
        Change change = settings.get(queue);
        if (change != null) {
            change.ensureAnswered();
        }
    }

    private void configure(RaftQueue<?> queue, Map<String, String> values) {
        String deadLetterQueue = values.get(QueueSetting.DEAD_LETTER_QUEUE.name());
        if (deadLetterQueue != null && !deadLetterQueue.isEmpty()) {
            provider.queue(deadLetterQueue, PayloadCodec.raw()).configure(unchanged -> unchanged); // creates it
        }
        try {
            queue.changeSettings(values);
        } catch (UnsupportedOperationException e) { // an application's own queue, written before 0.4.0
            queue.configure(SettingValues.changeOfPublic(values));
        }
    }

    /** Returns a latch that opens after the first attempt. */
    private CountDownLatch applyInBackground(List<Change> changes) {
        var attempted = new CountDownLatch(changes.isEmpty() ? 0 : 1);
        if (!changes.isEmpty()) {
            var thread = new Thread(() -> applyAll(changes, attempted), "raftqueue-configurer");
            threads.add(thread);
            thread.setDaemon(true);
            thread.start();
        }
        return attempted;
    }

    private void applyAll(List<Change> changes, CountDownLatch attempted) {
        boolean warned = false;
        try {
            while (true) {
                RaftQueueException failure = applyOutstanding(changes);
                if (failure != null && !warned && !Thread.currentThread().isInterrupted()) {
                    LOG.warn("waiting for the cluster to apply {}: {}", outstanding(changes), failure.getMessage());
                    warned = true;
                }
                attempted.countDown();
                if (outstanding(changes).isEmpty()) {
                    return;
                }
                TimeUnit.MILLISECONDS.sleep(RETRY_INTERVAL.toMillis() / (failure == null ? 1 : 4));
            }
        } catch (InterruptedException e) {
            LOG.debug("stopped before {} were applied", outstanding(changes));
        }
    }

    private static List<String> outstanding(List<Change> changes) {
        return changes.stream()
                .filter(Change::isOutstanding)
                .map(change -> change.description)
                .toList();
    }

    /** Returns why some were not answered, or null. One that needs an upgrade of the cluster holds up no other. */
    private @Nullable RaftQueueException applyOutstanding(List<Change> changes) throws InterruptedException {
        RaftQueueException failure = null;
        for (Change change : changes) {
            if (!change.isOutstanding()) {
                continue;
            }
            try {
                provider.awaitReady(Duration.ofSeconds(10)); // unlike a command, this wait does not delay a shutdown
            } catch (RaftQueueException e) {
                return e;
            }
            try {
                change.apply();
            } catch (RaftQueueException e) {
                failure = e;
            }
        }
        return failure;
    }
}
