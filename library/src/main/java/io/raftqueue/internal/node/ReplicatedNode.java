package io.raftqueue.internal.node;

import io.raftqueue.ClosedException;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.Handler;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeStatus;
import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueSettings;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.RedriveOptions;
import io.raftqueue.RedriveStatus;
import io.raftqueue.SendResult;
import io.raftqueue.Sends;
import io.raftqueue.Tracing;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.heap.HeapShare;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.backend.OutcomeSource;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.backend.WorkerActivity;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.TargetedSend;
import io.raftqueue.internal.model.deadletter.MovedCounts;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.model.settings.SettingValues;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.JobReceipts;
import io.raftqueue.internal.model.spi.JobTransactions;
import io.raftqueue.internal.model.spi.QueueChanges;
import io.raftqueue.internal.model.spi.RawQueues;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.fetch.FetchedBytes;
import io.raftqueue.internal.node.fetch.LocalConsumers;
import io.raftqueue.internal.node.worker.Work;
import io.raftqueue.internal.node.worker.WorkSource;
import io.raftqueue.internal.node.worker.Workers;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link RaftNode} that needs only a {@link QueueBackend}, and so is the same for a member and a client.
 * Owns the queue handles, waiting callers, listeners and callback threads. Subclasses add status and administration.
 */
public abstract class ReplicatedNode implements InternalNode {
    private static final long CONFIRM_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final String configuredId;
    final CallLimits limits;
    protected final Clock clock;
    protected final NodeThreads threads;
    private final ListenerRelay relay;
    protected final QueueBackend backend;
    private final HeapShare fetchedHeap;
    final LocalConsumers consumers;

    /** Completes once the consumers are created. The backend may fail before that, on its own thread. */
    private final CompletableFuture<LocalConsumers> started = new CompletableFuture<>();

    final Receipts receipts;
    final Refusals refusals;
    protected final MovedCounts movedCounts;
    final AckResults results = new AckResults(this);
    final ProgressWriters progressWriters = new ProgressWriters();
    volatile Supplier<JobTransactions> jobTransactions = () -> JobTransactions.NONE;
    final OutcomeCalls outcomes = new OutcomeCalls(this);
    final EffectWarnings warnings = new EffectWarnings(this);
    final Traces traces;

    final Workers workers;
    private final RawQueues rawQueues = new ReplicatedRawQueues(this);

    private final List<Runnable> whenClosed = new CopyOnWriteArrayList<>();
    private final Lifecycle lifecycle = new Lifecycle();

    /** Striped locks that serialize callers blocked on a full queue. Each is held for one send. */
    private final List<Lock> senderLocks =
            Stream.<Lock>generate(() -> new ReentrantLock(true)).limit(16).toList();

    /**
     * @param id empty for a member that reads its id from its directory
     * @param opener creates the backend, which must use the same clock, and report its events to the given listener
     * @param maxFetchedBytes the limit on taken messages that have not yet reached their callers
     */
    @SuppressWarnings({"this-escape", "ReferenceEquality"}) // the callbacks use no state of a subclass
    protected ReplicatedNode(
            String id,
            CallLimits limits,
            List<NodeListener> listeners,
            Clock clock,
            Function<NodeListener, QueueBackend> opener,
            ToLongFunction<MemoryLimits> maxFetchedBytes) {
        this.configuredId = id;
        this.limits = limits;
        this.clock = clock;
        this.traces = new Traces(this::stateMachineValidates, clock);

        this.relay = new ListenerRelay(
                listeners, DaemonThreads.named(NodeThreads.name(id) + "-listeners"), clock, this::failed);
        try {
            this.backend = opener.apply(relay);
        } catch (RuntimeException | Error e) {
            relay.close();
            throw e;
        }
        try {
            if (backend.clock() != clock) {
                throw new IllegalArgumentException("the backend of " + id + " uses another clock");
            }
            this.threads = new NodeThreads(id, clock, backend.supervisor());
        } catch (RuntimeException | Error e) {
            backend.close();
            relay.close();
            throw e;
        }
        this.movedCounts = new MovedCounts(this, clock, threads.timer, threads.readers());
        this.refusals = new Refusals(this, relay);
        this.receipts = new Receipts(backend::secret, backend::clusterUid);

        this.fetchedHeap = backend.heap().share();
        this.consumers = new LocalConsumers(
                backend,
                threads.timer,
                threads.readers(),
                limits.maxMessageBytes(),
                new FetchedBytes(maxFetchedBytes.applyAsLong(backend.heap().limits()), fetchedHeap));
        this.workers = new Workers(
                backend.id(),
                clock,
                backend.heap().limits(),
                backend.supervisor(),
                threads.timer,
                threads,
                this::close);
        backend.supervisor().onRecovery(threads::restart);
        backend.supervisor().onRecovery(consumers::restart);
        backend.supervisor().onRecovery(workers::restart);
        started.complete(consumers);
    }

    /** Returns a queue handle that closes {@code node} when it is closed. */
    public static <T> RaftQueue<T> owningQueue(RaftNode node, String name, PayloadCodec<T> codec) {
        return ((ReplicatedNode) node).queue(name, codec, true);
    }

    /** Enables trace propagation. Must be called before any queue or worker is created. */
    public void tracing(Tracing tracing) {
        traces.enable(tracing);
    }

    @Override
    public void defaultTracing(Tracing tracing) {
        traces.enableByDefault(tracing);
    }

    /** Makes the progress of deliveries follow the application's transactions. The factory is called once for a delivery. */
    public void followTransactions(Supplier<JobTransactions> factory) {
        jobTransactions = factory;
    }

    public Clock clock() {
        return clock;
    }

    /** Returns a positive number that grows when a client follows a restored or recreated cluster. A member never does that. */
    public int clusterEpoch() {
        return 1;
    }

    /** See {@link Workers#areIdle}. */
    public boolean areWorkersIdle() {
        return workers.areIdle();
    }

    protected final WorkerActivity workerActivity() {
        return workers.activity();
    }

    /** See {@link Workers#addIdleCheck}. */
    public Runnable addIdleCheck(BooleanSupplier idle) {
        return workers.addIdleCheck(idle);
    }

    /** See {@link Workers#onTimeSkipped}. */
    public void onTimeSkipped() {
        workers.onTimeSkipped();
    }

    /** Runs {@code action} during {@link #close()}, after the workers have drained and before the backend closes. */
    public void whenClosed(Runnable action) {
        whenClosed.add(action);
    }

    /** Like {@link #whenClosed}, but only until {@code call} completes. Runs {@code end} now if the node is closing. */
    protected final void whenClosedDuring(CompletableFuture<Void> call, Runnable end) {
        whenClosed.add(end);
        Calls.whenDone(call, (nothing, failure) -> whenClosed.remove(end));
        if (lifecycle.isClosing()) {
            end.run();
        }
    }

    @Override
    public String id() {
        return backend.id();
    }

    @Override
    public <T> boolean scan(
            RaftQueue<T> queue, Set<MessageState> states, long fromId, Predicate<MessageStatus<T>> visitor) {
        return new Inspection<>((ReplicatedQueue<T>) queue, backend).scan(states, fromId, visitor);
    }

    @Override
    public long nextMessageId(RaftQueue<?> queue) {
        ReplicatedQueueStats stats = backend.queueStats(queue.name());
        return stats == null ? 1 : stats.nextId();
    }

    @Override
    public long requeueDeadLetters(RaftQueue<?> queue, List<Long> ids) {
        return new ReplicatedDeadLetters<>((ReplicatedQueue<?>) queue, this).requeueAll(ids);
    }

    @Override
    public RedriveStatus startRedrive(RaftQueue<?> queue, RedriveOptions options, Consumer<String> authorize) {
        return new Redriver(this, (ReplicatedQueue<?>) queue).start(options, authorize);
    }

    @Override
    public boolean supports(Feature feature) {
        return backend.supports(feature);
    }

    @Override
    public boolean isWrapped() {
        return false;
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean owns(RaftQueue<?> queue) {
        return queue instanceof ReplicatedQueue<?> own && own.node == this;
    }

    @Override
    public List<String> topicsWithWorkers() {
        return workers.queues().stream().filter(warnings::isTopic).sorted().toList();
    }

    @Override
    public boolean hasWaitingConsumers(String queue) {
        return waitingConsumers(queue) > 0;
    }

    protected int waitingConsumers(String queue) {
        return consumers.callerCount(queue);
    }

    @Override
    public CompletableFuture<List<String>> settingWarnings(String queue, Predicate<QueueSetting> changed) {
        return warnings.ofSettings(queue, changed);
    }

    @Override
    public void onCallWarning(Consumer<String> listener) {
        warnings.listener = listener;
    }

    @Override
    public int queueCount() {
        return backend.allQueueStats().size();
    }

    @Override
    public QueueChanges queueChanges(long version) {
        return QueueChanges.all(queues());
    }

    @Override
    public <T> boolean returnEdited(RaftQueue<T> queue, String holder, long id, T payload) {
        var edits = new ReplicatedDeadLetters<>((ReplicatedQueue<T>) queue, this);
        return new Redriver(this, (ReplicatedQueue<T>) queue)
                .returnEdited(holder, id, body -> edits.edited(body, payload));
    }

    @Override
    public long deleteMessages(RaftQueue<?> queue, List<Long> ids) {
        return new ReplicatedDeadLetters<>((ReplicatedQueue<?>) queue, this).deleteMessages(ids);
    }

    @Override
    public long deleteDeadLetters(RaftQueue<?> queue, List<Long> ids) {
        return new ReplicatedDeadLetters<>((ReplicatedQueue<?>) queue, this).deleteAll(ids);
    }

    @Override
    public <T> RaftQueue<T> withInlineCallbacks(RaftQueue<T> queue) {
        return ((ReplicatedQueue<T>) queue).withInlineCallbacks();
    }

    @Override
    public <T> RaftQueue<T> withWorkerLease(RaftQueue<T> queue, Duration lease) {
        return ((ReplicatedQueue<T>) queue).withWorkerLease(lease);
    }

    @Override
    public <T> Worker subscribeUntilIdle(RaftQueue<T> queue, WorkerOptions options, Handler<T> handler) {
        return ((ReplicatedQueue<T>) queue).subscribeUntilIdle(options, handler);
    }

    @Override
    public <T> RaftQueue<T> withConsumer(RaftQueue<T> queue, @Nullable String name) {
        return ((ReplicatedQueue<T>) queue).withConsumer(name);
    }

    @Override
    public <T> RaftQueue<T> numbered(RaftQueue<T> queue, long session, long request) {
        return ((ReplicatedQueue<T>) queue).withNumbering(new RequestNumbering(session, request));
    }

    @Override
    public <T> RaftQueue<T> withUnprocessedAcks(RaftQueue<T> queue) {
        var own = (ReplicatedQueue<T>) queue;
        return own.withNumbering(() -> {
            UnaryOperator<Command> position = own.nextPosition();
            return command -> position.apply(results.unprocessed(command));
        });
    }

    @Override
    public List<RedriveStatus> runningRedrives(String queue) {
        return ReportedRedrive.running(backend.queueStats(queue));
    }

    @Override
    public RawQueues rawQueues() {
        return rawQueues;
    }

    @Override
    public JobReceipts jobs(RaftQueue<?> queue) {
        return new LongJobs((ReplicatedQueue<?>) queue);
    }

    @Override
    public <T> RaftQueue<T> queue(String name, PayloadCodec<T> codec) {
        return queue(name, codec, false);
    }

    private <T> RaftQueue<T> queue(String name, PayloadCodec<T> codec, boolean ownsNode) {
        Name.checked("queue name", name);
        Objects.requireNonNull(codec, "codec");
        var payloads = new Payloads<>(name, codec, limits, traces, clock);
        return new ReplicatedQueue<>(this, name, payloads, limits.timeout(), new HandleState(name, this, ownsNode));
    }

    @Override
    public List<SendResult> sendAtomically(Consumer<Sends> sends) {
        List<TargetedSend> all = CollectedSends.collect(this, false, sends);
        return all.isEmpty() ? List.of() : results(all, Calls.await(submitMany(all)));
    }

    @Override
    public CompletableFuture<List<SendResult>> sendAtomicallyAsync(Consumer<Sends> sends) {
        return sendAtomicallyAsync(sends, this::submitMany);
    }

    @Override
    public CompletableFuture<List<SendResult>> sendAtomicallyAs(RaftQueue<?> view, Consumer<Sends> sends) {
        return sendAtomicallyAsync(sends, all -> ((ReplicatedQueue<?>) view).propose(sendMany(all)));
    }

    private CompletableFuture<List<SendResult>> sendAtomicallyAsync(
            Consumer<Sends> sends, Function<List<TargetedSend>, CompletableFuture<Result>> submit) {
        return Calls.orFailed(() -> {
            List<TargetedSend> all = CollectedSends.collect(this, false, sends);
            return all.isEmpty()
                    ? CompletableFuture.completedFuture(List.of())
                    : Calls.completeOn(submit.apply(all), result -> results(all, result), threads);
        });
    }

    private CompletableFuture<Result> submitMany(List<TargetedSend> sends) {
        checkRunning();
        SendingCommand.SendMany command = sendMany(sends);
        workers.onCommand();
        return backend.submit(command, deadline(limits.timeout()));
    }

    private static SendingCommand.SendMany sendMany(List<TargetedSend> sends) {
        String excess = CollectedSends.excess(sends);
        if (excess != null) {
            throw new MessageTooLargeException(excess);
        }
        return new SendingCommand.SendMany(sends.get(0).queue(), sends);
    }

    private List<SendResult> results(List<TargetedSend> sends, Result result) {
        int atFault = result instanceof Result.Refused refused ? Math.max(0, refused.at()) : 0;
        return SendResults.of(this, sends.get(atFault).queue(), result);
    }

    @Override
    public List<QueueStats> queues() {
        return stats(backend.allQueueStats())
                .sorted(Comparator.comparing(QueueStats::name))
                .toList();
    }

    @Override
    public @Nullable QueueStats queueStats(String name) {
        ReplicatedQueueStats stats = backend.queueStats(name);
        return stats == null ? null : stats(stats, SettingValues.toPublic(stats.settings()));
    }

    /** Queues with equal settings share them, which halves the size of a long list. */
    protected final Stream<QueueStats> stats(List<ReplicatedQueueStats> queues) {
        Map<ReplicatedQueueStats.Settings, QueueSettings> shared = new HashMap<>();
        return queues.stream()
                .map(queue -> stats(queue, shared.computeIfAbsent(queue.settings(), SettingValues::toPublic)));
    }

    private QueueStats stats(ReplicatedQueueStats stats, QueueSettings settings) {
        // A server of 0.2.0 reports no send time while all ready messages are blocked.
        long sentAt = stats.headSentAtMillis();
        long age = stats.depth() == 0 || sentAt == 0 ? 0 : Math.max(0, clock.currentTimeMillis() - sentAt);
        return new QueueStats(
                stats.name(),
                stats.depth(),
                stats.deliveries().blocked(),
                stats.deliveries().leased(),
                stats.deliveries().delayed(),
                stats.deliveries().dead(),
                stats.bytes(),
                consumers.inFlight(stats.name()),
                age,
                stats.sent(),
                stats.taken(),
                stats.deliveries().acked(),
                stats.deliveries().redelivered(),
                stats.deliveries().deadLettered(),
                stats.deliveries().expired(),
                stats.purged(),
                stats.putBack(),
                stats.refused(),
                settings,
                stats.deliveries().failed(),
                refusesLeases(stats));
    }

    /** Returns where the outcomes of messages come from. */
    protected abstract OutcomeSource outcomeSource();

    /** Whether this node refuses new leases from the queue, because it has used up its share of the heap. */
    protected abstract boolean refusesLeases(ReplicatedQueueStats queue);

    @Override
    public CompletableFuture<Void> configureQueue(String name, UnaryOperator<QueueSettings> change) {
        return configureQueue(name, change, limits.timeout());
    }

    @Override
    public CompletableFuture<Void> configureQueue(String name, UnaryOperator<QueueSettings> change, Duration deadline) {
        Name.checked("queue name", name);
        return onCallbackThread(configure(name, change, Calls.nanos(deadline)));
    }

    /** Applies the settings that {@code change} modifies to the whole cluster. */
    CompletableFuture<Void> configure(String name, UnaryOperator<QueueSettings> change, long timeoutNanos) {
        return changeSettings(
                name,
                current -> SettingValues.withPublic(current, change.apply(SettingValues.toPublic(current))),
                timeoutNanos);
    }

    CompletableFuture<Void> changeSettings(
            String name, UnaryOperator<ReplicatedQueueStats.Settings> change, long timeoutNanos) {
        return new SettingsChange(this, name, change, timeoutNanos).submit();
    }

    @Override
    public CompletableFuture<Void> changeSettings(String name, Map<String, String> values, @Nullable Duration timeout) {
        Name.checked("queue name", name);
        long timeoutNanos = Calls.nanos(timeout == null ? limits.timeout() : timeout);
        return onCallbackThread(changeSettings(name, QueueSetting.change(values), timeoutNanos));
    }

    @Override
    public CompletableFuture<Void> changeSettingsAndExtend(String name, Map<String, String> values, Duration timeout) {
        return onCallbackThread(
                new SettingsChange(this, name, QueueSetting.change(values), Calls.nanos(timeout)).submitAndExtend());
    }

    @Override
    public @Nullable ReplicatedQueueStats replicatedStats(String queue) {
        return backend.queueStats(queue);
    }

    @Override
    public CompletableFuture<Boolean> deleteQueue(String name) {
        return deleteQueue(name, limits.timeout());
    }

    @Override
    public CompletableFuture<Boolean> deleteQueue(String name, Duration deadline) {
        return onCallbackThread(backend.submit(new Command.DeleteQueue(name), deadline(deadline))
                .thenApply(result -> result instanceof Result.Deleted deleted && deleted.existed()));
    }

    /** Catches up before taking the snapshot, because a lagging node would back up stale data. */
    @Override
    public void backup(OutputStream to) throws IOException, InterruptedException {
        checkRunning();
        Calls.awaitInterruptibly(backend.readBarrier(deadline(limits.timeout())));
        writeBackup(to);
    }

    /** Takes a snapshot, and writes it with its messages. */
    protected abstract void writeBackup(OutputStream to) throws IOException, InterruptedException;

    @Override
    public <T> T unwrap(Class<T> type) {
        if (type == InternalNode.class) {
            return type.cast(this);
        }
        throw new IllegalArgumentException(
                this + " has no " + type.getName() + ": a member has an org.jgroups.raft.RaftHandle"
                        + " and an org.jgroups.raft.blocks.ReplicatedStateMachine");
    }

    @Override
    public void awaitReady(Duration timeout) throws InterruptedException {
        long start = clock.nanoTime();
        long deadline = deadline(timeout);
        while (true) {
            RaftQueueException failure = null;
            try {
                // A node that appears ready gets time to confirm it, even past the deadline.
                long end = clock.nanoTime() + (status().ready() ? CONFIRM_NANOS : 0);
                Calls.awaitInterruptibly(backend.readBarrier(end - deadline > 0 ? end : deadline));
            } catch (NodeFailedException | ClosedException | NotAllowedException e) {
                throw e;
            } catch (RaftQueueException e) {
                failure = e;
            }
            NodeStatus status = status();
            if (failure == null && status.ready()) {
                return;
            }
            if (clock.nanoTime() - deadline >= 0) {
                String reasons = status.ready() ? "no leader confirmed it" : String.join("; ", status.notReady());
                String message = "not ready: " + reasons + ": " + backend.describeState() + ", after "
                        + TimeText.rounded(TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - start));
                ErrorCode code = Objects.requireNonNullElse(status.notReadyCode(), ErrorCode.NO_LEADER);
                throw new NoLeaderException(ErrorCause.of(code), message, failure);
            }
            clock.sleepUntil(clock.nanoTime() + POLL_INTERVAL_NANOS);
        }
    }

    @Override
    public void addListener(NodeListener listener) {
        relay.add(listener);
    }

    @Override
    public void removeListener(NodeListener listener) {
        relay.remove(listener);
    }

    @Override
    public void close() {
        close(true);
    }

    /** Like {@link #close()}, but the backend stops as in a crash. For tests. */
    public void crash() {
        close(false);
    }

    private void close(boolean graceful) {
        if (!lifecycle.beginClose()) {
            if (!workers.isHandlerThread()) { // the first close waits for handlers
                lifecycle.awaitClosed();
            }
            return;
        }

        Supplier<RuntimeException> exception = this::closedException;
        try {
            if (graceful) {
                announceClosing();
                workers.closeAll();
                progressWriters.flushAll();
            }
            lifecycle.stop(exception);
            outcomes.stopAll(exception);
            whenClosed.forEach(Runnable::run);
            consumers.stop(exception);

            if (graceful) {
                consumers.finish(exception);
                backend.close();
            } else {
                backend.crash();
            }
        } finally {
            consumers.abandon(exception);
            relay.close();
            threads.close();
            fetchedHeap.close();
            lifecycle.finishClose();
        }
    }

    private ClosedException closedException() {
        return new ClosedException("node " + id() + " is closed");
    }

    private void failed(Throwable cause) {
        Supplier<RuntimeException> exception = () -> new NodeFailedException(
                "node " + configuredId + " stopped after a fatal error: " + cause + "; close it, and check its log",
                cause);
        lifecycle.stop(exception);
        outcomes.stopAll(exception);
        Calls.whenDone(started, (callers, never) -> {
            callers.stop(exception);
            callers.abandon(exception);
        });
    }

    /** Throws the exception that calls get if the node is closed or has failed. */
    protected final void checkRunning() {
        lifecycle.checkRunning();
    }

    boolean isClosed() {
        return lifecycle.isClosed();
    }

    /** Starts a worker that stops when its handle is closed. */
    <T> Worker subscribe(HandleState handle, WorkSource<T> source, WorkerOptions options, Work<T> work) {
        return workers.start(
                source,
                options,
                work,
                handle.lifecycle,
                () -> lifecycle.isClosing() ? this::closedException : handle.closing());
    }

    Lock senderLock(String queue) {
        return senderLocks.get(Math.floorMod(queue.hashCode(), senderLocks.size()));
    }

    long depth(String queue) {
        ReplicatedQueueStats stats = backend.queueStats(queue);
        return stats == null ? 0 : stats.depth();
    }

    QueueSettings settings(String queue) {
        return SettingValues.toPublic(settingValues(queue));
    }

    ReplicatedQueueStats.Settings settingValues(String queue) {
        ReplicatedQueueStats stats = backend.queueStats(queue);
        return stats == null ? ReplicatedQueueStats.Settings.INITIAL : stats.settings();
    }

    /**
     * Returns whether the state machine validates settings, sends and deletions itself. While a member runs an older
     * release, this node validates before submitting, which can race with other commands.
     */
    boolean stateMachineValidates() {
        return backend.supports(Feature.REPLICATED_VALIDATION);
    }

    protected final <V extends @Nullable Object> CompletableFuture<V> onCallbackThread(CompletableFuture<V> inner) {
        return Calls.completeOn(inner, threads);
    }

    protected final long deadline(Duration timeout) {
        Duration bounded = timeout.compareTo(Duration.ofDays(365)) > 0 ? Duration.ofDays(365) : timeout;
        return clock.nanoTime() + (bounded.isNegative() ? 0 : bounded.toNanos());
    }

    @Override
    public String toString() {
        return "node " + id();
    }
}
