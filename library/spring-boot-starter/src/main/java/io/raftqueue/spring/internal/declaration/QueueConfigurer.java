package io.raftqueue.spring.internal.declaration;

import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.node.ReplicatedNode;
import io.raftqueue.spring.internal.declaration.Declaration.Stage;
import io.raftqueue.spring.internal.support.Loggers;
import io.raftqueue.spring.internal.support.SetupException;
import io.raftqueue.spring.internal.support.Threads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextAware;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextRefreshedEvent;

/**
 * Applies the {@code raftqueue.queues} settings and the subscriptions of the listeners. The application must start while
 * the cluster is unreachable, so this happens in the background, and the sends and listeners of a queue wait for its
 * settings, and those of a topic for its subscriptions.
 *
 * <p>What the cluster refuses is retried too, but holds nothing up: it is logged and makes the health indicator report
 * DOWN.
 *
 * <p>Each {@link Declaration} is applied once to each cluster. A later difference is only reported, because it comes from an
 * operator or from another version of the application, and instances that insisted would overwrite each other. The
 * exception is a value whose last instance has stopped: see {@link DeclaredValue}.
 */
public final class QueueConfigurer
        implements InitializingBean, DisposableBean, ApplicationContextAware, ApplicationListener<ApplicationEvent> {
    private static final Logger LOG = Loggers.of(QueueConfigurer.class);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
    private static final Duration COMPARISON_INTERVAL = Duration.ofSeconds(5);

    /** Each comparison is a request, so an application with hundreds of declarations compares them less often. */
    private static final Duration INTERVAL_PER_DECLARATION = Duration.ofMillis(100);

    /** Short, because a new cluster forwards nothing until it is configured. Reading the epoch needs no request. */
    private static final Duration EPOCH_INTERVAL = Duration.ofMillis(250);

    private final QueueProvider provider;
    private final IntSupplier clusterEpoch;
    private final List<DeclaredSettings> declaredSettings = new ArrayList<>();
    private final Map<String, Change> settings = new HashMap<>();

    /** The declared subscriptions, by topic. */
    private final Map<String, List<Change>> subscriptions = new ConcurrentHashMap<>();

    private final List<Runnable> observers = new CopyOnWriteArrayList<>();
    private final List<Thread> threads = new CopyOnWriteArrayList<>();

    private final AtomicBoolean mayBrowse = new AtomicBoolean(true);
    private volatile @Nullable ApplicationContext context;
    private volatile boolean ready;

    /** Whether the context has been refreshed, and no later step of the start has failed. A failed refresh has no event. */
    private volatile boolean started;

    /** The progress of one declaration. Several threads may apply it at once. */
    private final class Change {
        final Declaration declaration;

        /** The queues whose settings come first, because they must apply to the first message that is forwarded. */
        private final List<String> prerequisites;

        /** The epoch of the last cluster that has applied or refused the declaration, or 0. */
        private volatile int answeredIn;

        /** Whether a part of the declaration waits for the application to become ready. */
        volatile boolean partial;

        /** The stage in which the declaration was last applied. */
        private volatile Stage appliedIn = Stage.STARTING;

        /** Null unless the cluster's last answer was a refusal. */
        volatile @Nullable RuntimeException refusal;

        volatile @Nullable String difference;

        /** How long its last successful comparison took. */
        volatile long comparisonNanos;

        /** Whether an attempt to apply the declaration has ended, with any result. */
        volatile boolean attempted;

        Change(Declaration declaration, String... prerequisites) {
            this.declaration = declaration;
            this.prerequisites = List.of(prerequisites);
        }

        boolean isAnswered() {
            return answeredIn == clusterEpoch.getAsInt();
        }

        boolean isOutstanding() {
            return !isAnswered() || refusal != null || (partial && ready);
        }

        void ensureAnswered() {
            if (!isAnswered()) {
                apply();
            }
        }

        /** The filter of a starting application may still exclude what it sends to itself. */
        void prepareSend() {
            ensureAnswered();
            if (partial && refusal == null && appliedIn == Stage.STARTING) {
                apply(Stage.SENDING);
            }
        }

        void apply() {
            apply(Stage.STARTING);
        }

        private void apply(Stage untilReady) {
            Stage stage = ready ? Stage.READY : untilReady;
            int epoch = clusterEpoch.getAsInt();
            try {
                prerequisites.forEach(QueueConfigurer.this::ensureConfigured);
                partial = !declaration.apply(stage);
                appliedIn = stage;
                refusal = null;
                difference = null;
            } catch (RuntimeException e) {
                if (e instanceof RaftQueueException
                        && !(e instanceof NotAllowedException || e instanceof QueueFullException)) {
                    throw e;
                }
                if (refusal == null) {
                    LOG.error("{} was refused, and will be retried: {}", declaration, e.getMessage());
                }
                refusal = e;
            } finally {
                attempted = true;
            }
            if (answeredIn != epoch) {
                answeredIn = epoch;
                observers.forEach(Runnable::run);
            }
        }

        /** Logs each difference once. */
        void compare() {
            String found = declaration.difference();
            if (found != null && ready && declaration.takeOver(claimTime())) {
                found = declaration.difference();
            }
            if (!isAnswered() || Objects.equals(found, difference)) { // the read may have found a new cluster
                return;
            }
            if (found == null) {
                LOG.info("the cluster agrees with {} again", declaration);
            } else {
                LOG.warn(
                        "{} {}: an operator or another version of the application has changed it. If that was not intended, restart this instance",
                        declaration,
                        found);
            }
            difference = found;
        }
    }

    /**
     * Validates the declared settings, and changes nothing yet.
     *
     * @param queues the values of settings, by queue and by name
     */
    public QueueConfigurer(QueueProvider provider, Map<String, Map<String, String>> queues) {
        this.provider = provider;
        this.clusterEpoch = InternalNode.behind(provider) instanceof ReplicatedNode node ? node::clusterEpoch : () -> 1;
        queues.forEach((name, values) -> {
            try {
                var declared =
                        new DeclaredSettings(provider, name, values, new HandoverNotes(provider, name, mayBrowse));
                declaredSettings.add(declared);
                settings.put(name, new Change(declared));
            } catch (IllegalArgumentException e) {
                throw new SetupException(
                        "raftqueue.queues." + name + " is invalid: " + e.getMessage(), "Correct the property.", e);
            }
        });
    }

    @Override
    public void setApplicationContext(ApplicationContext owner) {
        context = owner;
    }

    @Override
    public void afterPropertiesSet() {
        var unused = applyInBackground(List.copyOf(settings.values()));
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // events of child contexts arrive here too
    public void onApplicationEvent(ApplicationEvent event) {
        if (event instanceof ContextRefreshedEvent && event.getSource() == context) {
            started = true;
        }
    }

    /** Makes {@link #destroy} restore the settings that this instance has replaced. */
    public void onStartFailed() {
        started = false;
    }

    /** On an executor, the event could arrive after {@link #onStartFailed}. */
    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    /** Applies what has waited for the application to become ready. */
    public void onReady() {
        if (ready) {
            return;
        }
        ready = true;
        try {
            allChanges().filter(change -> change.partial).forEach(Change::apply);
        } catch (RaftQueueException e) {
            LOG.warn("the listeners start before their filters are applied: {}", e.getMessage());
        }
    }

    @Override
    public void destroy() {
        stopComparing();
        if (!started) {
            threads.forEach(Threads::finish); // a change in flight would overtake its reversal
            revertSettings();
        }
        // After a start that has failed before readiness, a widened filter stays, and only claimed notes are put back.
        Predicate<DeclaredValue> released = started || ready ? DeclaredValue::isContested : DeclaredValue::hasClaimed;
        handOver(released);
    }

    void stopComparing() {
        threads.forEach(Thread::interrupt);
    }

    private void revertSettings() {
        try {
            List<DeclaredSettings> shared = new ArrayList<>(declaredSettings);
            shared.removeIf(settings -> !settings.revertUnshared());
            if (!shared.isEmpty()) {
                LOG.warn(
                        "the application has failed to start, and waits {} s for another instance to claim {}",
                        claimTime().toSeconds(),
                        shared);
                awaitClaims();
                shared.forEach(DeclaredSettings::revertUnclaimed);
            }
        } catch (RaftQueueException e) {
            LOG.warn("the application has failed to start, and its raftqueue.queues settings stay: {}", e.getMessage());
        }
    }

    private void awaitClaims() {
        try {
            TimeUnit.NANOSECONDS.sleep(claimTime().toNanos());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Each declaration takes several round trips, so they are handed over concurrently. */
    private void handOver(Predicate<DeclaredValue> released) {
        Duration claimTime = claimTime();
        List<String> failures = new CopyOnWriteArrayList<>();
        List<Runnable> handovers = allChanges()
                .map(change -> change.declaration)
                .filter(declaration -> declaration.values().stream().anyMatch(released))
                .<Runnable>map(declaration -> () -> {
                    threads.forEach(Threads::finish); // a comparison in flight would claim this instance's own note
                    try {
                        declaration.valuesInEffect().stream()
                                .filter(released)
                                .forEach(value -> declaration.handOver(value, claimTime));
                    } catch (RuntimeException e) {
                        failures.add(String.valueOf(e.getMessage()));
                    }
                })
                .toList();
        int unfinished = Threads.finishAll("raftqueue-handover", handovers);
        if (unfinished > 0 || !failures.isEmpty()) {
            LOG.warn(
                    "the filters and settings of this instance stay until another instance starts: {}",
                    failures.isEmpty() ? "the cluster does not respond" : failures.get(0));
        }
    }

    private static Duration comparisonInterval(int declarations) {
        return Collections.max(List.of(COMPARISON_INTERVAL, INTERVAL_PER_DECLARATION.multipliedBy(declarations)));
    }

    /**
     * Returns how long siblings have to claim a value. They compare as often and as slowly as this instance, and one of their
     * comparisons may fail.
     */
    private Duration claimTime() {
        int subscribed = subscriptions.values().stream().mapToInt(List::size).sum();
        Duration interval = comparisonInterval(Math.max(settings.size(), subscribed));
        Duration period = interval.plusNanos(
                allChanges().mapToLong(change -> change.comparisonNanos).sum());
        Duration needed = Collections.max(List.of(interval.multipliedBy(3), period.multipliedBy(2)));
        return Collections.min(List.of(needed, HandoverNotes.MAX_CLAIM_TIME));
    }

    private Stream<Change> allChanges() {
        return Stream.concat(
                settings.values().stream(), subscriptions.values().stream().flatMap(List::stream));
    }

    /** Describes where the cluster differed from the applied declarations at the last comparison. */
    public List<String> differences() {
        return allChanges()
                .flatMap(change -> Stream.ofNullable(change.difference).map(text -> change.declaration + " " + text))
                .sorted()
                .toList();
    }

    /**
     * Starts to apply the subscriptions, and waits for the first attempt, so that a service which has started on a working
     * cluster misses no later send.
     *
     * @throws SetupException if the cluster refuses one meanwhile
     */
    public void subscribe(List<ListenerSubscription> wanted, Duration timeout) {
        List<Change> changes = new ArrayList<>();
        for (ListenerSubscription each : wanted) {
            var declared = new DeclaredSubscription(
                    provider,
                    each,
                    new HandoverNotes(provider, each.subscription().queue(), mayBrowse));
            var change = new Change(declared, each.topic(), each.subscription().queue());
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
                        "The cluster has refused " + change.declaration + ": " + refusal.getMessage(),
                        refusal instanceof NotAllowedException
                                ? "Give the token the role receive for the topic, and send and receive for the queue. Or"
                                        + " let an operator subscribe the queue, and remove the attribute topic."
                                : "Correct the listener's attribute topic, or remove that cause.",
                        refusal);
            }
        }
    }

    /** Returns the queues with settings or subscriptions that the cluster has neither applied nor refused yet. */
    public Set<String> pending() {
        return Stream.concat(settings.keySet().stream(), subscriptions.keySet().stream())
                .filter(this::isPending)
                .collect(Collectors.toSet());
    }

    public boolean isPending(String queue) {
        return Stream.concat(Stream.ofNullable(settings.get(queue)), subscriptionsOf(queue).stream())
                .anyMatch(change -> !change.isAnswered());
    }

    private List<Change> subscriptionsOf(String topic) {
        return subscriptions.getOrDefault(topic, List.of());
    }

    /** Returns the reasons why settings were refused, by queue. */
    public Map<String, String> refusedSettings() {
        return reasons(settings.values().stream());
    }

    /** Returns the reasons why subscriptions were refused, by {@linkplain ListenerSubscription#name name}. */
    public Map<String, String> refusedSubscriptions() {
        return reasons(subscriptions.values().stream().flatMap(List::stream));
    }

    /** Whether the first attempt to apply some subscription has not ended yet. */
    public boolean isSubscribing() {
        return subscriptions.values().stream().flatMap(List::stream).anyMatch(change -> !change.attempted);
    }

    /** Returns the names of the subscriptions that the cluster has neither applied nor refused yet. */
    public List<String> pendingSubscriptions() {
        return subscriptions.values().stream()
                .flatMap(List::stream)
                .filter(change -> !change.isAnswered())
                .map(change -> change.declaration.name())
                .sorted()
                .toList();
    }

    private static Map<String, String> reasons(Stream<Change> changes) {
        Map<String, String> reasons = new TreeMap<>();
        changes.forEach(change -> {
            RuntimeException refusal = change.refusal;
            if (refusal != null) {
                reasons.put(change.declaration.name(), String.valueOf(refusal.getMessage()));
            }
        });
        return reasons;
    }

    /** Runs the action, on any thread, whenever a queue may have stopped being pending. */
    public void onAnswered(Runnable action) {
        observers.add(action);
    }

    /**
     * Applies the queue's settings and subscriptions on this thread if they are pending, before a send.
     *
     * @throws RaftQueueException if the cluster does not respond
     */
    public void ensureApplied(String queue) {
        ensureConfigured(queue);
        subscriptionsOf(queue).forEach(Change::prepareSend);
    }

    private void ensureConfigured(String queue) {
        Change change = settings.get(queue);
        if (change != null) {
            change.ensureAnswered();
        }
    }

    /** Returns a latch that opens after the first attempt. */
    private CountDownLatch applyInBackground(List<Change> changes) {
        var attempted = new CountDownLatch(changes.isEmpty() ? 0 : 1);
        if (!changes.isEmpty()) {
            var thread = DaemonThreads.create("raftqueue-configurer", () -> maintain(changes, attempted));
            threads.add(thread);
            thread.start();
        }
        return attempted;
    }

    private void maintain(List<Change> changes, CountDownLatch attempted) {
        boolean warned = false;
        long interval = comparisonInterval(changes.size()).toNanos();
        long comparedAt = System.nanoTime();
        try {
            while (true) {
                RaftQueueException failure = applyOutstanding(changes);
                if (failure != null && !warned && !Thread.currentThread().isInterrupted()) {
                    LOG.warn("waiting for the cluster to apply {}: {}", outstanding(changes), failure.getMessage());
                }
                warned = failure != null;
                attempted.countDown();
                if (failure == null && System.nanoTime() - comparedAt >= interval) {
                    compare(changes);
                    comparedAt = System.nanoTime();
                }
                boolean refused = failure == null && changes.stream().anyMatch(change -> change.refusal != null);
                TimeUnit.MILLISECONDS.sleep((refused ? RETRY_INTERVAL : EPOCH_INTERVAL).toMillis());
            }
        } catch (InterruptedException e) {
            LOG.debug("stopped with these declarations outstanding: {}", outstanding(changes));
        }
    }

    /** Makes the periodic comparison now, for tests. */
    void compare() {
        compare(allChanges().toList());
    }

    /** Compares the applied declarations with the cluster. These reads also make an idle client notice a new cluster. */
    private void compare(List<Change> changes) {
        try {
            for (Change change : changes) {
                if (Thread.currentThread().isInterrupted()) { // the calls ignore it, and the handover waits for them
                    return;
                } else if (!change.isOutstanding() && !change.partial) {
                    long start = System.nanoTime();
                    change.declaration.values().forEach(value -> value.claim(ready));
                    change.compare();
                    change.comparisonNanos = System.nanoTime() - start;
                }
            }
        } catch (RuntimeException e) { // an outage has its own reports
            LOG.debug("the declarations cannot be compared with the cluster", e);
        }
    }

    private static List<String> outstanding(List<Change> changes) {
        return changes.stream()
                .filter(Change::isOutstanding)
                .map(change -> change.declaration.toString())
                .toList();
    }

    /** Returns why the cluster has not answered some changes, or null. A change that needs an upgrade of the cluster holds up no other. */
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
