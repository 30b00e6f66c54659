package io.raftqueue.internal.node;

import io.raftqueue.BatchHandler;
import io.raftqueue.CancelResult;
import io.raftqueue.Cancellation;
import io.raftqueue.ConsumerStatus;
import io.raftqueue.DeadLetters;
import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.Handler;
import io.raftqueue.Message;
import io.raftqueue.MessageOutcome;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.QueueSettings;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.SendResult;
import io.raftqueue.Sends;
import io.raftqueue.Settlement;
import io.raftqueue.Subscription;
import io.raftqueue.SubscriptionStatus;
import io.raftqueue.TakenMessages;
import io.raftqueue.TenantStatus;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.heap.LargeBatches;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.SendMode;
import io.raftqueue.internal.model.settings.Effects;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.model.settings.SettingValues;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.fetch.Caller;
import io.raftqueue.internal.node.fetch.FetchMode;
import io.raftqueue.internal.node.fetch.FetchedMessage;
import io.raftqueue.internal.node.worker.Work;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link RaftQueue} on the node's backend. Translates calls into commands and results into return values.
 * Payloads are encoded and decoded on the caller's thread, or on the node's executor for futures. Callers that wait for
 * messages are managed by {@link io.raftqueue.internal.node.fetch.LocalConsumers}.
 *
 * @param <T> the payload type
 */
final class ReplicatedQueue<T> implements RaftQueue<T> {
    private static final long FOREVER = Long.MAX_VALUE;
    private static final Duration MAX_TIMEOUT = Duration.ofDays(365);

    final ReplicatedNode node;
    private final String name;
    final Payloads<T> payloads;
    private final HandleState handle;
    private final View view;
    final SendCommands<T> sendCommands;
    final Leases<T> leases;

    /**
     * What differs between the views of one handle.
     *
     * @param completionExecutor completes the futures of sends
     * @param workerMode how workers lease. Its runs also apply to manual leases
     * @param consumer supplies the name that is recorded with leases, or null for none
     * @param numbering tags commands with the client's session and request number, if it supplied them
     */
    private record View(
            long timeoutNanos,
            Executor completionExecutor,
            FetchMode workerMode,
            Supplier<@Nullable String> consumer,
            Supplier<UnaryOperator<Command>> numbering) {}

    ReplicatedQueue(ReplicatedNode node, String name, Payloads<T> payloads, Duration timeout, HandleState handle) {
        this(
                node,
                name,
                payloads,
                handle,
                new View(
                        timeout.toNanos(),
                        node.threads,
                        FetchMode.LEASE,
                        () -> ProcessName.VALUE,
                        UnaryOperator::identity));
    }

    private ReplicatedQueue(ReplicatedNode node, String name, Payloads<T> payloads, HandleState handle, View view) {
        this.node = node;
        this.name = name;
        this.payloads = payloads;
        this.handle = handle;
        this.view = view;
        this.sendCommands = new SendCommands<>(node, name, payloads);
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
        return ids(Calls.await(proposeSend(payload, options, null))).get(0);
    }

    @Override
    public List<Long> sendAll(Collection<? extends T> payloads) {
        return sendAll(payloads, payload -> SendOptions.none());
    }

    @Override
    public List<Long> sendAll(Collection<? extends T> payloads, Function<? super T, SendOptions> optionsFor) {
        return ids(Calls.await(proposeSendAll(payloads, optionsFor, null, true)));
    }

    @Override
    public CompletableFuture<Long> sendAsync(T payload) {
        return sendAsync(payload, SendOptions.none());
    }

    @Override
    public CompletableFuture<Long> sendAsync(T payload, SendOptions options) {
        return async(
                () -> proposeSend(payload, options, null), result -> ids(result).get(0));
    }

    @Override
    public CompletableFuture<List<Long>> sendAllAsync(Collection<? extends T> payloads) {
        return sendAllAsync(payloads, payload -> SendOptions.none());
    }

    @Override
    public CompletableFuture<List<Long>> sendAllAsync(
            Collection<? extends T> payloads, Function<? super T, SendOptions> optionsFor) {
        return async(() -> proposeSendAll(payloads, optionsFor, null, false), this::ids);
    }

    @Override
    public SendResult submit(T payload, SendOptions options) {
        return results(Calls.await(proposeSend(payload, options, SendMode.DEFAULT)))
                .get(0);
    }

    @Override
    public CompletableFuture<SendResult> submitAsync(T payload, SendOptions options) {
        return async(
                () -> proposeSend(payload, options, SendMode.DEFAULT),
                result -> results(result).get(0));
    }

    @Override
    public List<SendResult> submitAll(Collection<? extends T> payloads, Function<? super T, SendOptions> optionsFor) {
        return results(Calls.await(proposeSendAll(payloads, optionsFor, SendMode.DEFAULT, true)));
    }

    @Override
    public CompletableFuture<List<SendResult>> submitAllAsync(
            Collection<? extends T> payloads, Function<? super T, SendOptions> optionsFor) {
        return async(() -> proposeSendAll(payloads, optionsFor, SendMode.DEFAULT, false), this::results);
    }

    private <R> CompletableFuture<R> async(Supplier<CompletableFuture<Result>> call, Function<Result, R> response) {
        return Calls.orFailed(() -> {
            CompletableFuture<Result> result = call.get();
            // A failure callback may log, and therefore block.
            Executor where =
                    task -> (result.isCompletedExceptionally() ? node.threads : view.completionExecutor).execute(task);
            return Calls.completeOn(result, response, where);
        });
    }

    private CompletableFuture<Result> proposeSend(T payload, SendOptions options, @Nullable SendMode mode) {
        handle.checkOpen();
        return propose(sendCommands.one(payload, options, mode));
    }

    /** @param blocking whether a large batch may wait for others, instead of being refused */
    private CompletableFuture<Result> proposeSendAll(
            Collection<? extends T> payloads,
            Function<? super T, SendOptions> optionsFor,
            @Nullable SendMode mode,
            boolean blocking) {
        handle.checkOpen();
        LargeBatches batches = node.backend.largeBatches();
        LargeBatches.Batch memory = blocking ? batches.begin(node.clock, deadline()) : batches.begin();
        return memory.holdDuring(() -> {
            Command command = sendCommands.all(payloads, optionsFor, mode, memory);
            return command == null
                    ? CompletableFuture.<Result>completedFuture(new Result.SentEach(List.of()))
                    : propose(command);
        });
    }

    private List<Long> ids(Result result) {
        sendCommands.onResponse();
        return SendResults.ids(node, name, result);
    }

    private List<SendResult> results(Result result) {
        sendCommands.onResponse();
        return SendResults.of(node, name, result);
    }

    @Override
    public Cancellation cancel(String messageName) {
        handle.checkOpen();
        Result result = Calls.await(propose(new SendingCommand.Cancel(name, messageName)));
        if (result instanceof Result.Cancelled cancelled) {
            return new Cancellation(cancelled.id(), cancelled.leasedId());
        }
        throw node.refusals.of(name, result);
    }

    @Override
    public CancelResult cancel(long id) {
        return new LongJobs(this).cancel(id);
    }

    @Override
    public <R> @Nullable R progress(long id, Class<R> type) {
        return node.outcomes.progress(this, handle.lifecycle, new OutcomeLookup(name, id), type);
    }

    @Override
    public @Nullable MessageStatus<T> find(String messageName) {
        var selection = new Selection.Named(messageName);
        awaitReadBarrier();
        node.warnings.onManaged(name).join();
        return new Inspection<>(this, node.backend).find(selection);
    }

    @Override
    public @Nullable MessageStatus<T> find(long id) {
        awaitReadBarrier();
        node.warnings.onManaged(name).join();
        return new Inspection<>(this, node.backend).find(id);
    }

    @Override
    public CompletableFuture<List<Long>> ackAsync(String receipt, Consumer<Sends> sends) {
        return Calls.orFailed(() -> {
            handle.checkOpen();
            return leases.ack(receipt, null, sends);
        });
    }

    @Override
    public <R> CompletableFuture<List<Long>> ackAsync(
            String receipt, R result, PayloadCodec<R> codec, Consumer<Sends> sends) {
        return Calls.orFailed(() -> {
            handle.checkOpen();
            return leases.ack(receipt, node.results.encode(name, result, codec), sends);
        });
    }

    @Override
    public MessageOutcome outcome(long id) {
        return node.outcomes.find(this, handle.lifecycle, new OutcomeLookup(name, id));
    }

    @Override
    public CompletableFuture<MessageOutcome> outcomeAsync(long id, Duration wait) {
        return node.outcomes.await(this, handle.lifecycle, new OutcomeLookup(name, id), wait);
    }

    @Override
    public MessageOutcome outcomeByKey(String key) {
        return node.outcomes.find(this, handle.lifecycle, OutcomeLookup.byKey(name, key));
    }

    @Override
    public CompletableFuture<MessageOutcome> outcomeByKeyAsync(String key, Duration wait) {
        return node.outcomes.await(this, handle.lifecycle, OutcomeLookup.byKey(name, key), wait);
    }

    CompletableFuture<Result> propose(Command command) {
        return propose(command, nextPosition());
    }

    /**
     * Allocates the next position in a numbered request. The state machine applies only the first command submitted
     * with a given position.
     */
    UnaryOperator<Command> nextPosition() {
        return view.numbering.get();
    }

    @SuppressWarnings("ReferenceEquality")
    CompletableFuture<Result> propose(Command command, UnaryOperator<Command> position) {
        node.workers.onCommand();
        Command numbered = position.apply(command);
        CompletableFuture<Result> response = node.backend.submit(numbered, deadline());
        if (Effects.manages(command)) {
            response =
                    response.thenCompose(result -> node.warnings.onManaged(name).thenApply(warned -> result));
        }
        return numbered == command
                ? response
                : response.thenApply(result -> RequestNumbering.checked(result, name, node.refusals));
    }

    long deadline() {
        return node.clock.nanoTime() + view.timeoutNanos;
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
        return fetchAsync(mode, max, waitNanos, Runnable::run, messages -> messages)
                .await();
    }

    private <R extends @Nullable Object> Caller<R> fetchAsync(
            FetchMode mode,
            int max,
            long waitNanos,
            Executor completionExecutor,
            Function<List<FetchedMessage>, R> converter) {
        var caller = new Caller<>(handle.lifecycle, max, view.timeoutNanos, completionExecutor, converter);
        return enter(mode.leases() ? mode.withRuns(view.workerMode.runs()) : mode, caller, waitNanos);
    }

    private <R extends @Nullable Object> Caller<R> enter(FetchMode mode, Caller<R> caller, long waitNanos) {
        node.consumers.enter(name, mode.leases() ? mode.named(view.consumer.get()) : mode, caller, waitNanos);
        node.warnings.onReceiving(name);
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

    /** See {@link io.raftqueue.internal.node.worker.WorkSource#lease}. */
    CompletableFuture<Deliveries<T>> leaseFor(
            int max, long waitNanos, int runLength, boolean sequential, boolean followsAcks) {
        var caller = new Caller<>(handle.lifecycle, max, view.timeoutNanos, Runnable::run, leases::deliveries);
        caller.limitRuns(runLength);
        caller.expectMessages(followsAcks);
        FetchMode mode = view.workerMode.asWorker();
        return enter(isPipelined() && !sequential ? mode.withRuns(FetchMode.Runs.OF_GROUPS) : mode, caller, waitNanos);
    }

    boolean isPipelined() {
        return view.workerMode.isPipelined();
    }

    CompletableFuture<Deliveries<T>> leaseWithoutTimeout(int max, long waitNanos) {
        var caller = new Caller<>(handle.lifecycle, max, MAX_TIMEOUT.toNanos(), Runnable::run, leases::deliveries);
        return enter(view.workerMode.asWorker().withRuns(FetchMode.Runs.NONE), caller, waitNanos);
    }

    @Override
    public CompletableFuture<List<String>> settleAsync(Collection<String> receipts, Settlement settlement) {
        return Calls.orFailed(() -> {
            handle.checkOpen();
            return leases.settle(receipts, settlement);
        });
    }

    @Override
    public Worker subscribe(WorkerOptions options, Handler<T> handler) {
        return subscribe(options, Work.oneByOne(handler));
    }

    @Override
    public Worker subscribe(WorkerOptions options, int max, Duration fill, BatchHandler<T> handler) {
        return subscribe(options, Work.batches(max, fill, options.maxRun(), handler));
    }

    Worker subscribeUntilIdle(WorkerOptions options, Handler<T> handler) {
        return subscribe(options, Work.oneByOne(handler).pausingWhenIdle());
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
                && Calls.await(propose(new DeliveryCommand.Delete(name, id))) instanceof Result.Deleted deleted
                && deleted.existed();
    }

    @Override
    public boolean release(long id) {
        handle.checkOpen();
        return id > 0
                && Calls.await(propose(new DeliveryCommand.MakeReady(name, id))) instanceof Result.Requeued released
                && released.count() == 1;
    }

    @Override
    public List<ConsumerStatus> consumers() {
        awaitReadBarrier();
        return new Inspection<>(this, node.backend).consumers();
    }

    @Override
    public List<MessageStatus<T>> inspect(Set<MessageState> states, long fromId, int limit) {
        checkLimit(limit);
        awaitReadBarrier();
        return new Inspection<>(this, node.backend).messages(states, fromId, limit);
    }

    @Override
    public void configure(UnaryOperator<QueueSettings> change) {
        handle.checkOpen();
        Calls.await(node.configure(name, change, view.timeoutNanos));
    }

    @Override
    public Map<String, String> settings() {
        awaitReadBarrier();
        return SettingValues.byName(node.settingValues(name));
    }

    @Override
    public void changeSettings(Map<String, String> values) {
        handle.checkOpen();
        Calls.await(node.changeSettings(name, QueueSetting.change(values), view.timeoutNanos));
    }

    @Override
    public void extendTimeToLive(Duration timeToLive) {
        handle.checkOpen();
        Calls.await(new SettingsChange(
                        node,
                        name,
                        current -> SettingValues.withPublic(
                                current, SettingValues.toPublic(current).timeToLive(timeToLive)),
                        view.timeoutNanos)
                .submitAndExtend());
    }

    @Override
    public @Nullable Message<T> peek() {
        BrowseIterator head = browseIterator(1, true);
        return head.hasNext() ? decoded(head.next()) : null;
    }

    @Override
    public List<Message<T>> browse(int limit) {
        var messages = new DecodedResults<Message<T>>(warnings().undecodable, node.clock);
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
        checkLimit(limit);
        awaitReadBarrier();
        return new BrowseIterator(node.backend, name, limit, pollable);
    }

    static void checkLimit(int limit) {
        if (limit < 0) {
            throw new IllegalArgumentException("limit is " + limit + ": it must be 0 or more");
        }
    }

    /** Throws the exception that a call would get if this handle or its node is closed. */
    void checkOpen() {
        handle.checkOpen();
        node.checkRunning();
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

    /** Waits until this replica has applied everything that was acknowledged before this call. */
    void awaitReadBarrier() {
        handle.checkOpen();
        Calls.await(node.backend.readBarrier(name, deadline()));
    }

    @Override
    public long purge() {
        handle.checkOpen();
        Result result = Calls.await(propose(new Command.Purge(name)));
        return result instanceof Result.Purged purged ? purged.count() : 0; // rejected: the queue does not exist
    }

    @Override
    public List<TenantStatus> tenants(int limit) {
        return QueueTenants.list(this, limit);
    }

    @Override
    public long purgeTenant(String tenant) {
        return QueueTenants.purge(this, tenant);
    }

    @Override
    public void addSubscription(Subscription subscription) {
        QueueSubscriptions.add(this, List.of(subscription), false);
    }

    @Override
    public void convertToTopic(Collection<Subscription> subscriptions) {
        QueueSubscriptions.add(this, subscriptions, true);
    }

    @Override
    public boolean removeSubscription(String queue) {
        return QueueSubscriptions.remove(this, queue);
    }

    @Override
    public List<SubscriptionStatus> subscriptions() {
        return QueueSubscriptions.list(this);
    }

    @Override
    public BlockingQueue<T> asBlockingQueue() {
        return new QueueView<>(this, node);
    }

    @Override
    public RaftQueue<T> withTimeout(Duration deadline) {
        if (deadline.isNegative() || deadline.isZero() || deadline.compareTo(MAX_TIMEOUT) > 0) {
            throw new IllegalArgumentException(
                    "the deadline is " + TimeText.of(deadline) + ": it must be positive and at most 365d");
        }
        return with(
                new View(deadline.toNanos(), view.completionExecutor, view.workerMode, view.consumer, view.numbering));
    }

    @Override
    public RaftQueue<T> pipelined() {
        FetchMode mode = view.workerMode.withRuns(FetchMode.Runs.SEQUENTIAL);
        return with(new View(view.timeoutNanos, view.completionExecutor, mode, view.consumer, view.numbering));
    }

    Duration timeout() {
        return Duration.ofNanos(view.timeoutNanos);
    }

    RaftQueue<T> withInlineCallbacks() {
        return with(new View(view.timeoutNanos, Runnable::run, view.workerMode, view.consumer, view.numbering));
    }

    RaftQueue<T> withWorkerLease(Duration lease) {
        return with(new View(
                view.timeoutNanos,
                view.completionExecutor,
                FetchMode.lease(lease).withRuns(view.workerMode.runs()),
                view.consumer,
                view.numbering));
    }

    ReplicatedQueue<T> withConsumer(@Nullable String consumer) {
        return with(
                new View(view.timeoutNanos, view.completionExecutor, view.workerMode, () -> consumer, view.numbering));
    }

    RaftQueue<T> withNumbering(Supplier<UnaryOperator<Command>> numbering) {
        return with(new View(view.timeoutNanos, view.completionExecutor, view.workerMode, view.consumer, numbering));
    }

    HandleWarnings warnings() {
        return handle.warnings();
    }

    private ReplicatedQueue<T> with(View other) {
        return new ReplicatedQueue<>(node, name, payloads, handle, other);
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
