package io.raftqueue.internal.node;

import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.model.command.CancelRedrive;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.ConfigureOptions.Precondition;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.SettleAnyDelivery;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.model.spi.RawQueues;
import io.raftqueue.internal.model.spi.RefusedRequest;
import io.raftqueue.internal.node.fetch.Caller;
import io.raftqueue.internal.node.fetch.FetchMode;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Implements {@link RawQueues} on a node's backend. */
final class ReplicatedRawQueues implements RawQueues {
    private final ReplicatedNode node;

    /** Never stopped: waiting callers end with the node. */
    private final Lifecycle owner = new Lifecycle();

    ReplicatedRawQueues(ReplicatedNode node) {
        this.node = node;
    }

    private long deadline() {
        return node.deadline(node.limits.timeout());
    }

    private CompletableFuture<Result> submit(Supplier<Command> command) {
        try {
            return node.backend.submit(command.get(), deadline());
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public boolean supports(Feature feature) {
        return node.backend.supports(feature);
    }

    @Override
    public int maxMessageBytes() {
        return node.limits.maxMessageBytes();
    }

    @Override
    public CompletableFuture<Void> readBarrier() {
        return node.backend.readBarrier(deadline());
    }

    @Override
    public @Nullable ReplicatedQueueStats stats(String queue) {
        return node.backend.queueStats(queue);
    }

    @Override
    public List<ReplicatedQueueStats> allStats() {
        return node.backend.allQueueStats();
    }

    @Override
    public CompletableFuture<Boolean> create(String queue, Change change) {
        return configure(queue, change, Precondition.ABSENT).thenApply(result -> {
            if (isRefused(result, Result.Refusal.QUEUE_EXISTS)) {
                return false;
            }
            SettingsChange.check(node, queue, change.deadLetterQueue(), result);
            return true;
        });
    }

    @Override
    public CompletableFuture<Void> update(String queue, Change change) {
        return checked(queue, change, configure(queue, change, Precondition.EXISTS));
    }

    @Override
    public CompletableFuture<Void> updateAndExtend(String queue, Change change) {
        ReplicatedQueueStats stats = stats(queue);
        long before = stats == null ? 0 : stats.settings().get(Setting.TIME_TO_LIVE);
        var ttl =
                new TimeToLiveChange(node, queue, before, change.settings().getOrDefault(Setting.TIME_TO_LIVE, before));
        return ttl.canExtend()
                ? checked(queue, change, ttl.extendAround(() -> configure(queue, change, Precondition.EXISTS)))
                : update(queue, change);
    }

    private CompletableFuture<Void> checked(String queue, Change change, CompletableFuture<Result> update) {
        return update.thenAccept(
                        result -> SettingsChange.check(node, queue, change.deadLetterQueue(), existing(queue, result)))
                .thenComposeAsync(
                        applied -> node.warnings.onConfigured(
                                queue, QueueSetting.among(change.settings().keySet(), change.deadLetterQueue())),
                        node.threads);
    }

    private CompletableFuture<Result> configure(String queue, Change change, Precondition precondition) {
        return submit(() -> new Command.Configure(
                queue,
                change.settings(),
                new ConfigureOptions(
                        precondition,
                        change.deadLetterQueue(),
                        change.putLabels(),
                        change.removeLabels(),
                        node.clock.currentTimeMillis())));
    }

    private static boolean isRefused(Result result, Result.Refusal reason) {
        return result instanceof Result.Refused refused && refused.reason() == reason;
    }

    /** Returns the result, or throws if it says that the queue does not exist. */
    private static Result existing(String queue, Result result) {
        if (isRefused(result, Result.Refusal.NO_SUCH_QUEUE)
                || isRefused(result, Result.Refusal.QUEUE_REQUIRED)
                || (result instanceof Result.Deleted deleted && !deleted.existed())) {
            throw RefusedRequest.noSuchQueue(queue);
        }
        return result;
    }

    @Override
    public CompletableFuture<Result> startRedrive(StartRedrive start) {
        return submit(() -> start);
    }

    @Override
    public CompletableFuture<Result.Redrives> cancelRedrive(String queue, long id) {
        return submit(() -> new CancelRedrive(queue, id)).thenApply(Result.Redrives.class::cast);
    }

    @Override
    public CompletableFuture<Void> purge(String queue) {
        return submit(() -> new Command.Purge(queue)).thenAccept(result -> existing(queue, result));
    }

    @Override
    public CompletableFuture<Void> delete(String queue) {
        return submit(() -> new Command.DeleteQueue(queue)).thenAccept(result -> existing(queue, result));
    }

    @Override
    public CompletableFuture<List<Long>> send(String queue, List<OutgoingMessage> messages, @Nullable String retryId) {
        return submit(() -> {
                    var limits = new MessageLimits(queue, node.limits);
                    boolean keyed = false;
                    long bytes = 0;
                    for (int i = 0; i < messages.size(); i++) {
                        MessageBody message = messages.get(i).message();
                        keyed |= message.key() != null;
                        bytes += message.size();
                        limits.check(message, messages.size() == 1 ? 0 : i + 1);
                    }
                    limits.checkBatch(messages.size(), bytes);
                    return new SendingCommand.SendEach(
                            queue, messages, new SendingCommand.SendMode(true, true, keyed ? null : retryId));
                })
                .thenApply(result -> SendResults.ids(node, queue, existing(queue, result)));
    }

    @Override
    public CompletableFuture<List<Received>> receive(
            String queue, int max, Duration wait, @Nullable Duration lease, @Nullable String consumer) {
        FetchMode mode = lease == null ? FetchMode.LEASE : lease.isZero() ? FetchMode.INSTANT : FetchMode.lease(lease);
        var caller = new Caller<List<Received>>(
                owner,
                max,
                node.limits.timeout().toNanos(),
                Runnable::run,
                messages -> messages.stream().map(this::received).toList());
        ReplicatedQueueStats stats = stats(queue);
        boolean pipelined = stats != null && stats.settings().get(Setting.PIPELINED_RECEIVES) == 1;
        FetchMode.Runs runs = pipelined ? FetchMode.Runs.OF_GROUPS : FetchMode.Runs.NONE;
        node.consumers.enter(queue, mode.named(consumer).timestamped().withRuns(runs), caller, wait.toNanos());
        node.warnings.onReceiving(queue);
        return caller;
    }

    private Received received(FetchedMessage message) {
        FetchedMessage.Lease lease = Objects.requireNonNull(message.lease());
        return new Received(
                message.id(),
                message.readBody(),
                lease.deliveryCount(),
                lease.firstDeliveredAtMillis(),
                node.receipts.write(message.queueUid(), new Delivery(message.id(), lease.entry())));
    }

    @Override
    public CompletableFuture<List<Settled>> ack(String queue, List<String> receipts, Accept accept) {
        if (accept == Accept.UNEXPIRED) {
            return settle(receipts, (uid, deliveries) -> new DeliveryCommand.AckLeased(queue, uid, deliveries));
        }
        if (!acceptsAny(accept)) {
            return settle(receipts, (uid, deliveries) -> new DeliveryCommand.Ack(queue, uid, deliveries));
        }
        return settle(
                        receipts,
                        (uid, deliveries) -> new SettleAnyDelivery(queue, uid, deliveries, SettleAnyDelivery.ACK))
                .thenCompose(outcomes -> findKept(queue, receipts, outcomes));
    }

    private CompletableFuture<List<Settled>> findKept(String queue, List<String> receipts, List<Settled> outcomes) {
        List<CompletableFuture<Settled>> all = new ArrayList<>(outcomes.size());
        for (int i = 0; i < outcomes.size(); i++) {
            all.add(
                    outcomes.get(i) == Settled.STALE
                            ? keptOrStale(queue, node.receipts.read(receipts.get(i)))
                            : CompletableFuture.completedFuture(outcomes.get(i)));
        }
        return CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> all.stream().map(CompletableFuture::join).toList());
    }

    private CompletableFuture<Settled> keptOrStale(String queue, Receipts.ParsedReceipt receipt) {
        long id = receipt.delivery().id();
        return node.backend
                .messages(queue, EnumSet.allOf(StoredState.class), id, 1)
                .thenApply(found -> {
                    boolean kept = found.queueUid() == receipt.queueUid()
                            && found.messages().stream().anyMatch(message -> message.id() == id);
                    return kept ? Settled.KEPT : Settled.STALE;
                });
    }

    private boolean acceptsAny(Accept accept) {
        return accept == Accept.ANY && supports(Feature.LATE_SETTLEMENTS);
    }

    @Override
    public CompletableFuture<List<Settled>> release(String queue, List<String> receipts) {
        return settle(
                receipts,
                (uid, deliveries) ->
                        new DeliveryCommand.Nack(queue, uid, deliveries, DeliveryCommand.NackType.RELEASE, -1, null));
    }

    @Override
    public CompletableFuture<List<Settled>> setLease(
            String queue, List<String> receipts, Duration fromNow, Accept accept) {
        return settle(
                receipts,
                (uid, deliveries) -> acceptsAny(accept)
                        ? new SettleAnyDelivery(queue, uid, deliveries, fromNow.toMillis())
                        : new DeliveryCommand.Extend(queue, uid, deliveries, fromNow.toMillis(), true));
    }

    /** A member that has just started may not know the receipt secret yet, so it catches up first. */
    private CompletableFuture<List<Settled>> settle(
            List<String> receipts, BiFunction<Long, List<Delivery>, Command> command) {
        return node.backend.secret() != 0
                ? settleNow(receipts, command)
                : readBarrier().thenComposeAsync(upToDate -> settleNow(receipts, command), node.threads);
    }

    private CompletableFuture<List<Settled>> settleNow(
            List<String> receipts, BiFunction<Long, List<Delivery>, Command> command) {
        var outcomes = new Settled[receipts.size()];
        var deliveries = new Delivery[receipts.size()];
        Map<Long, List<Integer>> positionsByUid = new TreeMap<>();
        for (int i = 0; i < receipts.size(); i++) {
            Receipts.ParsedReceipt parsed = node.receipts.parse(receipts.get(i));
            outcomes[i] = parsed == null ? Settled.INVALID : Settled.DONE;
            if (parsed != null) {
                deliveries[i] = parsed.delivery();
                positionsByUid
                        .computeIfAbsent(parsed.queueUid(), uid -> new ArrayList<>())
                        .add(i);
            }
        }
        List<CompletableFuture<?>> commands = new ArrayList<>(1);
        positionsByUid.forEach((uid, positions) -> commands.add(submit(() -> command.apply(
                        uid, positions.stream().map(i -> deliveries[i]).toList()))
                .thenAccept(result -> Leases.stale(result, positions.size())
                        .forEach(stale -> outcomes[positions.get(stale)] = Settled.STALE))));
        return CompletableFuture.allOf(commands.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> Arrays.asList(outcomes));
    }
}
