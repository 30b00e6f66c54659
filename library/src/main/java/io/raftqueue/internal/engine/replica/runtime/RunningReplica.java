package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.ClosedException;
import io.raftqueue.JoinOutcome;
import io.raftqueue.MemberStatus;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeOptions;
import io.raftqueue.NodeStatus;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Role;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.engine.jgroups.raft.HostNode;
import io.raftqueue.internal.engine.log.EncodedState;
import io.raftqueue.internal.engine.log.MissingBodiesException;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.replica.ReplicaEvents;
import io.raftqueue.internal.engine.replica.ReplicaFacade;
import io.raftqueue.internal.engine.replica.TakeLedger;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.engine.replica.capacity.Growth;
import io.raftqueue.internal.engine.replica.status.ClusterEventLog;
import io.raftqueue.internal.engine.replica.status.DeadLetterMonitor;
import io.raftqueue.internal.engine.replica.status.DropMonitor;
import io.raftqueue.internal.engine.replica.status.FullQueueMonitor;
import io.raftqueue.internal.engine.replica.status.PublishedStatus;
import io.raftqueue.internal.engine.replica.status.QueueStatsTable;
import io.raftqueue.internal.engine.replica.status.ReplicaView;
import io.raftqueue.internal.engine.replica.status.ShortageMonitor;
import io.raftqueue.internal.model.backend.BodyUnavailableException;
import io.raftqueue.internal.model.backend.CallFuture;
import io.raftqueue.internal.model.backend.EarlyLeases;
import io.raftqueue.internal.model.backend.HeaderSizes;
import io.raftqueue.internal.model.backend.JoinedAcks;
import io.raftqueue.internal.model.backend.OpenCall;
import io.raftqueue.internal.model.backend.QueueMap;
import io.raftqueue.internal.model.backend.Waiters;
import io.raftqueue.internal.model.backend.WorkerActivity;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.QueueUsage;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.SubscriberReport;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.model.spi.VoterStatus;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A replica on real disks, sockets and threads: a {@link ReplicaFacade} in the JGroups stack of {@link ReplicaStack}. */
final class RunningReplica implements Replica, ReplicaEvents, HostNode {
    private static final Logger LOG = LoggerFactory.getLogger(RunningReplica.class);
    private static final long NO_DEADLINE_NANOS = TimeUnit.DAYS.toNanos(3_650);
    private static final long MEMBERSHIP_GRACE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long GRACEFUL_SHUTDOWN_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

    private final List<NodeListener> listeners;
    final ReplicaStack stack;
    final ReplicaFacade core;
    private final PublishedStatus published;
    private final Lifecycle lifecycle;
    private final List<Consumer<String>> arrivals = new CopyOnWriteArrayList<>();
    /** Times out calls independently of the Raft thread. */
    private final ScheduledExecutorService deadlines;

    private final Clock clock;
    private final EarlyLeases<Submission> earlyLeases =
            new EarlyLeases<>(this, this::refusesSends, Submission::command, this::enqueue);
    private final JoinedAcks<Submission> joinedAcks = new JoinedAcks<>(earlyLeases::submit);
    private final HeapBudget heap;
    private final Supervisor supervisor;

    /** Null until the constructor has started the Raft thread, which may make calls before that. */
    private volatile @Nullable CallTimeouts timeouts;

    private final NodeOptions options;
    private final FullQueueMonitor fullQueues = new FullQueueMonitor(this::largestTenants);
    private final DropMonitor drops = new DropMonitor();
    private final ShortageMonitor shortageLog = new ShortageMonitor();
    private final DeadLetterMonitor deadLetters = new DeadLetterMonitor();

    /** Confined to the thread of the event log. */
    private long monitoredVersion;

    /** Confined to the thread of the event log. */
    private @Nullable ReplicaView monitoredView;

    private final ClusterEventLog eventLog;
    private final AtomicBoolean callsFailed = new AtomicBoolean();
    private final AtomicBoolean tearingDown = new AtomicBoolean();
    private final BlockingStay stay;
    private volatile Supplier<WorkerActivity> workers = () -> WorkerActivity.IDLE;

    RunningReplica(NodeOptions options, TransportChoice transport, Timing timing, HeapBudget heap, int voters) {
        this.heap = heap;
        this.supervisor = new Supervisor(options.id().isEmpty() ? "node" : options.id());
        this.clock = timing.clock();
        this.listeners = options.listeners();
        this.stack = Uninterruptible.supply(
                "raftqueue-start",
                () -> ReplicaStack.open(options, transport, timing, heap, voters, supervisor, this, this, this::fail));
        this.core = stack.core;
        this.options = options;
        this.published = core.status();
        this.lifecycle = published.lifecycle();
        Uninterruptible.run("raftqueue-start", this::connect);
        this.deadlines = clock.newScheduler(supervisor.threads("raftqueue-deadlines-" + id()));
        var callTimeouts = new CallTimeouts(core.calls(), this::describeNode, clock, deadlines, supervisor);
        this.timeouts = callTimeouts;
        callTimeouts.schedule();
        this.stay = new BlockingStay(id(), core, stack.raft, clock, deadlines);
        awaitFirstStatus();
        this.eventLog = new ClusterEventLog(
                id(), published::status, this::voterStatus, stack::connectionProblem, this::runMonitors, clock);
        eventLog.start(this::isStatusUnchanged);
        supervisor.onRecovery(this::recover);
        supervisor.start();
    }

    @Override
    public void callOpened() {
        CallTimeouts started = timeouts;
        if (started != null) {
            started.schedule();
        }
    }

    /** The replicated state is not repaired: if the Raft thread ran out of memory, the node has failed. */
    private void recover() {
        Throwable failure = lifecycle.failure();
        if (failure != null) {
            tearDown(failure);
        }
        Objects.requireNonNull(timeouts).restart();
        stack.restartThreads();
        core.calls().failLostCompletions(supervisor.incident());
    }

    @Override
    public HeapBudget heap() {
        return heap;
    }

    @Override
    public Supervisor supervisor() {
        return supervisor;
    }

    private boolean isStatusUnchanged() {
        ReplicaView previous = monitoredView;
        monitoredView = published.view();
        return published.isCurrent(previous, clock.nanoTime());
    }

    private void runMonitors(NodeStatus status) {
        long now = clock.nanoTime();
        core.checkClocks(status, clock.currentTimeMillis(), now);
        QueueStatsTable.Changes changes = queueStatsTable().changesSince(monitoredVersion);
        if (changes.complete() || !changes.deleted().isEmpty()) {
            fullQueues.forget(queue -> queueStats(queue) == null);
            drops.forget(queue -> queueStats(queue) == null);
            deadLetters.forget(queue -> queueStats(queue) == null);
        }
        fullQueues.check(status, changes.changed(), now);
        drops.check(status.ready(), changes.changed(), now);
        deadLetters.check(status, changes.changed(), now);
        shortageLog.check(shortages(), now);
        monitoredVersion = changes.version();
    }

    private void connect() {
        try {
            stack.connect();
        } catch (RuntimeException e) {
            stack.close();
            throw e;
        }
    }

    @Override
    public void start() {
        stack.raft.start(supervisor.threads("raftqueue-raft-" + id()), core.processor());
    }

    @Override
    public void stop() {
        stack.raft.stop();
        if (!lifecycle.isClosing()) { // otherwise callers would wait for a node that only appears to be running
            fail(new IllegalStateException("its JGroups channel was closed"));
        }
    }

    /**
     * Waits until the status reflects the data directory. Before that, a member would look like a node without a
     * cluster.
     */
    private void awaitFirstStatus() {
        CompletableFuture<Void> known = new CompletableFuture<>();
        Runnable post = () -> {
            core.publishStatus(clock.nanoTime(), true);
            known.complete(null);
        };
        stack.raft.execute(post, () -> known.complete(null));
        known.join();
    }

    @Override
    public void batchEnded(long now) {
        core.publishStatus(now, false);
        String disk = core.pollDiskReport();
        if (disk != null) {
            notifyListeners(l -> l.diskTrouble(disk));
        }
    }

    @Override
    public void stillIdle(long now) {
        published.confirm(now);
    }

    @Override
    public String id() {
        return stack.id();
    }

    @Override
    public Clock clock() {
        return clock;
    }

    @Override
    public @Nullable NodeTls tls() {
        return stack.tls;
    }

    @Override
    public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<@Nullable Result> late) {
        Growth growth = Growth.of(command, core::queueStats);
        Submission call = submission(command, growth, late, deadlineNanos);
        if (admit(call, core.rejection(true))) {
            joinedAcks.submit(call, command);
        }
        return call.caller;
    }

    private Submission submission(Command command, Growth growth, Consumer<@Nullable Result> late, long deadlineNanos) {
        command.checkNames();
        return new Submission(command, growth, new CallFuture<>(), late, deadlineNanos, clock.nanoTime());
    }

    @Override
    public List<CompletableFuture<Result>> submitTogether(List<Command> commands, long deadlineNanos) {
        List<CompletableFuture<Result>> results = new ArrayList<>(commands.size());
        List<Submission> admitted = new ArrayList<>(commands.size());
        try {
            for (Command command : commands) {
                Growth growth = Growth.of(command, core::queueStats);
                Submission call = submission(command, growth, ignored -> {}, deadlineNanos);
                results.add(call.caller);
                if (admit(call, core.rejection(true))) {
                    admitted.add(call);
                }
            }
        } catch (RuntimeException | Error e) {
            // The Raft thread never sees these calls, so nothing else would release their shares.
            admitted.forEach(this::onDropped);
            throw e;
        }
        earlyLeases.submit(admitted);
        return results;
    }

    private void enqueue(List<Submission> calls, int due) {
        stack.raft.submit(() -> calls.forEach(core::submit), () -> calls.forEach(this::onDropped), due);
    }

    private boolean refusesSends() {
        return published.view().disks().storageFull();
    }

    @Override
    public void offerEarlyLeases(Waiters waiters) {
        earlyLeases.register(waiters);
    }

    @Override
    public void joinAcks(Runnable submissions) {
        joinedAcks.during(submissions);
    }

    /**
     * Passes a call to the Raft thread, unless it is rejected.
     *
     * @param task receives the call on that thread, and starts or queues it
     */
    private <T, C extends OpenCall<T>> CompletableFuture<T> enter(
            C call, @Nullable RaftQueueException rejection, Consumer<C> task) {
        if (admit(call, rejection)) {
            stack.raft.execute(() -> task.accept(call), () -> onDropped(call));
        }
        return call.caller;
    }

    /** Returns whether the call is admitted. If not, it has been failed. */
    private boolean admit(OpenCall<?> call, @Nullable RaftQueueException rejection) {
        if (lifecycle.isClosing() || lifecycle.failure() != null) {
            call.caller.completeExceptionally(closedException());
        } else if (rejection != null) {
            call.caller.completeExceptionally(rejection);
        } else {
            return core.calls().admit(call);
        }
        return false;
    }

    /** Fails a call that was still queued when the Raft thread stopped. */
    private void onDropped(OpenCall<?> call) {
        call.reject(closedException());
    }

    @Override
    public <T> @Nullable T unwrap(Class<T> type, Executor callbacks) {
        return stack.channel.unwrap(type, callbacks);
    }

    @Override
    public QueueMap queueMap() {
        return stack.channel.queueMap();
    }

    @Override
    public Map<String, Object> protocolBeans() {
        return stack.channel.protocolBeans();
    }

    @Override
    public CompletableFuture<byte[]> append(byte[] batch) {
        // The batch's sender, epoch and serial are ignored: the state would reject them, or mistake them for this
        // node's. The messages are views of the array, which the application may reuse.
        List<Command> commands = CommandCodec.decode(batch.clone()).commands();
        RuntimeException rejection = HandleBatch.rejection(commands, options);
        if (rejection != null) {
            return CompletableFuture.failedFuture(rejection);
        }
        Role role = status().role();
        if (role != Role.LEADER) { // as in jgroups-raft, whose programs may count on it
            return CompletableFuture.failedFuture(
                    role == Role.SHUTDOWN
                            ? closedException()
                            : new NoLeaderException("not applied: not leader (" + describeNode() + ")"));
        }
        return HandleBatch.combineResults(
                submitTogether(commands, clock.nanoTime() + options.deadline().toNanos()));
    }

    @Override
    public CompletableFuture<EncodedState> state() {
        return read(core::encodeState);
    }

    @Override
    public CompletableFuture<Boolean> skipTimeTo(long millis) {
        return read(() -> core.skipTimeTo(millis));
    }

    /** Reads on the Raft thread what only that thread may read. */
    private <T> CompletableFuture<T> read(Supplier<T> reading) {
        long now = clock.nanoTime();
        long deadline = now + options.deadline().toNanos();
        return enter(OpenCall.<T>read(new CallFuture<>(), deadline, now), null, call -> {
            if (call.begin()) {
                call.caller.complete(reading.get());
            }
        });
    }

    @Override
    public int formatLevel() {
        return core.formatLevel();
    }

    @Override
    public int assumedFormatLevel() {
        return core.assumedFormatLevel();
    }

    @Override
    public CompletableFuture<Void> readBarrier(long deadlineNanos) {
        return enter(
                OpenCall.read(new CallFuture<>(), deadlineNanos, clock.nanoTime()),
                core.rejection(false),
                core::readBarrier);
    }

    @Override
    public String describeNode() {
        return published.describeNode();
    }

    /** Returns the exception for calls after this replica has closed or failed. */
    private RaftQueueException closedException() {
        Throwable cause = lifecycle.failure();
        return cause != null
                ? new NodeFailedException(
                        "not applied: node " + id() + " stopped: " + cause.getMessage()
                                + "; close it, fix the cause and start it again",
                        cause)
                : new ClosedException("not applied: node " + id() + " is closed");
    }

    @Override
    public @Nullable ReplicatedQueueStats queueStats(String queue) {
        return core.queueStats(queue);
    }

    @Override
    public List<ReplicatedQueueStats> allQueueStats() {
        return core.allQueueStats();
    }

    @Override
    public QueueStatsTable queueStatsTable() {
        return core.queueStatsTable();
    }

    @Override
    public CompletableFuture<List<SubscriberReport>> subscribers(String queue, long deadlineNanos) {
        return readBarrier(queue, deadlineNanos)
                .thenApply(upToDate -> SubscriberReport.of(queue, core::queueStats, core::refusesSends));
    }

    @Override
    public boolean refusesSends(String queue) {
        return core.refusesSends(queue);
    }

    @Override
    public boolean refusesSendsForDisk(String queue) {
        return core.refusesSendsForDisk(queue);
    }

    @Override
    public QueueUsage usage(String queue) {
        return core.usage(queue);
    }

    @Override
    public List<Shortage> shortages() {
        return published.view().usage().shortages();
    }

    @Override
    public boolean refusesLeases(ReplicatedQueueStats queue) {
        return core.refusesLeases(queue.name());
    }

    @Override
    public CompletableFuture<Messages> messages(String queue, Set<StoredState> states, long fromId, int limit) {
        return read(() -> core.messages(queue, states, fromId, limit));
    }

    @Override
    public CompletableFuture<Messages> select(String queue, Selection selection) {
        return read(() -> core.select(queue, selection));
    }

    @Override
    public CompletableFuture<List<TenantStats>> tenants(String queue, int limit, long deadlineNanos) {
        return readBarrier(deadlineNanos).thenCompose(upToDate -> read(() -> core.tenants(queue, limit)));
    }

    @Override
    public CompletableFuture<List<TenantStats>> largestTenants(String queue) {
        return read(() -> core.tenants(queue, LARGEST_TENANTS));
    }

    @Override
    public CompletableFuture<List<StoredOutcome>> outcomes(List<OutcomeLookup> lookups) {
        return read(() -> core.outcomes(lookups));
    }

    @Override
    public CompletableFuture<Boolean> hasApplied(long session, long request) {
        return read(() -> core.hasApplied(session, request));
    }

    @Override
    public CompletableFuture<List<StoredOutcome>> awaitOutcomes(List<OutcomeLookup> lookups) {
        var caller = new CompletableFuture<List<StoredOutcome>>();
        stack.raft.execute(
                () -> core.awaitOutcomes(lookups, caller), () -> caller.completeExceptionally(closedException()));
        return caller;
    }

    @Override
    public TakeLedger takeLedger() {
        return core.takeLedger();
    }

    @Override
    public long secret() {
        return core.secret();
    }

    @Override
    public MessageBody body(long queueUid, long id) {
        byte[] stored;
        try {
            stored = stack.log.body(queueUid, id);
        } catch (MissingBodiesException damage) {
            throw BodyUnavailableException.forCaller(id(), damage);
        }
        if (stored == null) {
            throw new IllegalStateException("the body of message " + id + " is no longer stored on node " + id()
                    + ": it was taken too long ago");
        }
        return MessageCodec.decode(stored);
    }

    @Override
    public @Nullable MessageBody cachedBody(long queueUid, long id) {
        byte[] stored = stack.log.cachedBody(queueUid, id);
        return stored == null ? null : MessageCodec.decode(stored);
    }

    @Override
    public HeaderSizes headerSizes() {
        return core.headerSizes();
    }

    @Override
    public void releaseBodies(Result.Taken taken) {
        core.releaseBodies(taken);
    }

    @Override
    public void onArrival(Consumer<String> listener) {
        arrivals.add(listener);
    }

    @Override
    public NodeStatus status() {
        return published.status();
    }

    @Override
    public VoterStatus voterStatus() {
        return published.view().cluster().voters();
    }

    @Override
    public @Nullable UUID clusterId() {
        return published.view().cluster().id();
    }

    @Override
    public boolean hasLeader() {
        return published.hasLeader();
    }

    @Override
    public void requestJoin(String raftAddress) {
        HostPort.parse("raftAddress", raftAddress, HostPort.Use.CONNECT);
        stack.raft.execute(() -> core.requestJoin(raftAddress), () -> {});
    }

    @Override
    public CompletableFuture<JoinOutcome> join(String id, String raftAddress, long deadlineNanos) {
        HostPort.parse("raftAddress", raftAddress, HostPort.Use.CONNECT);
        Name.checkedNodeId(id);
        return membership(Admin.Kind.JOIN, id, raftAddress, false, deadlineNanos);
    }

    @Override
    public CompletableFuture<Void> remove(String id, boolean force, long deadlineNanos) {
        Name.checkedNodeId(id);
        return membership(Admin.Kind.REMOVE, id, "", force, deadlineNanos).thenApply(done -> null);
    }

    @Override
    public void transferLeadership(String id) {
        stack.raft.execute(() -> core.transferLeadership(id), () -> {});
    }

    private CompletableFuture<JoinOutcome> membership(
            Admin.Kind kind, String id, String raftAddress, boolean force, long deadlineNanos) {
        // At the deadline the Raft thread fails the call and reports its progress. This later timeout covers a blocked
        // Raft thread.
        long end = deadlineNanos + MEMBERSHIP_GRACE_NANOS;
        var change = new OpenCall<JoinOutcome>(new CallFuture<>(), ignored -> {}, 0, true, end, clock.nanoTime());
        return enter(change, null, call -> {
            if (call.begin()) {
                core.changeMembership(kind, id, raftAddress, force, call.caller, deadlineNanos);
            }
        });
    }

    @Override
    public CompletableFuture<Void> snapshot() {
        long now = clock.nanoTime();
        return enter(OpenCall.read(new CallFuture<>(), now + NO_DEADLINE_NANOS, now), null, call -> {
            if (call.begin()) {
                core.snapshot(call.caller);
            }
        });
    }

    @Override
    public void backup(OutputStream to) throws IOException, InterruptedException {
        core.backup(to, clock, this::closedException);
    }

    @Override
    public void roleChanged(Role from, Role to, long term) {
        core.publishStatus(clock.nanoTime(), true);
        stack.channel.roleChanged(to);
        notifyListeners(l -> l.roleChanged(from, to, term));
    }

    @Override
    public void leaderChanged(@Nullable String leaderId, long term) {
        if (leaderId != null) {
            published.countLeaderChange();
        }
        core.publishStatus(clock.nanoTime(), true);
        notifyListeners(l -> l.leaderChanged(leaderId, term));
    }

    @Override
    public void membersChanged() {
        core.publishStatus(clock.nanoTime(), true);
        List<MemberStatus> members = published.status().members();
        notifyListeners(l -> l.membersChanged(members));
    }

    @Override
    public void changedAutomatically(VoterStatus.Change change) {
        ClusterEventLog.logChange(id(), change);
        membersChanged();
    }

    @Override
    public void queuesChanged() {
        notifyListeners(NodeListener::queuesChanged);
    }

    @Override
    public void queueFull(String queue) {
        notifyListeners(l -> l.queueFull(queue));
    }

    @Override
    public void messagesAvailable(String queue) {
        for (Consumer<String> listener : arrivals) {
            try {
                listener.accept(queue);
            } catch (RuntimeException | Error e) {
                if (!supervisor.handles(e)) {
                    LOG.error("a listener for messages of queue {} failed", queue, e);
                }
            }
        }
    }

    @Override
    public void reportWorkers(Supplier<WorkerActivity> activity) {
        workers = activity;
    }

    @Override
    public WorkerActivity workerActivity() {
        return workers.get();
    }

    @Override
    public void announceClosing() {
        stack.raft.execute(core::announceClosing, () -> {});
    }

    @Override
    public void limitStay(long deadlineNanos) {
        stay.limit(deadlineNanos);
    }

    /** Terminates the Raft thread by throwing the exception. */
    @Override
    public void fatal(RuntimeException cause) {
        throw cause;
    }

    private void notifyListeners(Consumer<NodeListener> event) {
        listeners.forEach(event);
    }

    /** Fails the node. Called by the Raft thread before it terminates, or by the log. */
    private void fail(Throwable cause) {
        if (lifecycle.fail(cause)) {
            try {
                tearDown(cause);
            } catch (OutOfMemoryError e) {
                supervisor.report(e);
            }
        }
    }

    private void tearDown(Throwable cause) {
        if (!tearingDown.compareAndSet(false, true)) {
            return;
        }
        try {
            LOG.debug("node {} stops", id(), cause);
            stack.tearDown(() -> {
                if (supervisor.handles(cause)) {
                    Supervisor.awaitMemory();
                }
                failCalls("this node stopped: " + cause.getMessage());
                releaseCallers(); // also if an earlier attempt ran out of memory halfway
                stack.deleteFilesIfRejected(cause);
                Throwable explained = core.processor().explain(cause); // in case it struck another thread
                notifyListeners(l -> l.failed(explained));
            });
        } catch (OutOfMemoryError e) {
            tearingDown.set(false);
            throw e;
        }
    }

    /**
     * Fails all calls, once, although both closing and a failure may call this. The Raft thread, which owned them, has
     * stopped.
     */
    private void failCalls(String reason) {
        if (!callsFailed.compareAndSet(false, true)) {
            return;
        }
        core.failCalls(this::closedException, reason);
        releaseCallers();
    }

    /** The part of the shutdown that does not need the Raft thread, which may still be blocked on the disk. */
    private void releaseCallers() {
        core.calls().close(this::closedException);
        if (supervisor.isRecoveryPending()) {
            core.calls().failLostCompletions(supervisor.incident());
        }
        stack.channel.roleChanged(Role.SHUTDOWN);
    }

    @Override
    public void close() {
        close(true, CLOSE_TIMEOUT);
    }

    @Override
    public void crash() {
        close(false, CLOSE_TIMEOUT);
    }

    /**
     * @param timeout how long to wait for a hung disk; closing then continues in the background
     */
    void close(boolean graceful, Duration timeout) {
        if (!lifecycle.beginClose()) {
            lifecycle.awaitClosed();
        } else if (stack.isTeardownThread()) {
            shutDown(graceful);
        } else {
            if (graceful && lifecycle.failure() == null) {
                stay.untilNotNeeded();
            }
            var inTime = new CompletableFuture<Boolean>();
            var unused = deadlines.schedule(
                    () -> {
                        inTime.complete(false);
                    },
                    timeout.toNanos(),
                    TimeUnit.NANOSECONDS);
            if (!Uninterruptible.supply("raftqueue-close-" + id(), () -> shutDown(graceful), inTime)) {
                LOG.warn(
                        "node {} is still blocked on its disk; its directory stays in use until the disk responds",
                        id());
                releaseCallers();
                lifecycle.finishClose();
            }
        }
    }

    private boolean shutDown(boolean graceful) {
        try {
            if (graceful && lifecycle.failure() == null) {
                shutDownGracefully();
            }
            eventLog.close();
            stack.close();
            return true;
        } finally {
            failCalls("this node was closed");
            supervisor.close();
            deadlines.shutdownNow();
            lifecycle.finishClose();
        }
    }

    /** Finishes in-flight calls and transfers leadership, so that the others need not wait for an election timeout. */
    private void shutDownGracefully() {
        long deadline = clock.nanoTime() + GRACEFUL_SHUTDOWN_NANOS;
        CompletableFuture<Void> left = new CompletableFuture<>();
        stack.raft.execute(() -> stack.shutDownGracefully(deadline, left), () -> left.complete(null));
        // The Raft thread observes the deadline itself, unless it is blocked.
        var unused = deadlines.schedule(
                () -> {
                    left.completeExceptionally(new TimeoutException());
                },
                GRACEFUL_SHUTDOWN_NANOS + TimeUnit.SECONDS.toNanos(1),
                TimeUnit.NANOSECONDS);
        try {
            left.get();
        } catch (ExecutionException late) {
            LOG.debug("node {} stops without completing its graceful shutdown", id(), late);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
