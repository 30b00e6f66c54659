package io.raftqueue.spring.internal.outbox;

import io.raftqueue.KeyReusedException;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueProvider;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.spring.internal.declaration.QueueConfigurer;
import io.raftqueue.spring.internal.support.Futures;
import io.raftqueue.spring.internal.support.Loggers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.springframework.jdbc.BadSqlGrammarException;

/**
 * Moves rows from the outbox table to their queues, on one thread in every instance. A round locks rows, sends them,
 * and deletes them in the same transaction, so a crash at any point leaves them for the next round of any instance.
 *
 * <p>A row that can never be sent is parked. After any other failure its queue is skipped for one poll interval, so a
 * full or forbidden queue holds up no other. If the queue has refused only one tenant, only that tenant is skipped.
 */
public final class OutboxRelay {
    private static final Logger LOG = Loggers.of(OutboxRelay.class);

    /** How long a shutdown waits for the last rows. Any instance sends the rest later. */
    private static final long FLUSH_TIMEOUT_MILLIS = 3_000;

    private static final long LOCATE_TIMEOUT_MILLIS = 3_000;
    private static final long CHECK_MILLIS = 100;
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);
    private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final OutboxTable table;
    private final OutboxMonitor monitor;
    private final QueueProvider provider;
    private final QueueConfigurer configurer;
    private final int batchSize;
    private final Duration pollInterval;
    private final Semaphore wakeUps = new Semaphore(0);
    private volatile @Nullable Run run;

    public OutboxRelay(
            OutboxTable table,
            OutboxMonitor monitor,
            QueueProvider provider,
            QueueConfigurer configurer,
            int batchSize,
            Duration pollInterval) {
        this.table = table;
        this.monitor = monitor;
        this.provider = provider;
        this.configurer = configurer;
        this.batchSize = batchSize;
        this.pollInterval = pollInterval;
        configurer.onAnswered(wakeUps::release);
    }

    void start() {
        var started = new Run();
        run = started;
        started.thread.start();
    }

    boolean isRunning() {
        return run != null;
    }

    /** Returns why the rows of some queues were last not sent and will be retried, by queue. */
    Map<String, String> waiting() {
        Run current = run;
        return current == null ? Map.of() : new TreeMap<>(current.waiting);
    }

    /** Starts a round now. */
    void wake() {
        wakeUps.release();
    }

    /** Makes the relay look up the server and schema of its table again. Waits only briefly, because the caller may hold the pool's last connection. */
    void relocate() {
        Run current = run;
        if (current != null) {
            CompletableFuture<Boolean> located =
                    current.located.updateAndGet(last -> last.isDone() ? new CompletableFuture<>() : last);
            wake();
            Futures.getOrElse(located, TimeUnit.MILLISECONDS.toNanos(LOCATE_TIMEOUT_MILLIS), false);
        }
    }

    /** Never interrupts the thread: an interrupt closes the file of an embedded H2 database. */
    void stop() {
        Run stopped = run;
        run = null;
        if (stopped == null) {
            return;
        }
        stopped.stopping = true;
        wake();
        try {
            stopped.thread.join(FLUSH_TIMEOUT_MILLIS);
            stopped.abandoned = true;
            stopped.thread.join(FLUSH_TIMEOUT_MILLIS);
        } catch (InterruptedException e) {
            stopped.abandoned = true;
            Thread.currentThread().interrupt();
        }
    }

    /** The relay from a start to a stop. Only its thread uses the private fields. */
    private final class Run {
        final Thread thread = DaemonThreads.create("raftqueue-outbox", this::loop);
        volatile boolean stopping;
        volatile boolean abandoned;
        final Map<String, String> waiting = new ConcurrentHashMap<>();

        /** Completes when the relay has looked up the server and schema of its table. */
        final AtomicReference<CompletableFuture<Boolean>> located = new AtomicReference<>(new CompletableFuture<>());

        private final Map<String, Long> skippedSince = new HashMap<>();
        private final RefusedTenants refusedTenants = new RefusedTenants();
        private boolean clusterUnreachable;
        private long nextWarning = System.nanoTime();

        private void loop() {
            try {
                while (!abandoned) {
                    wakeUps.drainPermits();
                    boolean last = stopping; // read first, so that the round sees every commit before the stop
                    if (round()) {
                        continue;
                    }
                    if (last) {
                        return;
                    }
                    boolean unused = wakeUps.tryAcquire(pollInterval.toMillis(), TimeUnit.MILLISECONDS);
                }
            } catch (InterruptedException e) {
                LOG.warn("the outbox relay was interrupted, and has stopped", e);
            }
        }

        /** Returns whether the next round should follow at once. */
        private boolean round() throws InterruptedException {
            try {
                if (!monitor.allowsRelay()) {
                    return false;
                }
                CompletableFuture<Boolean> request = Objects.requireNonNull(located.get());
                if (!request.isDone()) {
                    table.updateRelayLocation();
                    request.complete(true);
                }
                if (clusterUnreachable) { // do not hold a connection and row locks just to wait for the cluster
                    if (stopping) {
                        return false;
                    }
                    provider.awaitReady(PROBE_TIMEOUT);
                    clusterUnreachable = false;
                    skippedSince.clear();
                }
                return table.inTransaction(this::relayBatch);
            } catch (NoLeaderException e) {
                warn("the outbox waits for the cluster", e);
                return true; // the probe has waited
            } catch (RuntimeException | Error e) { // the thread must outlive a lack of memory or of connections
                monitor.suspect();
                warn("the outbox was not relayed, and will be retried", e);
                return false;
            }
        }

        private boolean relayBatch() {
            skippedSince.values().removeIf(since -> System.nanoTime() - since >= pollInterval.toNanos());
            refusedTenants.expire(pollInterval);
            Set<String> excluded = new HashSet<>(configurer.pending());
            excluded.addAll(skippedSince.keySet());
            Map<String, List<OutboxRow>> byQueue = new LinkedHashMap<>();
            for (OutboxRow row : table.claim(batchSize, excluded, refusedTenants)) {
                byQueue.computeIfAbsent(row.queue(), queue -> new ArrayList<>()).add(row);
            }
            if (abandoned) {
                return false;
            }
            // All sends start before the first is awaited, so that the queues share a round trip.
            Map<String, CompletableFuture<?>> sends = new HashMap<>();
            byQueue.forEach((queue, rows) -> sends.put(queue, send(rows)));
            byQueue.forEach((queue, rows) -> settle(rows, Objects.requireNonNull(sends.get(queue))));
            // If no row was found, another instance has sent those that waited.
            waiting.keySet()
                    .removeIf(queue -> (byQueue.isEmpty() || byQueue.containsKey(queue))
                            && !skippedSince.containsKey(queue)
                            && !refusedTenants.hasTenantOf(queue));
            return !byQueue.isEmpty();
        }

        /** Sends rows of one queue in order. Returns false if some remain, which later rows must not overtake. */
        private boolean relay(List<OutboxRow> rows) {
            return !clusterUnreachable && !abandoned && settle(rows, send(rows));
        }

        /** Waits for the send of these rows, and deletes, parks or keeps them. Returns false if some remain. */
        private boolean settle(List<OutboxRow> rows, CompletableFuture<?> sent) {
            OutboxRow first = rows.get(0);
            Throwable failure = await(sent);
            if (failure == null) {
                table.delete(rows);
                return true;
            }
            boolean refused = failure instanceof IllegalArgumentException
                    || failure instanceof MessageTooLargeException
                    || failure instanceof KeyReusedException;
            boolean oneTenant = RefusedTenants.concernsOneTenant(failure, first);
            if (rows.size() > 1 && (refused || oneTenant || failure instanceof QueueFullException)) {
                // A batch is atomic: bisect it to find the row at fault, or the part that fits.
                int half = rows.size() / 2;
                return relay(rows.subList(0, half)) && relay(rows.subList(half, rows.size()));
            }
            if (refused) {
                LOG.error("outbox row {} for queue {} is parked: {}", first.id(), first.queue(), failure.getMessage());
                table.park(first, failure.toString());
                return true;
            }
            waiting.put(first.queue(), String.valueOf(failure.getMessage()));
            if (oneTenant && refusedTenants.add(first)) {
                warn("the outbox rows of one tenant of queue " + first.queue() + " will be retried", failure);
                return false;
            }
            clusterUnreachable |= failure instanceof NoLeaderException || failure instanceof OutcomeUnknownException;
            skippedSince.put(first.queue(), System.nanoTime());
            warn("the outbox rows for queue " + first.queue() + " were not sent, and will be retried", failure);
            return false;
        }

        private CompletableFuture<?> send(List<OutboxRow> rows) {
            try {
                Map<Long, SendOptions> options = new HashMap<>();
                rows.forEach(row -> options.put(row.seq(), row.sendOptions()));
                return provider.queue(rows.get(0).queue(), PayloadCodec.raw())
                        .sendAllAsync(
                                rows.stream().map(OutboxRow::message).toList(),
                                message -> Objects.requireNonNull(options.get(message.id())));
            } catch (RuntimeException e) {
                return CompletableFuture.failedFuture(e);
            }
        }

        /** Returns the failure, or null if the rows are stored. */
        private @Nullable Throwable await(CompletableFuture<?> sent) {
            try {
                while (true) {
                    try {
                        sent.get(abandoned ? 0 : CHECK_MILLIS, TimeUnit.MILLISECONDS);
                        return null;
                    } catch (TimeoutException e) {
                        if (abandoned) {
                            return new TimeoutException("the application is shutting down");
                        }
                    }
                }
            } catch (ExecutionException e) {
                return Objects.requireNonNullElse(e.getCause(), e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return e;
            } catch (RuntimeException e) {
                return e;
            }
        }

        private void warn(String message, Throwable cause) {
            long now = System.nanoTime();
            if (now - nextWarning >= 0) {
                nextWarning = now + WARNING_INTERVAL_NANOS;
                LOG.warn("{}: {}", message, describe(cause));
            }
            LOG.debug("{}", message, cause);
        }
    }

    /** Spring calls a missing privilege "bad SQL grammar", and leaves the database's own words to the cause. */
    private static String describe(Throwable failure) {
        return failure instanceof BadSqlGrammarException sql
                ? sql.getMostSpecificCause().toString()
                : failure.toString();
    }
}
