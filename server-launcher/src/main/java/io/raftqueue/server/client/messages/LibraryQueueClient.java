package io.raftqueue.server.client.messages;

import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.ErrorCode;
import io.raftqueue.Handler;
import io.raftqueue.InvalidRequestException;
import io.raftqueue.KeyReusedException;
import io.raftqueue.MessageStatus;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RaftQueueException;
import io.raftqueue.SendOptions;
import io.raftqueue.SendResult;
import io.raftqueue.Settlement;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.StorageFullException;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.server.client.ClientCredentials;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.CommandFailure.Rejection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs the commands on a {@link RaftQueueClient}, which does all failover, retrying and deduplication. */
final class LibraryQueueClient implements QueueClient {
    /** Longer than any job: the command enforces its own timeout. */
    private static final Duration MAX_RUN = Duration.ofDays(3_650);

    /** How long a closing worker retries the settlements of finished jobs. */
    private static final Duration DRAIN = Duration.ofMinutes(10);

    /** For calls that are repeated anyway or whose failure is harmless, so that they do not delay a shutdown. */
    private static final Duration BEST_EFFORT_TIMEOUT = Duration.ofSeconds(5);

    private final RaftQueueClient client;
    private final boolean reportsDuplicates;
    private final Map<String, RaftQueue<EncodedMessage>> handles = new ConcurrentHashMap<>();
    private volatile boolean knowsRelease;

    LibraryQueueClient(RaftQueueClient client, boolean reportsDuplicates) {
        this.reportsDuplicates = reportsDuplicates;
        this.client = client;
    }

    private RaftQueue<EncodedMessage> handle(String queue) {
        return handles.computeIfAbsent(queue, name -> client.queue(name, PayloadCodec.raw()));
    }

    private static RaftQueue<EncodedMessage> unprocessed(RaftQueue<EncodedMessage> handle) {
        return InternalNode.of(handle.node()).withUnprocessedAcks(handle);
    }

    private interface Call<T> {
        T on(RaftQueue<EncodedMessage> handle) throws InterruptedException;
    }

    private <T> T call(String queue, Call<T> call) throws InterruptedException {
        try {
            return call.on(handle(queue));
        } catch (RaftQueueException | IllegalArgumentException e) {
            throw toFailure(e);
        }
    }

    private static CommandFailure toFailure(Throwable cause) {
        String line = String.valueOf(cause.getMessage()).replaceAll("\\s*\\R\\s*", " ");
        if (cause instanceof OutcomeUnknownException) {
            return CommandFailure.temporary(line).outcomeUnknown(true);
        } else if (cause instanceof QueueFullException || cause instanceof OverloadedException) {
            return CommandFailure.temporary(line).rejected(Rejection.NO_CAPACITY);
        } else if (cause instanceof NoLeaderException || cause instanceof StorageFullException) {
            return CommandFailure.temporary(line);
        } else if (cause instanceof MessageTooLargeException) {
            return CommandFailure.runtime(line + "; if a proxy rejected it, raise its request size limit to 16 MiB")
                    .rejected(Rejection.TOO_LARGE);
        } else if (cause instanceof KeyReusedException) {
            return CommandFailure.runtime(line).rejected(Rejection.KEY_REUSED);
        } else if (cause instanceof IllegalArgumentException) {
            return CommandFailure.runtime(line).rejected(Rejection.INVALID);
        }
        return CommandFailure.runtime(cause instanceof NotAllowedException ? line + ClientCredentials.REMEDY : line);
    }

    @Override
    public List<SendResult> send(String queue, List<Outgoing> batch) throws InterruptedException {
        return call(queue, handle -> {
            try {
                return sendAll(handle, batch);
            } catch (QueueFullException e) {
                if (e.errorCause().code() != ErrorCode.QUEUE_FULL || e.subscriber() != null) {
                    throw e; // it is a tenant or a subscriber that is full, or there are too many queues
                }
                throw new QueueFullException(
                        e.getMessage() + "; use \"queue set\" to raise maxMessages or maxBytes", e);
            }
        });
    }

    private List<SendResult> sendAll(RaftQueue<EncodedMessage> handle, List<Outgoing> batch) {
        if (!knowsRelease && batch.stream().anyMatch(Outgoing::hasTtlFromQueue)) {
            var unused = client.queues(); // needs no role; until its first response, a client assumes an older cluster
            knowsRelease = true;
        }
        var options = new IdentityHashMap<EncodedMessage, SendOptions>();
        batch.forEach(item -> options.put(item.message(), item.options()));
        List<EncodedMessage> messages = batch.stream().map(Outgoing::message).toList();
        Function<EncodedMessage, SendOptions> optionsFor = message -> Objects.requireNonNull(options.get(message));
        return reportsDuplicates
                ? handle.submitAll(messages, optionsFor)
                : handle.sendAll(messages, optionsFor).stream()
                        .map(id -> new SendResult(id, SendResult.Status.STORED, 0, 0))
                        .toList();
    }

    @Override
    public boolean probeKeys(String queue, List<Outgoing> batch) throws InterruptedException {
        return call(queue, handle -> {
            try {
                throw new IllegalStateException("a probe was stored as " + sendAll(handle, batch));
            } catch (KeyReusedException e) {
                return true;
            } catch (InvalidRequestException e) {
                if (e.errorCause().code() != ErrorCode.EXPIRES_BEFORE_DELIVERY) {
                    throw e;
                }
                return false; // the state machine checks the times after the keys
            }
        });
    }

    @Override
    public List<Leased> lease(String queue, int max, Duration wait, Duration lease) throws InterruptedException {
        return call(queue, handle -> {
            List<Leased> leased = await(handle.leaseAsync(max, Duration.ZERO, lease));
            if (leased.isEmpty() && !wait.isZero()) {
                var unused = existingStats(handle);
                leased = await(handle.leaseAsync(max, wait, lease));
            }
            if (leased.isEmpty()) {
                var unused = existingStats(handle); // a wait also ends without a message during an outage
            }
            return leased;
        });
    }

    private static List<Leased> await(CompletableFuture<Deliveries<EncodedMessage>> future)
            throws InterruptedException {
        Deliveries<EncodedMessage> leased;
        try {
            leased = Calls.awaitInterruptibly(future);
        } catch (InterruptedException e) {
            if (future.cancel(false)) {
                throw e;
            }
            leased = Calls.await(future); // they arrived first, and the caller must settle them
        }
        return leased.all().stream().map(Leased::of).toList();
    }

    /** Returns the current stats, or null if the queue does not exist. */
    private static @Nullable QueueStats stats(RaftQueue<EncodedMessage> handle) {
        long unused = handle.size(); // a linearizable read, which refreshes the client's copy
        return handle.node().queueStats(handle.name());
    }

    private static QueueStats existingStats(RaftQueue<EncodedMessage> handle) {
        QueueStats stats = stats(handle);
        if (stats == null) {
            throw CommandFailure.notFound("there is no queue " + handle.name() + ": the first send creates it");
        }
        return stats;
    }

    @Override
    public void settle(String queue, List<Leased> batch, Settlement settlement) throws InterruptedException {
        List<String> receipts = batch.stream().map(Leased::receipt).toList();
        var unused = call(queue, handle -> {
            var timed = settlement.kind() == Settlement.Kind.ACK
                    ? unprocessed(handle)
                    : handle.withTimeout(BEST_EFFORT_TIMEOUT);
            return Calls.awaitInterruptibly(timed.settleAsync(receipts, settlement));
        });
    }

    /** The client sends these acks in order, and batches them into few requests and commits. */
    @Override
    public List<CompletableFuture<Boolean>> move(String from, List<Leased> batch, String to)
            throws InterruptedException {
        var moves = new ArrayList<CompletableFuture<Boolean>>();
        List<String> subscribers = subscribers(to);
        int count = batch.size();
        for (String storing : subscribers.isEmpty() ? List.of(to) : subscribers) {
            count = Math.min(count, call(storing, target -> safeToPipeline(target, batch)));
        }
        List<Leased> first = batch.subList(0, count);
        // A subscriber in which the name is in use would miss the message.
        Set<Long> keepingNames =
                subscribers.isEmpty() ? call(to, target -> keepingNames(handle(from), target, first)) : Set.of();
        for (Leased leased : first) {
            boolean keepsName = keepingNames.contains(leased.message().id());
            moves.add(Calls.start(() -> {
                        Outgoing copy = Outgoing.copyOf(leased, keepsName);
                        return unprocessed(handle(from))
                                .ackAsync(
                                        leased.receipt(),
                                        sends -> sends.send(handle(to), copy.message(), copy.options()));
                    })
                    .handle((ids, failure) -> {
                        if (failure == null || Causes.unwrap(failure) instanceof StaleDeliveryException) {
                            return failure == null;
                        }
                        throw toFailure(Causes.unwrap(failure));
                    }));
        }
        return moves;
    }

    /**
     * Returns the ids of the messages whose names are known to be theirs, and not to be in use in the target. A delivery
     * has the name with which it was sent, even if a later send has taken that name.
     */
    private static Set<Long> keepingNames(
            RaftQueue<EncodedMessage> source, RaftQueue<EncodedMessage> target, List<Leased> batch) {
        var free = new HashSet<Long>();
        try {
            for (Leased leased : batch) {
                String name = leased.name();
                MessageStatus<EncodedMessage> holder =
                        name == null || target.find(name) != null ? null : source.find(name);
                if (holder != null && holder.message().id() == leased.message().id()) {
                    free.add(holder.message().id());
                }
            }
        } catch (NotAllowedException sendOnly) {
            free.clear();
        }
        return free;
    }

    /**
     * Returns how many messages can be in flight together. If a full target rejected one of them, a later one could
     * overtake it, so they may use only half of its free capacity; the rest is for other producers.
     */
    private static int safeToPipeline(RaftQueue<EncodedMessage> target, List<Leased> batch) {
        if (batch.size() == 1) {
            return 1;
        }
        QueueStats stats;
        try {
            stats = stats(target);
        } catch (NotAllowedException sendOnly) {
            return 1;
        }
        if (stats == null) {
            return batch.size();
        }
        long stored = stats.depth() + stats.leased() + stats.delayed(); // which may all be one tenant's
        long maxOfTenant = allSettings(target, stats).get(Setting.TENANT_MAX_MESSAGES);
        long messages = Math.min(free(stats.settings().maxMessages(), stored), free(maxOfTenant, stored)) / 2;
        long bytes = free(stats.settings().maxBytes(), stats.bytes()) / 2;
        int count = 0;
        for (Leased leased : batch) {
            bytes -= leased.message().payload().length;
            if (count >= messages || bytes < 0) {
                break;
            }
            count++;
        }
        return Math.max(1, count);
    }

    private static ReplicatedQueueStats.Settings allSettings(RaftQueue<EncodedMessage> handle, QueueStats stats) {
        return InternalNode.of(handle.node()).definition(stats).settings();
    }

    private static long free(long limit, long used) {
        return limit == 0 ? Long.MAX_VALUE : limit - used;
    }

    @Override
    public Counts counts(String queue) throws InterruptedException {
        QueueStats stats = call(queue, LibraryQueueClient::existingStats);
        return new Counts(stats.depth(), stats.delayed(), stats.leased(), stats.dead());
    }

    @Override
    public List<String> subscribers(String queue) throws InterruptedException {
        return call(queue, handle -> {
            try {
                return handle.subscriptions().stream()
                        .map(status -> status.subscription().queue())
                        .toList();
            } catch (NotAllowedException sendOnly) {
                return List.of();
            }
        });
    }

    @Override
    public long requeue(String queue, @Nullable Long id, int max) throws InterruptedException {
        return call(
                queue,
                handle -> id == null
                        ? handle.deadLetters().requeueFirst(max)
                        : handle.deadLetters().requeue(id) ? 1 : 0);
    }

    @Override
    public long purge(String queue, boolean dead) throws InterruptedException {
        return call(queue, handle -> dead ? handle.deadLetters().purge() : handle.purge());
    }

    @Override
    public long purgeTenant(String queue, String tenant) throws InterruptedException {
        return call(queue, handle -> handle.purgeTenant(tenant));
    }

    @Override
    public Worker subscribe(
            String queue, int concurrency, Duration lease, @Nullable String name, boolean untilIdle, Job job) {
        RaftQueue<EncodedMessage> handle = handle(queue);
        var options = WorkerOptions.of(concurrency).maxRun(MAX_RUN).drain(DRAIN);
        WorkerOptions named = name == null ? options : options.name(name);
        InternalNode control = InternalNode.of(handle.node());
        RaftQueue<EncodedMessage> view = control.withWorkerLease(handle, lease);
        Handler<EncodedMessage> handler =
                delivery -> settle(delivery, job.run(Leased.of(delivery), delivery::isCancelled));
        return untilIdle ? control.subscribeUntilIdle(view, named, handler) : view.subscribe(named, handler);
    }

    private static void settle(Delivery<EncodedMessage> delivery, Verdict verdict) {
        EncodedMessage result = verdict.result();
        if (result == null) {
            settle(delivery, verdict.settlement());
            return;
        }
        try {
            delivery.setResult(result, PayloadCodec.raw());
            delivery.ack(
                    none -> {}); // only the server knows its limit, and this form leaves a refused delivery unsettled
        } catch (MessageTooLargeException e) {
            settle(delivery, Verdict.resultTooLarge(CommandFailure.oneLine(e)));
        } catch (RaftQueueException e) {
            // The worker repeats the ack with its result, and logs it if it fails permanently.
        }
    }

    private static void settle(Delivery<EncodedMessage> delivery, Settlement outcome) {
        String error = outcome.error();
        Duration delay = outcome.time();
        try {
            switch (outcome.kind()) {
                case ACK, EXTEND -> {} // the worker acks when the handler returns
                case RELEASE -> delivery.release();
                case REJECT -> delivery.reject(Objects.requireNonNullElse(error, ""));
                case NACK -> {
                    if (delay == null) {
                        delivery.nack(Objects.requireNonNull(error));
                    } else {
                        delivery.nack(delay, Objects.requireNonNull(error));
                    }
                }
            }
        } catch (RaftQueueException e) {
            // The worker retries this settlement, and logs it if it fails permanently.
        }
    }

    @Override
    public boolean hasBacklog(String queue) {
        try {
            return !handle(queue)
                    .withTimeout(BEST_EFFORT_TIMEOUT)
                    .asBlockingQueue()
                    .isEmpty();
        } catch (RaftQueueException e) {
            throw toFailure(e);
        }
    }

    @Override
    public boolean allowsOneDelivery(String queue) {
        QueueStats stats = handle(queue).node().queueStats(queue);
        return stats != null && stats.settings().maxDeliveries() == 1;
    }

    @Override
    public boolean isPaused(String queue) {
        QueueStats stats = handle(queue).node().queueStats(queue);
        return stats != null && stats.settings().paused();
    }

    @Override
    public boolean isHeldBack(String queue) {
        QueueStats stats = handle(queue).node().queueStats(queue);
        if (stats == null || stats.settings().paused()) {
            return false;
        }
        ReplicatedQueueStats.Settings settings = allSettings(handle(queue), stats);
        // A client sees the messages that wait for a tenant's limit as blocked.
        long waiting = settings.limitsTenantDeliveries() ? stats.depth() : stats.depth() - stats.blocked();
        return waiting > 0 && settings.limitsDeliveries();
    }

    @Override
    public void close() {
        client.close();
    }
}
