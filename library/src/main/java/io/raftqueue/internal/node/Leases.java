package io.raftqueue.internal.node;

import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.Message;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.QueueSettings;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Sends;
import io.raftqueue.Settlement;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.StorageFullException;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.base.text.ErrorText;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.fetch.FetchMode;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import io.raftqueue.internal.node.worker.HeldMessage;
import io.raftqueue.internal.node.worker.LeasedDelivery;
import io.raftqueue.internal.node.worker.WorkSource;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leases and settles the messages of one queue, for callers and workers.
 *
 * @param <T> the payload type
 */
final class Leases<T> implements WorkSource<T> {
    private static final Logger LOG = LoggerFactory.getLogger(Leases.class);

    private static final int MIN_BACKLOG = 100;

    final ReplicatedQueue<T> queue;
    final ReplicatedNode node;

    Leases(ReplicatedQueue<T> queue, ReplicatedNode node) {
        this.queue = queue;
        this.node = node;
    }

    Clock clock() {
        return node.clock;
    }

    DefaultResultCodecs resultCodecs() {
        return queue.payloads.resultCodecs();
    }

    String receipt(long queueUid, DeliveryCommand.Delivery delivery) {
        return node.receipts.write(queueUid, delivery);
    }

    Message<T> decoded(FetchedMessage fetched) {
        EncodedMessage encoded = fetched.encoded();
        return queue.decoded(encoded, "it is leased, will be delivered again unless it is settled, and");
    }

    /** The response to each lease has the stats, so a client needs no request for them. */
    private ReplicatedQueueStats.Settings knownSettings() {
        ReplicatedQueueStats stats = node.backend.cachedQueueStats(queue.name());
        return stats == null ? ReplicatedQueueStats.Settings.INITIAL : stats.settings();
    }

    /** Whether an ack frees capacity that a sender or another consumer may be waiting for. */
    boolean isBounded() {
        ReplicatedQueueStats.Settings settings = knownSettings();
        return settings.get(Setting.MAX_MESSAGES) > 0
                || settings.get(Setting.MAX_BYTES) > 0
                || settings.get(Setting.MAX_LEASED) > 0;
    }

    @Override
    public String name() {
        return queue.name();
    }

    @Override
    public QueueSettings settings() {
        return node.settings(queue.name());
    }

    @Override
    public int maxDeliveries() {
        ReplicatedQueueStats stats = node.backend.cachedQueueStats(queue.name());
        return stats == null ? -1 : (int) stats.settings().get(Setting.MAX_DELIVERIES);
    }

    @Override
    public boolean limitsDeliveries() {
        return knownSettings().limitsDeliveries();
    }

    @Override
    public boolean hasReadyMessages() {
        return FetchMode.ready(FetchMode.LEASE, node.backend.queueStats(queue.name())) > 0;
    }

    @Override
    public void joinAcks(Runnable submissions) {
        node.backend.joinAcks(submissions);
    }

    @Override
    public boolean hasPendingCallsOnThisThread() {
        return node.backend.hasPendingCallsOnThisThread();
    }

    @Override
    public CompletableFuture<Deliveries<T>> lease(
            int max, long waitNanos, int runLength, boolean sequential, boolean followsAcks) {
        return queue.leaseFor(max, waitNanos, runLength, sequential, followsAcks);
    }

    @Override
    public boolean hasBacklogForRuns(boolean sequential) {
        ReplicatedQueueStats stats = queue.isPipelined() ? null : node.backend.cachedQueueStats(queue.name());
        return stats != null
                && !stats.settings().limitsDeliveries()
                && (sequential ? stats.depth() : stats.deliveries().blocked()) >= MIN_BACKLOG;
    }

    @Override
    public CompletableFuture<Deliveries<T>> leaseWithoutTimeout(int max, long waitNanos) {
        return queue.leaseWithoutTimeout(max, waitNanos);
    }

    @Override
    public void awaitReturns(long nanos) {
        node.consumers.awaitReturns(queue.name(), nanos);
    }

    @Override
    public Deliveries<T> asBatch(List<LeasedDelivery<T>> deliveries) {
        return new Batch(downcast(deliveries));
    }

    @Override
    public CompletableFuture<List<LeasedDelivery<T>>> settle(
            List<LeasedDelivery<T>> deliveries, Settlement settlement) {
        return settleLeased(downcast(deliveries), settlement)
                .thenCompose(this::ackLateSuccesses)
                .exceptionallyCompose(failure -> settlement.kind() == Settlement.Kind.ACK
                                && Causes.unwrap(failure) instanceof MessageTooLargeException refusal
                        ? ackInParts(deliveries, refusal)
                        : CompletableFuture.failedFuture(failure));
    }

    /**
     * A server or proxy may have a lower size limit than this client, and then refuses all acks of a command. Halving it finds
     * the result that is too large, whose message fails with the reason. It is returned as stale, because its nack also returns
     * the rest of its run.
     */
    private CompletableFuture<List<LeasedDelivery<T>>> ackInParts(
            List<LeasedDelivery<T>> deliveries, MessageTooLargeException refusal) {
        if (deliveries.size() == 1) {
            queue.warnings()
                    .refusedResults
                    .add(deliveries.get(0) + " failed: " + refusal.getMessage(), node.clock.nanoTime());
            Settlement nack = Settlement.nack(ErrorText.of(refusal));
            return settle(deliveries, nack).thenApply(stale -> {
                if (stale.isEmpty()) {
                    logIfDeadLettered(downcast(deliveries).get(0), nack);
                }
                return deliveries;
            });
        }
        int half = deliveries.size() / 2;
        return settle(deliveries.subList(0, half), Settlement.ack())
                .thenCompose(first -> settle(deliveries.subList(half, deliveries.size()), Settlement.ack())
                        .thenApply(second ->
                                Stream.concat(first.stream(), second.stream()).toList()));
    }

    /**
     * Ends the messages whose handlers succeeded after they were redelivered, and returns the deliveries that remain stale.
     * Otherwise a handler that always outlasts {@code maxRun} would run until its message is a dead letter.
     */
    private CompletableFuture<List<LeasedDelivery<T>>> ackLateSuccesses(List<LeasedDelivery<T>> stale) {
        List<LeasedMessage<T>> late = stale.isEmpty()
                ? List.of()
                : downcast(stale).stream()
                        .filter(LeasedMessage::hasSucceededLate)
                        .toList();
        if (late.isEmpty() || !node.backend.supports(Feature.LATE_SETTLEMENTS)) {
            return CompletableFuture.completedFuture(stale);
        }
        CompletableFuture<Result> acked = node.results.submit(
                queue,
                late,
                some -> new DeliveryCommand.SettleAnyDelivery(
                        queue.name(), late.get(0).queueUid(), some, DeliveryCommand.SettleAnyDelivery.ACK));
        return acked.thenApply(result -> {
            List<LeasedDelivery<T>> remaining = new ArrayList<>(stale);
            remaining.removeAll(late);
            stale(result, late.size()).forEach(position -> remaining.add(late.get(position)));
            return remaining;
        });
    }

    private List<LeasedMessage<T>> downcast(List<LeasedDelivery<T>> deliveries) {
        return deliveries.stream().map(item -> (LeasedMessage<T>) item).toList();
    }

    /** Wraps the messages that one caller leased. */
    Deliveries<T> deliveries(List<FetchedMessage> fetched) {
        List<LeasedMessage<T>> leased = new ArrayList<>(fetched.size());
        fetched.forEach(item -> leased.add(new LeasedMessage<>(this, item)));
        return new Batch(leased);
    }

    /** Settles deliveries of the queue with this uid, and returns the positions of the stale ones. */
    CompletableFuture<List<Integer>> settle(
            long queueUid, List<DeliveryCommand.Delivery> deliveries, Settlement settlement) {
        return submit(queueUid, deliveries, settlement).thenApply(result -> stale(result, deliveries.size()));
    }

    /**
     * Atomically settles deliveries that have the same queue uid. Completes on the backend's threads with the stale
     * deliveries, which were skipped.
     */
    CompletableFuture<List<LeasedDelivery<T>>> settleLeased(List<LeasedMessage<T>> batch, Settlement settlement) {
        long submittedAt = node.clock.leaseNanoTime();
        long queueUid = batch.get(0).fetched.queueUid();
        if (LeasedMessage.isReturn(settlement)) {
            batch.forEach(LeasedMessage::onReturning);
        }
        // Both may throw.
        CompletableFuture<Result> result = settlement.kind() == Settlement.Kind.ACK
                ? node.results.submit(queue, batch, some -> new DeliveryCommand.Ack(queue.name(), queueUid, some))
                : submit(queueUid, batch.stream().map(LeasedMessage::deliveryId).toList(), settlement);
        CompletableFuture<List<LeasedDelivery<T>>> done = Calls.completeOn(
                result,
                response -> {
                    markCancelled(batch, response);
                    Set<Integer> stale = new HashSet<>(stale(response, batch.size()));
                    for (int i = 0; i < batch.size(); i++) {
                        batch.get(i).onSettled(settlement, stale.contains(i), submittedAt);
                    }
                    return stale.stream()
                            .sorted()
                            .<LeasedDelivery<T>>map(batch::get)
                            .toList();
                },
                Runnable::run);
        var settleAttempt = new LeasedDelivery.Attempt<>(settlement, done);
        batch.forEach(item -> item.onSettling(settleAttempt));
        return done;
    }

    CompletableFuture<Result> submit(long queueUid, List<DeliveryCommand.Delivery> deliveries, Settlement settlement) {
        if (LeasedMessage.isReturn(settlement)) {
            node.progressWriters.flush(queue.name(), deliveries);
        }
        UnaryOperator<Command> position = queue.nextPosition();
        CompletableFuture<Result> response = queue.propose(command(queueUid, deliveries, settlement), position);
        if (settlement.error() == null) {
            return response;
        }
        // If there is no disk space for the error text, record the failure without it.
        return response.exceptionallyCompose(failure -> Causes.unwrap(failure) instanceof StorageFullException
                ? queue.propose(
                        command(queueUid, deliveries, new Settlement(settlement.kind(), settlement.time(), null)),
                        position)
                : CompletableFuture.failedFuture(failure));
    }

    /** Returns the positions of the stale deliveries in a batch of the given size. */
    static List<Integer> stale(Result result, int deliveries) {
        return result instanceof Result.Settled settled
                ? settled.stale()
                : IntStream.range(0, deliveries).boxed().toList(); // the queue no longer exists
    }

    private void markCancelled(List<LeasedMessage<T>> batch, Result result) {
        if (result instanceof Result.Settled settled) {
            settled.cancelled().forEach(position -> batch.get(position).onCancelled());
        }
    }

    private Command command(long queueUid, List<DeliveryCommand.Delivery> deliveries, Settlement settlement) {
        long millis = settlement.time() == null ? -1 : settlement.time().toMillis();
        return switch (settlement.kind()) {
            case ACK -> new DeliveryCommand.Ack(queue.name(), queueUid, deliveries);
            case EXTEND ->
                new DeliveryCommand.Extend(
                        queue.name(),
                        queueUid,
                        deliveries,
                        millis < 0 && !node.stateMachineValidates()
                                ? node.settings(queue.name()).lease().toMillis()
                                : millis);
            case NACK -> nack(queueUid, deliveries, NackType.RETRY, millis, settlement.error());
            case RELEASE -> nack(queueUid, deliveries, NackType.RELEASE, millis, null);
            case REJECT -> nack(queueUid, deliveries, NackType.REJECT, -1, settlement.error());
        };
    }

    private Command nack(
            long queueUid,
            List<DeliveryCommand.Delivery> deliveries,
            NackType type,
            long delayMillis,
            @Nullable String error) {
        MessageBody text = error == null
                ? null
                : new MessageBody(
                        error.getBytes(StandardCharsets.UTF_8),
                        "text/plain",
                        Map.of(),
                        node.clock.currentTimeMillis(),
                        null);
        return new DeliveryCommand.Nack(queue.name(), queueUid, deliveries, type, delayMillis, text);
    }

    /** Logs the reason if this settlement dead-lettered the message. */
    void logIfDeadLettered(LeasedMessage<T> message, Settlement settlement) {
        if (message.isCancelled()) {
            return;
        }
        boolean rejected = settlement.kind() == Settlement.Kind.REJECT;
        int count = message.deliveryCount();
        if (rejected || (settlement.kind() == Settlement.Kind.NACK && message.isLastAttempt(maxDeliveries()))) {
            queue.warnings()
                    .deadLetters
                    .add(
                            "message " + message.id() + " of queue " + queue.name() + " was dead-lettered: "
                                    + (rejected ? "it was rejected" : "it reached the delivery limit of " + count)
                                    + (settlement.error() == null ? "" : ": " + settlement.error()),
                            node.clock.nanoTime());
        }
    }

    @Override
    public CompletableFuture<Void> extend(List<LeasedDelivery<T>> deliveries, long leaseNanos) {
        List<CompletableFuture<?>> commands = new ArrayList<>();
        downcast(deliveries).stream()
                .collect(Collectors.groupingBy(item -> item.fetched.queueUid()))
                .forEach((queueUid, group) -> {
                    for (int from = 0; from < group.size(); from += DeliveryCommand.MAX_DELIVERIES) {
                        int to = Math.min(group.size(), from + DeliveryCommand.MAX_DELIVERIES);
                        commands.add(extend(queueUid, group.subList(from, to), leaseNanos));
                    }
                });
        return CompletableFuture.allOf(commands.toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<?> extend(long queueUid, List<LeasedMessage<T>> leased, long leaseNanos) {
        long submittedAt = node.clock.leaseNanoTime();
        Settlement settlement = Settlement.extend(Duration.ofNanos(leaseNanos));
        return submit(queueUid, leased.stream().map(LeasedMessage::deliveryId).toList(), settlement)
                .whenComplete((result, failure) -> {
                    if (failure != null) {
                        LOG.debug("leases of queue {} were not extended", queue.name(), failure);
                        return;
                    }
                    markCancelled(leased, result);
                    Set<Integer> stale = new HashSet<>(stale(result, leased.size()));
                    for (int i = 0; i < leased.size(); i++) {
                        LeasedMessage<T> item = leased.get(i);
                        if (!stale.contains(i)) {
                            item.onExtended(submittedAt + leaseNanos);
                        } else if (!item.hasEnded()) {
                            item.onStale();
                            if (!item.isSettled()) { // otherwise its handler has just settled it
                                queue.warnings()
                                        .expiredLeases
                                        .add(
                                                "the lease of " + item
                                                        + " expired while it was being handled: it may be handled twice",
                                                node.clock.nanoTime());
                            }
                        }
                    }
                });
    }

    /**
     * Runs an action that parses receipts. A member that has just started may not know the receipt secret yet, so it
     * catches up first rather than reject valid receipts.
     */
    <V> CompletableFuture<V> withReceiptSecret(Supplier<CompletableFuture<V>> action) {
        return node.backend.secret() != 0
                ? action.get()
                : node.backend
                        .readBarrier(queue.name(), queue.deadline())
                        .thenComposeAsync(upToDate -> checkRole(), node.threads)
                        .thenComposeAsync(allowed -> action.get(), node.threads);
    }

    Receipts.ParsedReceipt readReceipt(String receipt) {
        try {
            return node.receipts.read(receipt);
        } catch (IllegalArgumentException foreign) {
            // A client that only settles receipts would never learn the secret of a new cluster. Reading the stats
            // makes it
            // ask a server in the background.
            var unused = node.backend.queueStats(queue.name());
            throw foreign;
        }
    }

    /**
     * Servers withhold the secret from a client that may not receive, to which every receipt would look forged. An ack that
     * matches no delivery gets their refusal instead.
     */
    private CompletableFuture<?> checkRole() {
        var none = new DeliveryCommand.Delivery(1, Long.MAX_VALUE);
        return node.backend.mayLackSecret()
                ? submit(1, List.of(none), Settlement.ack())
                : CompletableFuture.completedFuture(null);
    }

    /** Settles deliveries by receipt, and returns the stale receipts. */
    CompletableFuture<List<String>> settle(Collection<String> receipts, Settlement settlement) {
        if (LeasedMessage.isReturn(settlement)) {
            node.workers.onReturning(queue.name(), receipts);
        }
        // A public Settlement's time has no meaning for a release.
        Settlement applied = settlement.kind() == Settlement.Kind.RELEASE ? Settlement.release() : settlement;
        return withReceiptSecret(() -> settleReceipts(receipts, applied));
    }

    private CompletableFuture<List<String>> settleReceipts(Collection<String> receipts, Settlement settlement) {
        Map<Long, List<String>> byQueueUid = new LinkedHashMap<>();
        Map<String, DeliveryCommand.Delivery> parsed = new LinkedHashMap<>();
        for (String receipt : receipts) {
            Receipts.ParsedReceipt item = readReceipt(receipt);
            byQueueUid
                    .computeIfAbsent(item.queueUid(), uid -> new ArrayList<>())
                    .add(receipt);
            parsed.put(receipt, item.delivery());
        }
        CompletableFuture<List<String>> all = CompletableFuture.completedFuture(List.of());
        for (Map.Entry<Long, List<String>> entry : byQueueUid.entrySet()) {
            List<String> group = entry.getValue();
            CompletableFuture<List<Integer>> stale =
                    settle(entry.getKey(), group.stream().map(parsed::get).toList(), settlement);
            all = all.thenCombine(stale, (before, positions) -> {
                List<String> joined = new ArrayList<>(before);
                positions.forEach(position -> joined.add(group.get(position)));
                return List.copyOf(joined);
            });
        }
        return Calls.completeOn(all, node.threads);
    }

    CompletableFuture<List<Long>> ack(String receipt, @Nullable MessageBody result, Consumer<Sends> sends) {
        return withReceiptSecret(() -> {
            Receipts.ParsedReceipt parsed = readReceipt(receipt);
            return Calls.completeOn(ack(parsed.queueUid(), parsed.delivery(), result, sends), node.threads);
        });
    }

    /** Atomically acknowledges a delivery, stores its result if it has one, and sends messages. */
    CompletableFuture<List<Long>> ack(
            long queueUid, DeliveryCommand.Delivery delivery, @Nullable MessageBody ackResult, Consumer<Sends> sends) {
        List<SendingCommand.TargetedSend> all = CollectedSends.collect(node, true, sends);
        if (all.isEmpty()) {
            var ack = new DeliveryCommand.Ack(queue.name(), queueUid, List.of(delivery));
            return queue.propose(node.results.attach(ack, ackResult)).thenApply(result -> {
                if (!stale(result, 1).isEmpty()) {
                    throw stale(delivery.id());
                }
                return List.of();
            });
        }
        String excess = CollectedSends.excess(all);
        if (excess != null) {
            return CompletableFuture.failedFuture(new MessageTooLargeException(
                    "message " + delivery.id() + " of queue " + queue.name() + " was not acknowledged, and " + excess));
        }
        return queue.propose(node.results.attach(
                        new SendingCommand.AckAndSend(queue.name(), queueUid, delivery, all), ackResult))
                .thenApply(result -> {
                    if (result instanceof Result.SentEach sent) {
                        return sent.ids();
                    } else if (result instanceof Result.Refused refused) {
                        throw node.refusals.ofAck(queue.name(), delivery.id(), all, refused);
                    }
                    throw stale(delivery.id());
                });
    }

    @Override
    public StaleDeliveryException stale(long id) {
        return new StaleDeliveryException(
                ErrorCause.of(ErrorCode.STALE_DELIVERY, queue.name()),
                "nothing was done for message " + id + " of queue " + queue.name()
                        + ": its lease ended, and it has since been released, redelivered, dead-lettered or removed, so "
                        + "it may be processed twice. Extend the lease during processing, or configure a longer one");
    }

    private final class Batch implements Deliveries<T> {
        private final List<LeasedMessage<T>> leased;

        Batch(List<LeasedMessage<T>> leased) {
            this.leased = leased;
        }

        @Override
        public List<Delivery<T>> all() {
            return List.copyOf(leased);
        }

        @Override
        public Iterator<Delivery<T>> iterator() {
            return all().iterator();
        }

        @Override
        public List<Delivery<T>> ackAll() {
            List<LeasedMessage<T>> unsettled = leased.stream()
                    .filter(item -> !item.isSettledWithoutDoubt())
                    .toList();
            // The cluster would accept their ack if the nack is deferred, or if they came in a later response.
            Set<Delivery<T>> skipped = behindReturned();
            var unused =
                    settleInDoubt(unsettled.stream().filter(skipped::contains).toList(), Settlement.release());
            skipped.addAll(settleInDoubt(
                    unsettled.stream().filter(item -> !skipped.contains(item)).toList(), Settlement.ack()));
            unsettled.forEach(item -> item.setInDoubt(false)); // only now, so that a retry reports them all
            return List.copyOf(unsettled.stream().filter(skipped::contains).toList());
        }

        /** Messages without a group form a separate run for each tenant. */
        private Set<Delivery<T>> behindReturned() {
            Set<Delivery<T>> behind = new HashSet<>();
            leased.stream()
                    .filter(item -> item.runEnd() != 0)
                    .collect(Collectors.groupingBy(item -> Optional.ofNullable(item.hasGroup() ? null : item.tenant())))
                    .values()
                    .forEach(ofTenant -> behind.addAll(HeldMessage.behindReturned(ofTenant)));
            return behind;
        }

        private void settle(List<LeasedMessage<T>> unsettled, Settlement settlement) {
            var unused = settleInDoubt(unsettled, settlement);
            unsettled.forEach(item -> item.setInDoubt(false));
        }

        /** Returns the stale deliveries. All remain in doubt until the caller says otherwise. */
        private List<LeasedDelivery<T>> settleInDoubt(List<LeasedMessage<T>> unsettled, Settlement settlement) {
            if (unsettled.isEmpty()) {
                return List.of();
            }
            CompletableFuture<List<LeasedDelivery<T>>> done = settleLeased(unsettled, settlement);
            unsettled.forEach(item -> item.setInDoubt(true));
            return Calls.await(done);
        }

        @Override
        public void close() {
            // Unread messages are released. If none was read, all are nacked, or the caller could lease them in a tight
            // loop.
            boolean anyAccessed = leased.stream().anyMatch(LeasedMessage::wasPayloadAccessed);
            List<LeasedMessage<T>> unsettled =
                    leased.stream().filter(item -> !item.isSettled()).toList();
            Settlement nack = Settlement.nack(null);
            try {
                settle(
                        unsettled.stream()
                                .filter(item -> item.wasPayloadAccessed() || !anyAccessed)
                                .toList(),
                        unsettled.isEmpty() ? nack : unsettled.get(0).effective(nack));
                settle(
                        unsettled.stream()
                                .filter(item -> !item.wasPayloadAccessed() && anyAccessed)
                                .toList(),
                        Settlement.release());
            } catch (RaftQueueException e) {
                LOG.warn(
                        "messages of queue {} were not settled: they will be redelivered when their leases expire",
                        queue.name(),
                        e);
            }
        }
    }
}
