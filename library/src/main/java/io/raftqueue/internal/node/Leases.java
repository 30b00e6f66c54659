package io.raftqueue.internal.node;

import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.KeyReusedException;
import io.raftqueue.Message;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueSettings;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Sends;
import io.raftqueue.Settlement;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.StorageFullException;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.net.LimitedWarnings;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import io.raftqueue.internal.node.worker.LeasedDelivery;
import io.raftqueue.internal.node.worker.WorkSource;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.DeliveryCommand;
import io.raftqueue.internal.queue.DeliveryCommand.Ending;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.SendingCommand;
import io.raftqueue.internal.text.Causes;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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

    private final ReplicatedQueue<T> queue;
    final ReplicatedNode node;
    private final LimitedWarnings deadLetters = new LimitedWarnings(100, LOG::warn);

    Leases(ReplicatedQueue<T> queue, ReplicatedNode node) {
        this.queue = queue;
        this.node = node;
    }

    String receipt(long queueUid, DeliveryCommand.Delivery delivery) {
        return node.receipts.write(queueUid, delivery);
    }

    Message<T> decoded(FetchedMessage taken) {
        EncodedMessage encoded = taken.encoded();
        return queue.decoded(encoded, "it is leased, will be delivered again unless it is settled, and");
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
    public CompletableFuture<Deliveries<T>> lease(int max, long waitNanos, Executor answers) {
        return queue.leaseFor(max, waitNanos, answers);
    }

    @Override
    public Deliveries<T> together(List<LeasedDelivery<T>> deliveries) {
        return new Batch(own(deliveries));
    }

    @Override
    public CompletableFuture<List<LeasedDelivery<T>>> settle(List<LeasedDelivery<T>> deliveries, Settlement how) {
        return settleOwn(own(deliveries), how);
    }

    private List<LeasedMessage<T>> own(List<LeasedDelivery<T>> deliveries) {
        return deliveries.stream().map(each -> (LeasedMessage<T>) each).toList();
    }

    /** Wraps the messages that one caller leased. */
    Deliveries<T> deliveries(List<FetchedMessage> taken) {
        return new Batch(
                taken.stream().map(each -> new LeasedMessage<>(this, each)).toList());
    }

    /** Settles deliveries of the queue with this uid, and returns the positions of the stale ones. */
    CompletableFuture<List<Integer>> settle(long queueUid, List<DeliveryCommand.Delivery> deliveries, Settlement how) {
        return submit(queueUid, deliveries, how).thenApply(result -> stale(result, deliveries.size()));
    }

    /**
     * Atomically settles deliveries that have the same queue uid. Completes on the backend's threads with the stale
     * deliveries, which were skipped.
     */
    CompletableFuture<List<LeasedDelivery<T>>> settleOwn(List<LeasedMessage<T>> together, Settlement how) {
        long begun = System.nanoTime();
        CompletableFuture<Result> result = submit(
                together.get(0).taken.queueUid(),
                together.stream().map(LeasedMessage::named).toList(),
                how); // may throw
        CompletableFuture<List<LeasedDelivery<T>>> done = Calls.offEngine(
                result,
                answer -> {
                    Set<Integer> stale = new HashSet<>(stale(answer, together.size()));
                    for (int i = 0; i < together.size(); i++) {
                        together.get(i).wasSettled(how, stale.contains(i), begun);
                    }
                    return stale.stream()
                            .sorted()
                            .<LeasedDelivery<T>>map(together::get)
                            .toList();
                },
                Runnable::run);
        var ending = new LeasedDelivery.Attempt<>(how, done);
        together.forEach(each -> each.settling(ending));
        return done;
    }

    private CompletableFuture<Result> submit(long queueUid, List<DeliveryCommand.Delivery> deliveries, Settlement how) {
        UnaryOperator<Command> place = queue.nextPlace();
        CompletableFuture<Result> answer = queue.submit(command(queueUid, deliveries, how), place);
        if (how.error() == null) {
            return answer;
        }
        // If there is no disk space for the error text, record the failure without it.
        return answer.exceptionallyCompose(failure -> Causes.unwrapped(failure) instanceof StorageFullException
                ? queue.submit(command(queueUid, deliveries, new Settlement(how.kind(), how.time(), null)), place)
                : CompletableFuture.failedFuture(failure));
    }

    /** Returns the positions of the stale deliveries in a batch of the given size. */
    static List<Integer> stale(Result result, int deliveries) {
        return result instanceof Result.Settled settled
                ? settled.stale()
                : IntStream.range(0, deliveries).boxed().toList(); // the queue no longer exists
    }

    private Command command(long queueUid, List<DeliveryCommand.Delivery> deliveries, Settlement how) {
        long millis = how.time() == null ? -1 : how.time().toMillis();
        return switch (how.kind()) {
            case ACK -> new DeliveryCommand.Ack(queue.name(), queueUid, deliveries);
            case EXTEND ->
                new DeliveryCommand.Extend(
                        queue.name(),
                        queueUid,
                        deliveries,
                        millis < 0 && !node.stateDecides()
                                ? node.settings(queue.name()).lease().toMillis()
                                : millis);
            case NACK -> nack(queueUid, deliveries, Ending.RETRY, millis, how.error());
            case RELEASE -> nack(queueUid, deliveries, Ending.RELEASE, -1, null);
            case REJECT -> nack(queueUid, deliveries, Ending.REJECT, -1, how.error());
        };
    }

    private Command nack(
            long queueUid,
            List<DeliveryCommand.Delivery> deliveries,
            Ending ending,
            long delayMillis,
            @Nullable String error) {
        MessageBody text = error == null
                ? null
                : new MessageBody(
                        error.getBytes(StandardCharsets.UTF_8),
                        "text/plain",
                        Map.of(),
                        System.currentTimeMillis(),
                        null);
        return new DeliveryCommand.Nack(queue.name(), queueUid, deliveries, ending, delayMillis, text);
    }

    /** Logs the reason if this settlement dead-lettered the message. */
    void tellIfDead(LeasedMessage<T> message, Settlement how) {
        boolean rejected = how.kind() == Settlement.Kind.REJECT;
        int count = message.deliveryCount();
        if (rejected || (how.kind() == Settlement.Kind.NACK && message.isLast(settings()))) {
            deadLetters.add(
                    "message " + message.id() + " of queue " + queue.name() + " was dead-lettered: "
                            + (rejected ? "it was rejected" : "it reached the delivery limit of " + count + "")
                            + (how.error() == null ? "" : ": " + how.error()),
                    System.nanoTime());
        }
    }

    @Override
    public void extend(List<LeasedDelivery<T>> deliveries, long leaseNanos) {
        own(deliveries).stream()
                .collect(Collectors.groupingBy(each -> each.taken.queueUid()))
                .forEach((queueUid, those) -> {
                    for (int from = 0; from < those.size(); from += DeliveryCommand.MOST) {
                        int to = Math.min(those.size(), from + DeliveryCommand.MOST);
                        extend(queueUid, those.subList(from, to), leaseNanos);
                    }
                });
    }

    private void extend(long queueUid, List<LeasedMessage<T>> leased, long leaseNanos) {
        long begun = System.nanoTime();
        Settlement how = Settlement.extend(Duration.ofNanos(leaseNanos));
        Calls.whenDone(
                settle(queueUid, leased.stream().map(LeasedMessage::named).toList(), how), (stale, failure) -> {
                    if (failure != null || stale == null) {
                        LOG.debug("leases of queue {} were not extended", queue.name(), failure);
                        return;
                    }
                    for (int i = 0; i < leased.size(); i++) {
                        LeasedMessage<T> each = leased.get(i);
                        if (!stale.contains(i)) {
                            each.ends = Math.max(each.ends, begun + leaseNanos);
                        } else if (!each.ended) {
                            each.ended = true;
                            if (!each.settled) { // otherwise its handler has just settled it
                                LOG.warn(
                                        "the lease of {} expired while it was being handled: it may be "
                                                + "handled twice",
                                        each);
                            }
                        }
                    }
                });
    }

    /**
     * Runs an action that parses receipts. A member that has just started may not know the receipt secret yet, so it
     * catches up first rather than reject valid receipts.
     */
    private <V> CompletableFuture<V> reading(Supplier<CompletableFuture<V>> then) {
        return node.backend.secret() != 0
                ? then.get()
                : node.backend
                        .readBarrier(queue.name(), queue.deadline())
                        .thenComposeAsync(upToDate -> then.get(), node.threads);
    }

    /** Settles deliveries by receipt, and returns the stale receipts. */
    CompletableFuture<List<String>> settle(Collection<String> receipts, Settlement how) {
        return reading(() -> settleRead(receipts, how));
    }

    private CompletableFuture<List<String>> settleRead(Collection<String> receipts, Settlement how) {
        Map<Long, List<String>> byLife = new LinkedHashMap<>();
        Map<String, DeliveryCommand.Delivery> named = new LinkedHashMap<>();
        for (String receipt : receipts) {
            Receipts.Named each = node.receipts.read(receipt);
            byLife.computeIfAbsent(each.queueUid(), uid -> new ArrayList<>()).add(receipt);
            named.put(receipt, each.delivery());
        }
        CompletableFuture<List<String>> all = CompletableFuture.completedFuture(List.of());
        for (Map.Entry<Long, List<String>> life : byLife.entrySet()) {
            List<String> those = life.getValue();
            CompletableFuture<List<Integer>> stale =
                    settle(life.getKey(), those.stream().map(named::get).toList(), how);
            all = all.thenCombine(stale, (before, places) -> {
                List<String> joined = new ArrayList<>(before);
                places.forEach(place -> joined.add(those.get(place)));
                return List.copyOf(joined);
            });
        }
        return Calls.offEngine(all, node.threads);
    }

    CompletableFuture<List<Long>> ack(String receipt, Consumer<Sends> sends) {
        return reading(() -> {
            Receipts.Named named = node.receipts.read(receipt);
            return Calls.offEngine(ack(named.queueUid(), named.delivery(), sends), node.threads);
        });
    }

    /** Atomically acknowledges a delivery and sends messages. */
    CompletableFuture<List<Long>> ack(long queueUid, DeliveryCommand.Delivery delivery, Consumer<Sends> sends) {
        var gathered = new SendsWithAck(node);
        sends.accept(gathered);
        List<SendingCommand.To> all = gathered.all();
        if (all.isEmpty()) {
            return settle(queueUid, List.of(delivery), Settlement.ack()).thenApply(stale -> {
                if (!stale.isEmpty()) {
                    throw stale(delivery.id());
                }
                return List.of();
            });
        }
        long bytes =
                all.stream().mapToLong(each -> each.message().payload().length).sum();
        if (bytes > SendsWithAck.MOST_BYTES) {
            return CompletableFuture.failedFuture(new MessageTooLargeException("message " + delivery.id() + " of queue "
                    + queue.name() + " was not acknowledged, and nothing was sent: the sends have " + bytes
                    + " bytes in all, more than the limit of " + SendsWithAck.MOST_BYTES));
        }
        return queue.submit(new SendingCommand.AckAndSend(queue.name(), queueUid, delivery, all))
                .thenApply(result -> {
                    if (result instanceof Result.SentEach sent) {
                        return sent.ids();
                    } else if (result instanceof Result.Refused refused) {
                        if (refused.why() == Result.Refusal.EXPIRES_FIRST) {
                            throw node.refusal(queue.name(), refused);
                        }
                        throw refused.why() == Result.Refusal.KEY_REUSED
                                ? new KeyReusedException("message " + delivery.id() + " of queue " + queue.name()
                                        + " was already acknowledged with different sends: only those were " + "sent")
                                : new QueueFullException("message " + delivery.id() + " of queue " + queue.name()
                                        + " was not acknowledged, and nothing was sent: one of the target "
                                        + "queues is full, or there are too many queues");
                    }
                    throw stale(delivery.id());
                });
    }

    @Override
    public StaleDeliveryException stale(long id) {
        return new StaleDeliveryException("nothing was done for message " + id + " of queue " + queue.name()
                + ": its lease ended, and it has since been redelivered, dead-lettered or removed, so it "
                + "may be processed twice. Extend the lease during processing, or configure a longer one");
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
            return settle(
                    leased.stream().filter(each -> !each.settled || each.tried).toList(), Settlement.ack());
        }

        private List<Delivery<T>> settle(List<LeasedMessage<T>> open, Settlement how) {
            if (open.isEmpty()) {
                return List.of();
            }
            CompletableFuture<List<LeasedDelivery<T>>> done = settleOwn(open, how);
            open.forEach(each -> each.tried = true);
            List<LeasedDelivery<T>> stale = Calls.await(done);
            open.forEach(each -> each.tried = false);
            return List.copyOf(stale);
        }

        @Override
        public void close() {
            boolean anyBegun = leased.stream()
                    .anyMatch(each ->
                            each.begun); // releasing them all would let the caller lease them again in a tight loop
            List<LeasedMessage<T>> open =
                    leased.stream().filter(each -> !each.settled).toList();
            try {
                settle(open.stream().filter(each -> each.begun || !anyBegun).toList(), Settlement.nack(null));
                settle(open.stream().filter(each -> !each.begun && anyBegun).toList(), Settlement.release());
            } catch (RaftQueueException e) {
                LOG.warn(
                        "messages of queue {} were not settled: they will be redelivered when their " + "leases expire",
                        queue.name(),
                        e);
            }
        }
    }
}
