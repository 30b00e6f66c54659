package io.raftqueue.internal.model.health;

import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.OverloadedException;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueueException;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.lifecycle.OptionalReads;
import io.raftqueue.internal.base.text.ErrorPattern;
import io.raftqueue.internal.base.text.MessageSizes;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.QueueChanges;
import io.raftqueue.internal.model.spi.RawQueues;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out why queues do not drain, by sampling the messages of those that have leases, blocked messages, failures or tenants.
 * It works in the background, because the reports must respond even if the disk or the Raft thread does not. Thread-safe.
 *
 * <p>A group is reported as blocked if its first message has failed, is delayed for more than a minute, or has been leased for
 * a minute without new progress. The first 100 ready messages of each queue are examined.
 *
 * <p>A handler is reported as hanging if its message has no new progress for a minute, or for the queue's lease if that is longer.
 * The progress of all examined leases is read, because any of them may be the job that others wait for.
 *
 * <p>A leased message may only be prefetched. So until its own progress changes, both times restart whenever a message that its
 * consumer leased no later ends or advances. A job may advance for hours, so that no longer counts once a later lease of the
 * consumer has ended. An end still does, because several workers may share a name. The first 1,000 leases are examined.
 *
 * <p>Deliveries are reported as failing when at least three failures outnumber the acks of the last minute, or when nothing was
 * acknowledged in that minute, most of the latest deliveries failed, and at least three messages await a retry. Until
 * deliveries succeed again, one failure or retry keeps the report.
 */
final class QueueDiagnostics {
    private static final Logger LOG = LoggerFactory.getLogger(QueueDiagnostics.class);
    private static final Duration WINDOW = Duration.ofMinutes(1);
    private static final long COUNTER_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** After this time without a change, the window holds none of a queue's deliveries. */
    private static final long SETTLE_NANOS = WINDOW.toNanos() + 2 * COUNTER_INTERVAL_NANOS;

    private static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final int SAMPLE_MESSAGES = 100;
    private static final int SAMPLE_BYTES = 1 << 20;
    private static final int SAMPLE_LEASES = 1_000;
    /** How many progress values are in memory at once. */
    private static final int JOBS_PER_READ = 64;

    private static final int MAX_BLOCKERS = 3;
    private static final int MIN_FAILURES = 3;

    private final InternalNode node;
    private final LongSupplier nanoTime;
    private final Map<String, Observed> observed = new ConcurrentHashMap<>();
    /** Of the queues that {@linkplain #awaitsConsumer await a consumer}. */
    private final Map<String, Idle> idle = new ConcurrentHashMap<>();

    /** By the name of the source. */
    private final Map<String, String> deadLetterQueues = new ConcurrentHashMap<>();

    /** The inverse of {@link #deadLetterQueues}. */
    private final Map<String, Set<String>> sources = new ConcurrentHashMap<>();

    private final InstantSource wallClock;
    private final DeliveryLimits limits;
    private final AtomicBoolean running = new AtomicBoolean();

    /** The observed queues that need examining. Like {@link #version}, only the running round changes it. */
    private final Map<String, Suspect> suspects = new ConcurrentHashMap<>();

    private long version;

    private record Suspect(QueueStats queue, Observed known, long changedNanos) {
        /** Whether nothing can be found until the queue changes again. */
        boolean isSettled() {
            return !known.changed && known.examinedNanos - changedNanos > SETTLE_NANOS && !changesUnnoticed();
        }

        boolean isDue(long now) {
            return known.changed
                    || (now - known.examinedNanos >= RECHECK_NANOS
                            && (changesUnnoticed() || now - changedNanos > SETTLE_NANOS));
        }

        /** The stats show neither the progress of jobs nor the limits of single tenants. */
        private boolean changesUnnoticed() {
            return queue.leased() > 0 || !known.diagnosis.tenants().equals(TenantLimits.NONE);
        }
    }

    private record Idle(long delivered, long sinceNanos) {}

    /** What is known of a message without its body. It stays equal for the duration of a lease. */
    private record Listed(long id, int deliveries, @Nullable String holder, long blockedBy) {
        String consumer() {
            return Objects.requireNonNullElse(holder, "a consumer");
        }
    }

    /**
     * @param seenNanos when it was first sampled, which orders the leases of a consumer
     * @param overtaken whether a later lease of its consumer has ended
     */
    private record Lease(Listed message, long seenNanos, Blocking held, boolean overtaken) {
        Lease with(Blocking next) {
            return new Lease(message, seenNanos, next, overtaken);
        }

        /** Takes the ages of its consumer's leases that have just ended, and of those that have just advanced. */
        Lease after(LongSummaryStatistics ended, LongSummaryStatistics advanced, long now) {
            long age = now - seenNanos;
            boolean waited = !held.advanced() && (ended.getMax() >= age || (!overtaken && advanced.getMax() >= age));
            return new Lease(
                    message,
                    seenNanos,
                    waited ? new Blocking(now, held.progress(), false) : held,
                    overtaken || ended.getMin() < age);
        }
    }

    private record Counters(long nanos, long failed, long acked) {}

    /** What is kept of a message: not its payload. */
    private record Sampled(
            long id,
            MessageState state,
            @Nullable String group,
            int deliveries,
            @Nullable String error,
            long blockedBy,
            @Nullable Instant until,
            @Nullable String holder,
            @Nullable Instant diedAt,
            boolean expired,
            int bytes) {
        boolean hasFailed() {
            return error != null || deliveries > (state == MessageState.LEASED ? 1 : 0);
        }

        static Sampled of(MessageStatus<EncodedMessage> status) {
            return new Sampled(
                    status.message().id(),
                    status.state(),
                    status.message().group(),
                    status.deliveryCount(),
                    status.error(),
                    status.blockedBy(),
                    status.until(),
                    status.holder(),
                    status.diedAt(),
                    status.reason() == MessageStatus.Reason.EXPIRED,
                    status.message().payload().payload().length);
        }
    }

    /**
     * What is known about a message that is leased or holds up its group.
     *
     * @param since when it was first seen, its progress last changed, or it may last have been waiting for a handler
     * @param progress a hash of its progress, or null if it has none
     * @param advanced whether its progress has changed since it was first seen
     */
    private record Blocking(long since, @Nullable Integer progress, boolean advanced) {
        static Blocking observe(@Nullable Blocking before, @Nullable Integer progress, long now) {
            return before != null && Objects.equals(before.progress, progress)
                    ? before
                    : new Blocking(now, progress, before != null);
        }
    }

    /** The history of one queue. Except for the volatile fields, only the running round uses it. */
    private static final class Observed {
        final Deque<Counters> window = new ArrayDeque<>();

        /** The current blockers, by id. */
        Map<Long, Blocking> blockers = Map.of();

        /** The sampled leases, by id. */
        Map<Long, Lease> leases = Map.of();

        Diagnosis.@Nullable Hanging hanging;
        long leasesSampledNanos;
        long examinedNanos;

        /** Whether the queue has changed since it was examined. */
        boolean changed;

        /** When a tenant was last seen waiting for a limit. */
        long throttledNanos;

        /** The counters when deliveries were last seen to end. */
        Counters latest;

        /** Whether at least half of those deliveries succeeded. Their order is unknown. */
        boolean latestSucceeded;

        volatile int nextMoveBytes;
        volatile Diagnosis diagnosis = Diagnosis.HEALTHY;

        Observed(QueueStats queue, long now) {
            leasesSampledNanos = now;
            examinedNanos = now - WINDOW.toNanos();
            latest = new Counters(now, queue.failed(), queue.acked());
            // Old failures say nothing about the present, unless nothing has ever succeeded.
            window.add(new Counters(now, queue.acked() == 0 ? 0 : queue.failed(), queue.acked()));
        }

        /** Restarts the window from the last counters, which were current until a moment ago. */
        void resume(long now) {
            Counters last = window.getLast();
            window.clear();
            window.add(new Counters(now, last.failed(), last.acked()));
        }

        void count(QueueStats queue, long now) {
            if (queue.failed() != latest.failed() || queue.acked() != latest.acked()) {
                latestSucceeded = queue.acked() - latest.acked() >= queue.failed() - latest.failed();
                latest = new Counters(now, queue.failed(), queue.acked());
            }
            if (now - window.getLast().nanos() >= COUNTER_INTERVAL_NANOS) {
                window.add(new Counters(now, queue.failed(), queue.acked()));
            }
            while (now - window.getFirst().nanos() > WINDOW.toNanos()) {
                window.removeFirst();
            }
        }
    }

    QueueDiagnostics(InternalNode node, LongSupplier nanoTime, InstantSource wallClock) {
        this.wallClock = wallClock;
        this.node = node;
        this.nanoTime = nanoTime;
        this.limits = new DeliveryLimits(node, nanoTime);
    }

    /** Returns the latest diagnosis. Never blocks. */
    Diagnosis of(QueueStats queue) {
        Observed known = observed.get(queue.name());
        Diagnosis sampled = known == null ? Diagnosis.HEALTHY : known.diagnosis;
        String heldBackBy = limits.heldBackBy(queue);
        if (heldBackBy == null && queue.depth() > 0 && !queue.settings().paused()) {
            heldBackBy = sampled.tenants().throttled();
        }
        return new Diagnosis(
                sampled.blocker(),
                sampled.failures(),
                heldBackBy,
                findUnmovable(queue),
                sampled.tenants(),
                sampled.hanging());
    }

    /** Returns how long the queue has awaited a consumer without delivering a message. Never blocks. */
    Duration idleTime(QueueStats queue) {
        Idle known = idle.get(queue.name());
        return known == null || known.delivered() != delivered(queue) || !awaitsConsumer(queue)
                ? Duration.ZERO
                : Duration.ofNanos(nanoTime.getAsLong() - known.sinceNanos());
    }

    /** Whether the queue holds dead letters of another. Never blocks. */
    boolean holdsDeadLetters(QueueStats queue) {
        return sources.getOrDefault(queue.name(), Set.of()).stream()
                .flatMap(source -> Stream.ofNullable(node.queueStats(source)))
                .anyMatch(source -> node.countMoved(source) > 0);
    }

    private void setDeadLetterQueue(String source, @Nullable String holder) {
        String before = holder == null ? deadLetterQueues.remove(source) : deadLetterQueues.put(source, holder);
        if (before != null && !before.equals(holder)) {
            sources.computeIfPresent(before, (name, names) -> names.remove(source) && names.isEmpty() ? null : names);
        }
        if (holder != null) {
            sources.computeIfAbsent(holder, unused -> ConcurrentHashMap.newKeySet())
                    .add(source);
        }
    }

    /** Whether a consumer could receive a message, and none is busy with one. Never blocks. */
    boolean awaitsConsumer(QueueStats queue) {
        if (queue.depth() <= queue.blocked()
                || queue.leased() > 0
                || queue.settings().paused()) {
            return false;
        }
        ReplicatedQueueStats stats = node.replicatedStats(queue.name());
        return stats == null || !stats.deliveries().tenantsThrottled();
    }

    /** Counts only what takes a consumer: a message may also become a dead letter by expiring. */
    private static long delivered(QueueStats queue) {
        return queue.acked() + queue.taken() + queue.redelivered() + queue.failed();
    }

    /** Whether the diagnosis may change even if the queue does not. Never blocks. */
    boolean isPending(QueueStats queue) {
        return suspects.containsKey(queue.name());
    }

    /** Whether the queue has tenants, or limits for them. Never blocks. */
    boolean usesTenants(QueueStats queue) {
        return statsWithTenants(queue) != null;
    }

    private @Nullable ReplicatedQueueStats statsWithTenants(QueueStats queue) {
        ReplicatedQueueStats stats = node.replicatedStats(queue.name());
        return stats != null && TenantLimits.applyTo(stats) ? stats : null;
    }

    private TenantLimits findTenantLimits(QueueStats queue, Observed known, long now) {
        ReplicatedQueueStats stats = statsWithTenants(queue);
        if (stats == null) {
            return TenantLimits.NONE;
        }
        TenantLimits found =
                TenantLimits.of(stats, node.largestTenants(queue.name()).join(), node.refusesSends(queue.name()));
        if (found.throttled() != null) {
            known.throttledNanos = now;
            return found;
        }
        boolean refilled = stats.settings().get(Setting.TENANT_RATE_MESSAGES) > 0
                && now - known.throttledNanos <= DeliveryLimits.RATE_MEMORY_NANOS;
        return refilled ? found.throttledAs(known.diagnosis.tenants()) : found;
    }

    private Diagnosis.@Nullable Unmovable findUnmovable(QueueStats queue) {
        String name = queue.settings().deadLetterQueue();
        RawQueues raw = name == null || queue.dead() == 0 ? null : node.rawQueues();
        ReplicatedQueueStats source = raw == null ? null : raw.stats(queue.name());
        if (name == null || raw == null || source == null) {
            return null;
        }
        ReplicatedQueueStats target = raw.stats(name);
        if (target == null) {
            return Diagnosis.Unmovable.MISSING;
        } else if (target.settings().isFifo() != source.settings().isFifo()) {
            return Diagnosis.Unmovable.OTHER_KIND;
        } else if (node.refusesSends(name) || node.load().of(name).diskRefused()) {
            return Diagnosis.Unmovable.SHARE_USED_UP;
        }
        Observed known = observed.get(queue.name());
        if (known != null && target.maxBytes() > 0 && known.nextMoveBytes > target.maxBytes() && !target.isFull()) {
            return Diagnosis.Unmovable.TOO_LARGE;
        }
        boolean noRoom =
                target.maxBytes() > 0 && known != null && target.bytes() + known.nextMoveBytes > target.maxBytes();
        return target.isFull() || noRoom ? Diagnosis.Unmovable.FULL : null;
    }

    /** Returns the size of the first dead letter that is to be moved, or 0. */
    private int nextMoveBytes(QueueStats queue) {
        return queue.dead() == 0 || queue.settings().deadLetterQueue() == null
                ? 0
                : sample(queue, Set.of(MessageState.DEAD), 0, SAMPLE_MESSAGES).stream()
                        .filter(message -> !message.expired())
                        .mapToInt(Sampled::bytes)
                        .findFirst()
                        .orElse(0);
    }

    /**
     * Notes what has changed, and examines as many queues as fit into a short round, in turn. Call every second.
     *
     * @param blocking reads the messages, if any queue needs that
     */
    void examine(Executor blocking) {
        if (!running.compareAndSet(false, true)) {
            return; // the previous round is waiting for the disk, and must not be joined by more threads
        }
        boolean started = false;
        try {
            List<Suspect> due = findDue(nanoTime.getAsLong());
            if (!due.isEmpty()) {
                blocking.execute(() -> OptionalReads.run(() -> examineRound(due)));
                started = true;
            }
        } finally {
            if (!started) {
                running.set(false);
            }
        }
    }

    private List<Suspect> findDue(long now) {
        QueueChanges changes = node.queueChanges(version);
        limits.observe(changes.changed());
        if (changes.version() == version && !changes.complete() && suspects.isEmpty()) {
            return List.of();
        }
        changes.deletedOf(observed.keySet()).forEach(this::forget);
        changes.deletedOf(idle.keySet()).forEach(idle::remove);
        changes.deletedOf(deadLetterQueues.keySet()).forEach(source -> setDeadLetterQueue(source, null));
        changes.changed().forEach(queue -> onChanged(queue, now));
        version = changes.version();
        suspects.values().removeIf(Suspect::isSettled);
        suspects.values().forEach(suspect -> suspect.known().count(suspect.queue(), now));
        return suspects.values().stream()
                .filter(suspect -> suspect.isDue(now))
                .sorted(Comparator.comparingLong(suspect -> suspect.known().examinedNanos - now))
                .toList();
    }

    private void examineRound(List<Suspect> due) {
        try {
            long now = nanoTime.getAsLong();
            for (Suspect suspect : due) {
                try {
                    diagnose(suspect.queue(), suspect.known(), now);
                } catch (RaftQueueException | CompletionException e) {
                    LOG.debug(
                            "cannot examine queue {}; the node's own health shows why",
                            suspect.queue().name(),
                            e);
                }
                if (nanoTime.getAsLong() - now > ROUND_NANOS) {
                    return;
                }
            }
        } finally {
            running.set(false);
        }
    }

    private void diagnose(QueueStats queue, Observed known, long now) {
        known.examinedNanos = now;
        known.changed = false; // first, so that a damaged message is not read every second
        Diagnosis.Blocker blocker = findBlocker(queue, known, now);
        Diagnosis.Hanging hanging = findHanging(queue, known, now);
        known.hanging = hanging;
        // The retries or the long lease of a single blocker are the same problem, not a second one.
        boolean explained = blocker != null && queue.leased() + queue.delayed() <= 1;
        known.diagnosis = new Diagnosis(
                blocker,
                explained ? null : findFailures(queue, known),
                null,
                null,
                findTenantLimits(queue, known, now),
                blocker != null && hanging != null && blocker.id() == hanging.id() ? null : hanging);
        known.nextMoveBytes = nextMoveBytes(queue);
    }

    private void onChanged(QueueStats queue, long now) {
        setDeadLetterQueue(queue.name(), queue.settings().deadLetterQueue());
        if (!awaitsConsumer(queue)) {
            idle.remove(queue.name());
        } else {
            idle.merge(
                    queue.name(),
                    new Idle(delivered(queue), now),
                    (before, next) -> before.delivered() == next.delivered() ? before : next);
        }
        if (queue.leased() == 0 && queue.blocked() == 0 && queue.failed() == 0 && !usesTenants(queue)) {
            forget(queue.name());
            return;
        }
        Observed known = observed.computeIfAbsent(queue.name(), unused -> new Observed(queue, now));
        known.changed = true;
        if (suspects.put(queue.name(), new Suspect(queue, known, now)) == null) {
            known.resume(now);
        }
    }

    private void forget(String queue) {
        observed.remove(queue);
        suspects.remove(queue);
    }

    /** Nearly every busy queue has leases, so they are sampled less often than it changes, unless a report may have to end. */
    private Diagnosis.@Nullable Hanging findHanging(QueueStats queue, Observed known, long now) {
        if (queue.leased() > 0 && known.hanging == null && now - known.leasesSampledNanos < RECHECK_NANOS) {
            return null;
        }
        known.leasesSampledNanos = now;
        if (queue.leased() == 0) {
            known.leases = Map.of();
            return null;
        }
        List<Listed> leased = list(queue, MessageState.LEASED, SAMPLE_LEASES);
        List<Long> ids = leased.stream().map(Listed::id).toList();
        known.leases = observeLeases(known.leases, leased, hashProgress(queue, ids), now);
        long limit = Math.max(WINDOW.toNanos(), queue.settings().lease().toNanos());
        return ids.stream()
                .flatMap(id -> Stream.ofNullable(known.leases.get(id)))
                .filter(lease -> now - lease.held().since() > limit)
                .map(lease -> new Diagnosis.Hanging(
                        lease.message().id(), lease.message().consumer()))
                .findFirst()
                .orElse(null);
    }

    /** Returns a hash of the progress of those messages that have any. */
    private Map<Long, Integer> hashProgress(QueueStats queue, List<Long> ids) {
        Map<Long, Integer> hashes = new HashMap<>();
        for (int from = 0; from < ids.size(); from += JOBS_PER_READ) {
            List<Long> some = ids.subList(from, Math.min(ids.size(), from + JOBS_PER_READ));
            node.jobStates(node.queue(queue.name(), PayloadCodec.raw()), some).forEach((id, job) -> {
                EncodedMessage progress = job.progress();
                if (progress != null) {
                    hashes.put(id, Arrays.hashCode(progress.payload()));
                }
            });
        }
        return hashes;
    }

    private static Map<Long, Lease> observeLeases(
            Map<Long, Lease> before, List<Listed> leased, Map<Long, Integer> hashes, long now) {
        Map<Long, Lease> leases = new HashMap<>();
        for (Listed message : leased) {
            Lease known = before.get(message.id());
            Integer progress = hashes.get(message.id());
            leases.put(
                    message.id(),
                    known == null || !known.message().equals(message)
                            ? new Lease(message, now, Blocking.observe(null, progress, now), false)
                            : known.with(Blocking.observe(known.held(), progress, now)));
        }
        Map<String, LongSummaryStatistics> ended = new HashMap<>();
        Map<String, LongSummaryStatistics> advanced = new HashMap<>();
        before.forEach((id, lease) -> {
            Lease next = leases.get(id);
            if (!lease.equals(next)) {
                ages(next != null && next.message().equals(lease.message()) ? advanced : ended, lease)
                        .accept(now - lease.seenNanos());
            }
        });
        leases.replaceAll((id, lease) -> lease.after(ages(ended, lease), ages(advanced, lease), now));
        return leases;
    }

    private static LongSummaryStatistics ages(Map<String, LongSummaryStatistics> byConsumer, Lease lease) {
        return byConsumer.computeIfAbsent(lease.message().consumer(), unused -> new LongSummaryStatistics());
    }

    /** Blocked messages are normal while a group is processed. Returns a blocker that has failed or is slow. */
    private Diagnosis.@Nullable Blocker findBlocker(QueueStats queue, Observed known, long now) {
        Map<Long, Blocking> blockers = new LinkedHashMap<>();
        if (queue.blocked() > 0) {
            List<Long> ids = list(queue, MessageState.READY, SAMPLE_MESSAGES).stream()
                    .map(Listed::blockedBy)
                    .filter(id -> id != 0)
                    .distinct()
                    .limit(MAX_BLOCKERS)
                    .toList();
            Map<Long, Integer> hashes = hashProgress(queue, ids);
            ids.forEach(id -> blockers.put(id, Blocking.observe(known.blockers.get(id), hashes.get(id), now)));
        }
        known.blockers = blockers;
        for (var blocker : blockers.entrySet()) {
            for (Sampled message : sample(queue, Set.of(MessageState.values()), blocker.getKey(), 1)) {
                String cause = cause(message, blocker.getValue(), known.leases.get(message.id()), now);
                if (message.id() == blocker.getKey() && message.state() != MessageState.DEAD && cause != null) {
                    return new Diagnosis.Blocker(String.valueOf(message.group()), message.id(), message.state(), cause);
                }
            }
        }
        return null;
    }

    private @Nullable String cause(Sampled blocker, Blocking blocking, @Nullable Lease lease, long now) {
        boolean leased = blocker.state() == MessageState.LEASED;
        Instant until = blocker.until();
        // It may have held up its group for long before it was leased, or started.
        boolean slow = lease != null
                && Math.min(now - blocking.since(), now - lease.held().since()) > WINDOW.toNanos();
        if (leased && blocking.advanced() && !slow) {
            return null; // a job that advances is healthy, even if an earlier delivery has failed
        } else if (blocker.error() != null) {
            return ErrorPattern.summary(blocker.error());
        } else if (blocker.hasFailed()) {
            return "it failed without an error, or its lease expired";
        } else if (leased && slow) {
            return (blocker.holder() == null ? "a consumer" : blocker.holder()) + " has held it for over a minute"
                    + (blocking.progress() == null ? "" : " without new progress");
        } else if (!leased && until != null && until.isAfter(wallClock.instant().plus(WINDOW))) {
            return "it is delayed until " + until.truncatedTo(ChronoUnit.MINUTES);
        }
        return null;
    }

    private Diagnosis.@Nullable Failures findFailures(QueueStats queue, Observed known) {
        Counters before = known.window.getFirst();
        long failed = queue.failed() - before.failed();
        long acked = queue.acked() - before.acked();
        // A report must not end merely because old failures leave the window, or the retries fail again one by one.
        boolean reported = known.diagnosis.failures() != null;
        int minimum = reported ? 1 : MIN_FAILURES;
        boolean failing = failed >= minimum && (failed > acked || (reported && !known.latestSucceeded));
        boolean succeeds = acked > 0 || known.latestSucceeded;
        if (queue.failed() == 0
                || queue.depth() + queue.leased() + queue.delayed() == 0
                || (!failing && (succeeds || queue.delayed() == 0))) {
            return null;
        }
        List<Sampled> failures = recentFailures(queue, Set.of(MessageState.DELAYED));
        // With a long backoff, a queue in which everything fails may have no delivery in the whole window.
        if (!failing && failures.size() < minimum) {
            return null;
        }
        if (failures.isEmpty()) {
            failures = recentFailures(queue, Set.of(MessageState.READY, MessageState.LEASED));
        }
        if (failures.isEmpty()) {
            failures = recentFailures(queue, Set.of(MessageState.DEAD));
        }
        if (failures.isEmpty() && queue.leased() == 0) {
            return null; // the failed messages were requeued or deleted, or are reported as dead letters
        }
        return new Diagnosis.Failures(acked == 0, mostFrequentError(failures));
    }

    private List<Sampled> recentFailures(QueueStats queue, Set<MessageState> states) {
        Instant start = wallClock.instant().minus(WINDOW);
        return sample(queue, states, 0, SAMPLE_MESSAGES).stream()
                .filter(message -> message.state() == MessageState.DEAD
                        ? message.diedAt() != null && message.diedAt().isAfter(start)
                        : message.hasFailed())
                .toList();
    }

    private static @Nullable String mostFrequentError(List<Sampled> failures) {
        return failures.stream()
                .flatMap(message -> Stream.ofNullable(message.error()))
                .collect(Collectors.groupingBy(ErrorPattern::of))
                .values()
                .stream()
                .max(Comparator.comparingInt(List::size))
                .map(errors -> ErrorPattern.summary(errors.get(0)))
                .orElse(null);
    }

    /** Lists ready or leased messages. Healthy queues have those too, so it reads no bodies, except through a wrapper. */
    private List<Listed> list(QueueStats queue, MessageState state, int limit) {
        return node instanceof HealthMonitor.Owner member
                ? member.firstMessages(queue.name(), StoredState.valueOf(state.name()), limit).stream()
                        .map(each -> new Listed(each.id(), each.deliveries(), each.consumer(), each.blockedBy()))
                        .toList()
                : sample(queue, Set.of(state), 0, Math.min(limit, SAMPLE_MESSAGES)).stream()
                        .map(each -> new Listed(each.id(), each.deliveries(), each.holder(), each.blockedBy()))
                        .toList();
    }

    private List<Sampled> sample(QueueStats queue, Set<MessageState> states, long fromId, int limit) {
        var found = new ArrayList<Sampled>();
        long[] bytes = {0};
        try {
            node.scan(node.queue(queue.name(), PayloadCodec.raw()), states, fromId, message -> {
                found.add(Sampled.of(message));
                EncodedMessage body = message.message().payload();
                bytes[0] += body.payload().length + MessageSizes.headerBytes(body.contentType(), body.headers());
                return found.size() < limit && bytes[0] < SAMPLE_BYTES;
            });
        } catch (OverloadedException damaged) { // a shorter sample is better than an outdated diagnosis
            LOG.debug("cannot read a message of queue {}", queue.name(), damaged);
        }
        return found;
    }
}
