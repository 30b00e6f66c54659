package io.raftqueue.internal.node;

import io.raftqueue.BatchHandler;
import io.raftqueue.ConsumerStatus;
import io.raftqueue.DeadLetters;
import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.Handler;
import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueSettings;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.SendOptions;
import io.raftqueue.Sends;
import io.raftqueue.Settlement;
import io.raftqueue.TakenMessages;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.net.LimitedWarnings;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.fetch.Caller;
import io.raftqueue.internal.node.fetch.FetchMode;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import io.raftqueue.internal.node.worker.Work;
import io.raftqueue.internal.queue.ClientCommand;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.queue.DeliveryCommand;
import io.raftqueue.internal.queue.EncodedMessages;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.SendingCommand;
import io.raftqueue.internal.settings.QueueSetting;
import io.raftqueue.internal.spi.RefusedRequest;
import io.raftqueue.internal.text.TimeText;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link RaftQueue} on the node's backend. Translates calls into commands and results into return values.
 * Payloads are encoded and decoded on the caller's thread, or on the node's executor for futures. Callers that wait for
 * messages are managed by {@link io.raftqueue.internal.node.fetch.LocalConsumers}.
 *
 * @param <T> the payload type
 */
final class ReplicatedQueue<T> implements RaftQueue<T> {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicatedQueue.class);
    private static final long FOREVER = Long.MAX_VALUE;

    final ReplicatedNode node;
    private final String name;
    private final Payloads<T> payloads;
    private final long timeoutNanos;
    private final HandleState handle;
    /** Completes the futures of sends. */
    private final Executor completionExecutor;

    final Leases<T> leases;
    final LimitedWarnings undecodable = new LimitedWarnings(1, LOG::warn);

    /** Tags this handle's commands with the client's session and request number, if it supplied them. */
    private final Supplier<UnaryOperator<Command>> numbering;

    /** How this handle's workers lease. */
    private final FetchMode workerMode;

    /** Supplies the name that is recorded with this handle's leases, or null for none. */
    private final Supplier<@Nullable String> consumer;

    ReplicatedQueue(ReplicatedNode node, String name, Payloads<T> payloads, Duration timeout, HandleState handle) {
        this(
                node,
                name,
                payloads,
                timeout,
                handle,
                node.threads,
                FetchMode.LEASE,
                () -> ProcessName.VALUE,
                UnaryOperator::identity);
    }

    private ReplicatedQueue(
            ReplicatedNode node,
            String name,
            Payloads<T> payloads,
            Duration timeout,
            HandleState handle,
            Executor completionExecutor,
            FetchMode workerMode,
            Supplier<@Nullable String> consumer,
            Supplier<UnaryOperator<Command>> numbering) {
        this.consumer = consumer;
        this.workerMode = workerMode;
        this.numbering = numbering;
        this.node = node;
        this.name = name;
        this.payloads = payloads;
        this.timeoutNanos = timeout.toNanos();
        this.handle = handle;
        this.completionExecutor = completionExecutor;
        this.leases = new Leases<>(this, node);
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public RaftNode node() {
        return node;
    }

    @Override
    public long send(T payload) {
        return send(payload, SendOptions.none());
    }

    @Override
    public long send(T payload, SendOptions options) {
        return ids(Calls.await(submitSend(payload, options))).get(0);
    }

    @Override
    public List<Long> sendAll(Collection<? extends T> payloads) {
        return ids(Calls.await(submitSendAll(payloads, payload -> SendOptions.none())));
    }

    @Override
    public CompletableFuture<Long> sendAsync(T payload) {
        return sendAsync(payload, SendOptions.none());
    }

    @Override
    public CompletableFuture<Long> sendAsync(T payload, SendOptions options) {
        return async(() -> submitSend(payload, options), result -> ids(result).get(0));
    }

    @Override
    public CompletableFuture<List<Long>> sendAllAsync(Collection<? extends T> payloads) {
        return async(() -> submitSendAll(payloads, payload -> SendOptions.none()), this::ids);
    }

    /** Reports a rejection before submission through the future as well. */
    private <R> CompletableFuture<R> async(Supplier<CompletableFuture<Result>> call, Function<Result, R> response) {
        return async(() -> {
            CompletableFuture<Result> result = call.get();
            // A failure callback may log, and therefore block.
            Executor where =
                    task -> (result.isCompletedExceptionally() ? node.threads : completionExecutor).execute(task);
            return Calls.completeOn(result, response, where);
        });
    }

    private static <R> CompletableFuture<R> async(Supplier<CompletableFuture<R>> call) {
        try {
            return call.get();
        } catch (RaftQueueException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private CompletableFuture<Result> submitSend(T payload, SendOptions options) {
        handle.checkOpen();
        MessageBody body = payloads.encode(payload, options);
        boolean plain = options.key() == null
                && options.group() == null
                && options.delay() == null
                && options.timeToLive() == null;
        return submit(
                plain
                        ? new Command.Send(name, body)
                        : new SendingCommand.SendEach(name, List.of(sending(body, options))));
    }

    private SendingCommand.OutgoingMessage sending(MessageBody body, SendOptions options) {
        return sending(body, options, 0);
    }

    private SendingCommand.OutgoingMessage sending(MessageBody body, SendOptions options, int number) {
        long delay = options.delay() == null ? -1 : QueueSetting.millis(options.delay());
        long timeToLive = options.timeToLive() == null ? -1 : QueueSetting.millis(options.timeToLive());
        if (!node.stateMachineValidates()
                && node.settingValues(name).expiresBeforeDelivery(options.group() != null, delay, timeToLive)) {
            throw node.expiresBeforeDelivery(name, number);
        }
        return new SendingCommand.OutgoingMessage(body, delay, timeToLive);
    }

    /** Returns the ids of the sent messages. */
    private List<Long> ids(Result result) {
        if (result instanceof Result.Sent sent) {
            return LongStream.range(sent.firstId(), sent.firstId() + sent.count())
                    .boxed()
                    .toList();
        } else if (result instanceof Result.SentEach sent) {
            return sent.ids();
        }
        throw node.rejection(name, result);
    }

    @Override
    public List<Long> sendAll(Collection<? extends T> payloads, Function<? super T, SendOptions> optionsFor) {
        return ids(Calls.await(submitSendAll(payloads, optionsFor)));
    }

    @Override
    public CompletableFuture<List<Long>> sendAllAsync(
            Collection<? extends T> payloads, Function<? super T, SendOptions> optionsFor) {
        return async(() -> submitSendAll(payloads, optionsFor), this::ids);
    }

    private CompletableFuture<Result> submitSendAll(
            Collection<? extends T> payloads, Function<? super T, SendOptions> optionsFor) {
        handle.checkOpen();
        var all = new EncodedMessages.Collector();
        long bytes = 0;
        for (T payload : payloads) {
            SendOptions options = optionsFor.apply(payload);
            int number = all.size() + 1;
            MessageBody body = this.payloads.encode(payload, options, number);
            bytes += body.payload().length;
            this.payloads.checkBatch(number, bytes);
            all.add(sending(body, options, number));
        }
        return all.size() == 0
                ? CompletableFuture.completedFuture(new Result.SentEach(List.of()))
                : submit(all.toCommand(name));
    }

    /** Encodes a message for this queue that is sent atomically with an ack. */
    SendingCommand.TargetedSend to(T payload, SendOptions options) {
        if (options.key() != null) {
            throw new IllegalArgumentException(
                    "a message sent with an ack has no key: the ack is applied only once, and so are its sends");
        }
        return new SendingCommand.TargetedSend(name, sending(payloads.encode(payload, options), options));
    }

    @Override
    public CompletableFuture<List<Long>> ackAsync(String receipt, Consumer<Sends> sends) {
        return async(() -> {
            handle.checkOpen();
            return leases.ack(receipt, sends);
        });
    }

    CompletableFuture<Result> submit(Command command) {
        return submit(command, nextPosition());
    }

    /**
     * Allocates the next position in a numbered request. The state machine applies only the first command submitted
     * with a given position.
     */
    UnaryOperator<Command> nextPosition() {
        return numbering.get();
    }

    CompletableFuture<Result> submit(Command command, UnaryOperator<Command> position) {
        node.workers.onCommand();
        Command numbered = position.apply(command);
        CompletableFuture<Result> response = node.backend.submit(numbered, deadline());
        return numbered == command ? response : response.thenApply(this::checkNumberedResult);
    }

    /**
     * Returns the result of a numbered command, or throws for rejections that its client must be able to distinguish.
     */
    private Result checkNumberedResult(Result result) {
        if (!(result instanceof Result.Refused refused)) {
            return result;
        }
        return switch (refused.reason()) {
            case NO_SUCH_SESSION, REQUEST_OVER, PASSED_OVER ->
                throw new RefusedRequest(
                        RefusedRequest.Reason.SESSION_OVER,
                        (refused.reason() == Result.Refusal.NO_SUCH_SESSION
                                        ? "the session did not start with number 1, or has expired"
                                        : "the session has moved on, or the result for this number is no "
                                                + "longer cached")
                                + ": nothing was done now, but an earlier attempt may have been applied; "
                                + "start a new session with number 1");
            case NO_SUCH_QUEUE ->
                throw new RefusedRequest(RefusedRequest.Reason.NO_SUCH_QUEUE, "there is no queue " + name);
            case LEASED ->
                throw new RefusedRequest(
                        RefusedRequest.Reason.LEASED, "the message is leased: delete it after the lease has expired");
            // Not "overloaded", which would make the client retry the same number and get the same cached result.
            case TOO_MANY_KEYS ->
                throw new QueueFullException(
                        String.valueOf(node.rejection(name, refused).getMessage()));
            default -> result;
        };
    }

    long deadline() {
        return System.nanoTime() + timeoutNanos;
    }

    @Override
    public @Nullable T poll() {
        return payload(takeNow(1));
    }

    @Override
    public @Nullable T poll(Duration wait) throws InterruptedException {
        return payload(fetch(FetchMode.TAKE, 1, Calls.nanos(wait)));
    }

    @Override
    public T take() throws InterruptedException {
        T payload = payload(fetch(FetchMode.TAKE, 1, FOREVER));
        return Objects.requireNonNull(payload, "a take must return a message or fail");
    }

    @Override
    public List<Message<T>> poll(int max, Duration wait) throws InterruptedException {
        return new TakenBatch<>(this, fetch(FetchMode.TAKE, atLeastOne(max), Calls.nanos(wait))).messages();
    }

    @Override
    public CompletableFuture<@Nullable T> pollAsync() {
        return fetchAsync(FetchMode.TAKE, 1, 0, node.threads, this::payload);
    }

    @Override
    public CompletableFuture<@Nullable T> pollAsync(Duration wait) {
        return fetchAsync(FetchMode.TAKE, 1, Calls.nanos(wait), node.threads, this::payload);
    }

    @Override
    public CompletableFuture<TakenMessages<T>> pollAsync(int max, Duration wait) {
        return fetchAsync(
                FetchMode.TAKE,
                atLeastOne(max),
                Calls.nanos(wait),
                node.threads,
                taken -> new TakenBatch<>(this, taken));
    }

    /** Takes up to {@code max} messages without waiting. */
    List<FetchedMessage> takeNow(int max) {
        return Calls.await(fetchAsync(FetchMode.TAKE, max, 0, Runnable::run, messages -> messages));
    }

    private List<FetchedMessage> fetch(FetchMode mode, int max, long waitNanos) throws InterruptedException {
        if (Thread.interrupted()) { // avoids removing a message only to return it
            throw new InterruptedException("interrupted before queue " + name + " was accessed");
        }
        Caller<List<FetchedMessage>> caller = fetchAsync(mode, max, waitNanos, Runnable::run, messages -> messages);
        try {
            return Calls.awaitInterruptibly(caller);
        } catch (InterruptedException e) {
            if (caller.cancel(false)) {
                throw e;
            }
            Thread.currentThread().interrupt(); // the messages arrived first and must not be dropped
            return Calls.await(caller);
        }
    }

    private <R extends @Nullable Object> Caller<R> fetchAsync(
            FetchMode mode,
            int max,
            long waitNanos,
            Executor completionExecutor,
            Function<List<FetchedMessage>, R> converter) {
        var caller = new Caller<>(handle.lifecycle, max, timeoutNanos, completionExecutor, converter);
        node.consumers.enter(name, mode.leases() ? mode.named(consumer.get()) : mode, caller, waitNanos);
        return caller;
    }

    private static int atLeastOne(int max) {
        if (max < 1) {
            throw new IllegalArgumentException("max is " + max + ": it must be 1 or more");
        }
        return max;
    }

    /** Returns the payload of the single taken message, or null if there was none. */
    private @Nullable T payload(List<FetchedMessage> taken) {
        return taken.isEmpty() ? null : payload(taken.get(0));
    }

    /** Decodes the payload of a removed message. */
    T payload(FetchedMessage taken) {
        return payloads.decode(taken.encoded(), "it was removed from the queue, and");
    }

    /** Returns unused messages of one take to the queue. The future completes when they are back. */
    CompletableFuture<Void> putBack(List<FetchedMessage> taken) {
        var done = new CompletableFuture<Void>();
        node.consumers.putBack(taken, returned -> {
            if (returned) {
                done.complete(null);
            } else {
                done.completeExceptionally(
                        new OutcomeUnknownException("whether " + taken.size() + " messages are back in queue " + name
                                + " is not known: the response was lost, or the node has stopped"));
            }
        });
        return done;
    }

    @Override
    public Delivery<T> lease() throws InterruptedException {
        return leases.deliveries(fetch(FetchMode.LEASE, 1, FOREVER)).all().get(0);
    }

    @Override
    public @Nullable Delivery<T> lease(Duration wait) throws InterruptedException {
        return delivery(fetch(FetchMode.LEASE, 1, Calls.nanos(wait)));
    }

    @Override
    public CompletableFuture<@Nullable Delivery<T>> leaseAsync(Duration wait) {
        return fetchAsync(FetchMode.LEASE, 1, Calls.nanos(wait), node.threads, this::delivery);
    }

    /** Returns the single leased message, or null if there was none. */
    private @Nullable Delivery<T> delivery(List<FetchedMessage> leased) {
        return leased.isEmpty() ? null : leases.deliveries(leased).all().get(0);
    }

    @Override
    public Deliveries<T> lease(int max, Duration wait) throws InterruptedException {
        return leases.deliveries(fetch(FetchMode.LEASE, atLeastOne(max), Calls.nanos(wait)));
    }

    @Override
    public CompletableFuture<Deliveries<T>> leaseAsync(int max, Duration wait) {
        return fetchAsync(FetchMode.LEASE, atLeastOne(max), Calls.nanos(wait), node.threads, leases::deliveries);
    }

    @Override
    public CompletableFuture<Deliveries<T>> leaseAsync(int max, Duration wait, Duration lease) {
        FetchMode mode = FetchMode.lease(lease);
        return fetchAsync(mode, atLeastOne(max), Calls.nanos(wait), node.threads, leases::deliveries);
    }

    CompletableFuture<Deliveries<T>> leaseFor(int max, long waitNanos) {
        return fetchAsync(workerMode, max, waitNanos, Runnable::run, leases::deliveries);
    }

    @Override
    public CompletableFuture<List<String>> settleAsync(Collection<String> receipts, Settlement settlement) {
        return async(() -> {
            handle.checkOpen();
            return leases.settle(receipts, settlement);
        });
    }

    @Override
    public Worker subscribe(WorkerOptions options, Handler<T> handler) {
        return subscribe(options, Work.oneByOne(node.traces.around(handler)));
    }

    @Override
    public Worker subscribe(WorkerOptions options, int max, Duration fill, BatchHandler<T> handler) {
        return subscribe(options, Work.batches(max, fill, options.maxRun(), handler));
    }

    private Worker subscribe(WorkerOptions options, Work<T> work) {
        handle.checkOpen();
        return node.subscribe(
                handle, options.name() == null ? leases : withConsumer(options.name()).leases, options, work);
    }

    @Override
    public DeadLetters<T> deadLetters() {
        return new ReplicatedDeadLetters<>(this, node);
    }

    @Override
    public boolean delete(long id) {
        handle.checkOpen();
        return id > 0
                && Calls.await(submit(new DeliveryCommand.Delete(name, id))) instanceof Result.Deleted deleted
                && deleted.existed();
    }

    @Override
    public boolean release(long id) {
        handle.checkOpen();
        if (node.backend.formatLevel() < CommandCodec.LEVEL_7) {
            awaitReadBarrier(); // a client learns the cluster's level from a response
        }
        return id > 0
                && Calls.await(submit(new DeliveryCommand.MakeReady(name, id))) instanceof Result.Requeued released
                && released.count() == 1;
    }

    @Override
    public List<ConsumerStatus> consumers() {
        awaitReadBarrier();
        return new Inspection<>(this, node.backend).consumers();
    }

    @Override
    public List<MessageStatus<T>> inspect(Set<MessageState> states, long fromId, int limit) {
        if (limit < 0) {
            throw new IllegalArgumentException("limit is " + limit + ": it must be 0 or more");
        }
        awaitReadBarrier();
        return new Inspection<>(this, node.backend).messages(states, fromId, limit);
    }

    @Override
    public void configure(UnaryOperator<QueueSettings> change) {
        handle.checkOpen();
        Calls.await(node.configure(name, change, timeoutNanos));
    }

    @Override
    public @Nullable Message<T> peek() {
        BrowseIterator head = browseIterator(1, true);
        return head.hasNext() ? decoded(head.next()) : null;
    }

    @Override
    public List<Message<T>> browse(int limit) {
        var messages = new DecodedResults<Message<T>>(undecodable);
        browseIterator(limit, false).forEachRemaining(message -> messages.add(() -> decoded(message)));
        return messages.all();
    }

    Message<T> decoded(EncodedMessage message) {
        return decoded(message, "it is still in the queue, and");
    }

    /**
     * @param where describes the message's location if decoding fails
     */
    Message<T> decoded(EncodedMessage message, String where) {
        return message(message, payloads.decode(message, where));
    }

    static <T> Message<T> message(EncodedMessage message, T payload) {
        return new Message<>(
                message.id(), payload, message.contentType(), message.headers(), message.sentAt(), message.key());
    }

    /**
     * Returns a lazy iterator over the ready messages, as of some point during the call.
     *
     * @param pollable whether to skip messages that a poll would not return now
     */
    BrowseIterator browseIterator(int limit, boolean pollable) {
        if (limit < 0) {
            throw new IllegalArgumentException("limit is " + limit + ": it must be 0 or more");
        }
        awaitReadBarrier();
        return new BrowseIterator(node.backend, name, limit, pollable);
    }

    /** Throws the exception that a call would get if this handle or its node is closed. */
    void checkOpen() {
        handle.checkOpen();
        node.checkRunning();
    }

    /** See {@link Payloads#withPayload}. */
    MessageBody withPayload(MessageBody original, T payload) {
        return payloads.withPayload(original, payload);
    }

    /** Returns the payload size as counted against the queue's limit. */
    int bytesOf(T payload) {
        return payloads.encode(payload, SendOptions.none()).payload().length;
    }

    @Override
    public long size() {
        awaitReadBarrier();
        return node.depth(name);
    }

    /** Returns the number of messages that consecutive polls could return, by a linearizable read. */
    long pollable() {
        awaitReadBarrier();
        return FetchMode.ready(FetchMode.TAKE, node.backend.queueStats(name));
    }

    /** Like {@link #putBack}, but waits up to the call timeout, so that a subsequent size includes the messages. */
    CompletableFuture<Void> putBackAndWait(List<FetchedMessage> taken) {
        CompletableFuture<Void> returned = putBack(taken);
        CompletableFuture<Void> wait = returned.copy();
        Future<?> end = node.threads.timer.schedule(() -> wait.cancel(false), timeoutNanos, TimeUnit.NANOSECONDS);
        try {
            wait.join();
        } catch (CompletionException | CancellationException e) {
            LOG.debug("messages are still being returned to queue {}", name, e);
        } finally {
            end.cancel(false);
        }
        return returned;
    }

    /** Waits until this replica has applied everything that was acknowledged before this call. */
    void awaitReadBarrier() {
        handle.checkOpen();
        Calls.await(node.backend.readBarrier(name, deadline()));
    }

    @Override
    public long purge() {
        handle.checkOpen();
        Result result = Calls.await(submit(new Command.Purge(name)));
        return result instanceof Result.Purged purged ? purged.count() : 0; // rejected: the queue does not exist
    }

    @Override
    public BlockingQueue<T> asBlockingQueue() {
        return new QueueView<>(this, node);
    }

    @Override
    public RaftQueue<T> withTimeout(Duration deadline) {
        if (deadline.isNegative() || deadline.isZero() || deadline.compareTo(Duration.ofDays(365)) > 0) {
            throw new IllegalArgumentException(
                    "the deadline is " + TimeText.of(deadline) + ": it must be positive and at most 365d");
        }
        return new ReplicatedQueue<>(
                node, name, payloads, deadline, handle, completionExecutor, workerMode, consumer, numbering);
    }

    RaftQueue<T> withInlineCallbacks() {
        return new ReplicatedQueue<>(
                node,
                name,
                payloads,
                Duration.ofNanos(timeoutNanos),
                handle,
                Runnable::run,
                workerMode,
                consumer,
                numbering);
    }

    RaftQueue<T> withWorkerLease(Duration lease) {
        return new ReplicatedQueue<>(
                node,
                name,
                payloads,
                Duration.ofNanos(timeoutNanos),
                handle,
                completionExecutor,
                FetchMode.lease(lease),
                consumer,
                numbering);
    }

    ReplicatedQueue<T> withConsumer(@Nullable String consumerName) {
        return new ReplicatedQueue<>(
                node,
                name,
                payloads,
                Duration.ofNanos(timeoutNanos),
                handle,
                completionExecutor,
                workerMode,
                () -> consumerName,
                numbering);
    }

    RaftQueue<T> numbered(long session, long request) {
        var positions = new AtomicInteger();
        return new ReplicatedQueue<>(
                node,
                name,
                payloads,
                Duration.ofNanos(timeoutNanos),
                handle,
                completionExecutor,
                workerMode,
                consumer,
                () -> {
                    int position = positions.getAndIncrement();
                    return command -> new ClientCommand(session, request, position, command);
                });
    }

    @Override
    public void awaitReady(Duration timeout) throws InterruptedException {
        handle.checkOpen();
        node.awaitReady(timeout);
    }

    @Override
    public void close() {
        handle.close();
    }

    @Override
    public String toString() {
        return "queue " + name + " on " + node.id();
    }
}
