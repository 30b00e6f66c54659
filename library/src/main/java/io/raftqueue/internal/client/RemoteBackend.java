package io.raftqueue.internal.client;

import io.raftqueue.ClosedException;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.heap.HeapShare;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.client.http.ServerAddress;
import io.raftqueue.internal.model.backend.CallFuture;
import io.raftqueue.internal.model.backend.ClientBackend;
import io.raftqueue.internal.model.backend.HeaderSizes;
import io.raftqueue.internal.model.backend.JoinedAcks;
import io.raftqueue.internal.model.backend.OpenCall;
import io.raftqueue.internal.model.backend.OpenCalls;
import io.raftqueue.internal.model.backend.OutcomeSource;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.RedriveProgress;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.SubscriberReport;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.CommandChecks;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.model.protocol.ServerInfo;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** The backend of a client, which reaches the cluster through its servers. */
public final class RemoteBackend implements ClientBackend, OutcomeSource {
    private static final long TICK_MILLIS = 20;
    private static final long WATCH_RETRY_MILLIS = 1_000;
    private static final long SHUTDOWN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(6);

    /** A periodic stats request finds messages to take, and tells a dead server from a long poll of a cluster before 0.6.0. */
    private static final long PROBE_INTERVAL_MILLIS = 2_000;

    /** An application that has asked whether the client is ready will ask again, so probes continue for this long. */
    private static final long HEALTH_CHECKS_NANOS = TimeUnit.MINUTES.toNanos(2);

    private static final long MIN_HEALTH_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Reading stats older than this triggers a refresh. */
    private static final long MAX_STATS_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Longer than a long poll, after which the stats of its queues are refreshed anyway. */
    private static final long MAX_RECENT_STATS_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(Demands.POLL_MILLIS + 2_000);

    private final String name;
    private final Duration deadline;
    private final HeapShare heap = HeapBudget.ofThisProcess().share();
    private final Clock clock;
    private final ScheduledExecutorService timer;
    private final OpenCalls calls;
    private final Lifecycle lifecycle = new Lifecycle();
    private final ClientThreads threads;
    private final Servers servers;
    private final QueueStatsCache queues = new QueueStatsCache();
    private final BodyCache bodies = new BodyCache(MemoryLimits.ofThisProcess().browsedBodies());
    private final HeaderSizes headerSizes =
            new HeaderSizes(queues::stats, heap.budget().heap());
    private final JoinedAcks<CommandCall> joinedAcks = new JoinedAcks<>(this::send);
    private final Supervisor supervisor;
    private volatile Requests requests;
    private volatile Future<?> probes;
    private final AtomicBoolean tickScheduled = new AtomicBoolean();
    private final Runnable tickTask = DaemonThreads.repeatable(this::tick);
    private final List<BiConsumer<String, Supplier<RuntimeException>>> rejectionListeners =
            new CopyOnWriteArrayList<>();
    private final AtomicBoolean checkingHealth = new AtomicBoolean();
    private final Set<String> refreshing = ConcurrentHashMap.newKeySet();

    /**
     * Servers accept client commands only when all members support level 6, although a server that has just started may
     * report less.
     */
    private volatile int level = Feature.JAVA_CLIENTS.level();

    private volatile boolean levelKnown;

    private volatile long secret;
    private volatile String serverStatus = "";
    private volatile long healthCheckedAt;
    private volatile long healthWantedUntil;
    private volatile @Nullable Long shutdownDeadline;

    /**
     * Creates a backend that connects on first use.
     *
     * @param name the client's name, for threads and messages
     * @param deadline the timeout for calls that have none
     * @param tls null for plain HTTP
     * @param token called for each request; returns null for no token
     */
    public RemoteBackend(
            String name,
            Duration deadline,
            List<ServerAddress> servers,
            @Nullable Supplier<SSLContext> tls,
            Supplier<@Nullable String> token,
            Clock clock) {
        this.name = name;
        this.deadline = deadline;
        this.clock = clock;
        this.healthWantedUntil = clock.nanoTime();
        this.healthCheckedAt = healthWantedUntil - MIN_HEALTH_CHECK_INTERVAL_NANOS;
        this.supervisor = new Supervisor(name);
        this.timer = clock.newScheduler(supervisor.threads("raftqueue-" + name + "-deadlines"));
        this.calls = new OpenCalls(name, heap, this::scheduleTick, this::timeoutCode);
        this.threads = new ClientThreads("raftqueue-" + name + "-http", supervisor);
        this.servers = new Servers(servers, tls, token, new ClusterBinding(this::forgetCluster), threads, clock, timer);
        this.requests = newRequests();
        this.probes = scheduleProbes();
        supervisor.onRecovery(this::recover);
        supervisor.start();
    }

    private Requests newRequests() {
        return new Requests(
                new RequestSender(servers, lifecycle, supervisor, threads, this::onFetchResponse),
                new ReadBarrierBatcher(servers, this::onResponse),
                new DemandPolls(servers, lifecycle, threads, timer, queues, this::onFetchResponse),
                new QueueWatcher(servers, lifecycle, timer, queues, this::onWatchEnded),
                ConcurrentHashMap.newKeySet(),
                new OutcomePolls(servers, lifecycle, 0),
                new OutcomePolls(servers, lifecycle, Demands.HEARTBEAT_MILLIS));
    }

    private Future<?> scheduleProbes() {
        return timer.scheduleWithFixedDelay(
                DaemonThreads.repeatable(this::probe),
                PROBE_INTERVAL_MILLIS,
                PROBE_INTERVAL_MILLIS,
                TimeUnit.MILLISECONDS);
    }

    /** Ticks run only while there are calls, so that an idle client costs its process nothing. */
    private void scheduleTick() {
        if (!tickScheduled.get() && tickScheduled.compareAndSet(false, true)) {
            try {
                var unused = timer.schedule(tickTask, TICK_MILLIS, TimeUnit.MILLISECONDS);
            } catch (VirtualMachineError e) {
                supervisor.report(e);
                throw e;
            }
        }
    }

    /** Fails the calls in progress and starts afresh. The old long polls return what they have leased. */
    private void recover() {
        probes.cancel(false);
        probes = scheduleProbes();
        tickScheduled.set(false); // its task may have been lost. If not, both run until the client is idle
        scheduleTick();
        requests.commands().discard(this::recoveryException);
        requests.demands().discard();
        calls.failAll(this::recoveryException, supervisor.incident());
        calls.failLostCompletions(supervisor.incident());
        checkingHealth.set(false);
        refreshing.clear();
        requests = newRequests();
    }

    private OverloadedException recoveryException() {
        return new OverloadedException(
                ErrorCause.of(ErrorCode.HEAP_FULL),
                "not applied: the JVM of " + name + " " + supervisor.incident() + "; retry is safe");
    }

    @Override
    public Supervisor supervisor() {
        return supervisor;
    }

    private void tick() {
        tickScheduled.set(false);
        if (calls.isEmpty() && requests.commands().isIdle()) {
            return;
        }
        scheduleTick();
        calls.tick(clock.nanoTime(), this::describeState);
        if (requests.commands().tick()) {
            checkHealth(); // tells a request that cannot pass from an outage
        }
    }

    private void probe() {
        requests.watcher().queues().forEach(this::refresh);
        requests.watched().forEach(watch -> refresh(watch.queue()));
        if (clock.nanoTime() - healthWantedUntil < 0) {
            checkHealth();
        }
    }

    /** Contacts a server in the background, unless the client knows from recent requests that it is healthy. */
    private void checkHealth() {
        long now = clock.nanoTime();
        boolean known = servers.lastError().isEmpty() && now - servers.respondedAt() < MIN_HEALTH_CHECK_INTERVAL_NANOS;
        if (!known && now - healthCheckedAt >= MIN_HEALTH_CHECK_INTERVAL_NANOS && !checkingHealth.getAndSet(true)) {
            healthCheckedAt = now;
            var unused = requestStats(null, now + deadline.toNanos())
                    .whenComplete((done, failure) -> checkingHealth.set(false));
        }
    }

    private void forgetCluster() {
        secret = 0;
        serverStatus = "";
        queues.clear();
    }

    private void onFetchResponse(ServerReply reply) {
        bodies.received(reply.response());
        onResponse(reply);
    }

    private void onResponse(ServerReply reply) {
        updateServerState(reply);
        queues.update(reply);
    }

    private void updateServerState(ServerReply reply) {
        ProtocolResponse response = reply.response();
        level = Math.max(Feature.JAVA_CLIENTS.level(), response.level());
        levelKnown = true;

        if (response.secret() != 0) {
            secret = response.secret();
        }
        if (!response.statusLine().isEmpty()) {
            serverStatus = response.statusLine();
        }
    }

    @Override
    public String id() {
        return name;
    }

    @Override
    public Clock clock() {
        return clock;
    }

    @Override
    public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<@Nullable Result> late) {
        command.checkNames();
        if (levelKnown && !servers.lastProtocol().canCarry(command, level)) {
            refresh(command.queue()); // finds out whether it has been upgraded
            return CompletableFuture.failedFuture(RequestSender.needsUpgrade(command, describeState()));
        }
        var call = new CommandCall(
                ClusterEpochs.bind(command, servers.binding.epoch().number()),
                CommandChecks.estimateBytes(command, queues::stats, headerSizes),
                late,
                deadlineNanos,
                clock.nanoTime());
        try {
            enqueue(call);
        } catch (VirtualMachineError e) {
            supervisor.report(e);
            throw e;
        }
        return call.caller;
    }

    private void enqueue(CommandCall call) {
        RequestSender sender = requests.commands();
        if (calls.admit(call)) {
            joinedAcks.submit(call, call.command);
        } else if (call.command.unwrap() instanceof DeliveryCommand.Ack && sender.hasPendingCallsOnThisThread()) {
            // The failed call is never sent, but takes its place in the order. A retry from another thread then follows
            // this thread's sends too.
            boolean unused = sender.add(List.of(call));
        }
    }

    private void send(List<CommandCall> together) {
        if (!requests.commands().add(together)) {
            together.forEach(call -> call.reject(lifecycle.isStopped() ? closedException() : recoveryException()));
        }
    }

    @Override
    public void joinAcks(Runnable submissions) {
        joinedAcks.during(submissions);
    }

    @Override
    public boolean hasPendingCallsOnThisThread() {
        return joinedAcks.holdsAny() || requests.commands().hasPendingCallsOnThisThread();
    }

    @Override
    public long clusterUid(long queueUid) {
        return ClusterEpochs.untag(queueUid, servers.binding.epoch().number());
    }

    /** Returns the number of the current {@link ClusterBinding.Epoch}. */
    public int clusterEpoch() {
        return servers.binding.epoch().number();
    }

    /** Returns what the last response said about the cluster. */
    public ServerInfo serverInfo() {
        return servers.info();
    }

    @Override
    public int formatLevel() {
        return level;
    }

    @Override
    public boolean knowsFormatLevel() {
        return levelKnown;
    }

    /** The level is unknown before the first response, so they are removed later, where they cannot be used. */
    @Override
    public boolean acceptsOptionalParts() {
        return true;
    }

    @Override
    public CompletableFuture<Void> readBarrier(long deadlineNanos) {
        return requestStats(null, deadlineNanos);
    }

    @Override
    public CompletableFuture<Void> readBarrier(String queue, long deadlineNanos) {
        return requestStats(queue, deadlineNanos);
    }

    private CompletableFuture<Void> requestStats(@Nullable String queue, long deadlineNanos) {
        OpenCall<Void> call = OpenCall.read(new CallFuture<>(), deadlineNanos, clock.nanoTime());
        if (lifecycle.isStopped()) {
            call.fail(closedException());
        } else if (calls.admit(call)) {
            try {
                requests.readBarriers().add(queue, call);
            } catch (VirtualMachineError e) {
                supervisor.report(e);
                throw e;
            }
        }
        return call.caller;
    }

    /**
     * Refreshes the stats unless a refresh is in flight. Runs on the timer, because this thread may hold a wait queue's
     * or worker's lock, and a fast response would notify the listeners on the requesting thread.
     */
    private void refresh(String queue) {
        if (!lifecycle.isStopped() && refreshing.add(queue)) {
            try {
                timer.execute(() -> {
                    var unused = requestStats(queue, clock.nanoTime() + deadline.toNanos())
                            .whenComplete((done, failure) -> refreshing.remove(queue));
                });
            } catch (VirtualMachineError e) {
                supervisor.report(e);
                throw e;
            }
        }
    }

    @Override
    public @Nullable ReplicatedQueueStats queueStats(String queue) {
        return statsWithin(queue, MAX_STATS_AGE_NANOS);
    }

    @Override
    public @Nullable ReplicatedQueueStats recentQueueStats(String queue) {
        return statsWithin(queue, MAX_RECENT_STATS_AGE_NANOS);
    }

    @Override
    public @Nullable ReplicatedQueueStats cachedQueueStats(String queue) {
        return queues.stats(queue);
    }

    /** The cache is not enough: it prefers the later of two requests, which a server may have executed first. */
    @Override
    public CompletableFuture<@Nullable ReplicatedQueueStats> queueStatsAfterOwnChanges(
            String queue, long deadlineNanos) {
        return readBarrier(queue, deadlineNanos)
                .<@Nullable ReplicatedQueueStats>thenApply(upToDate -> queues.stats(queue));
    }

    @Override
    public CompletableFuture<List<ReplicatedQueueStats>> sources(String queue, long deadlineNanos) {
        return !supports(Feature.SOURCES)
                ? CompletableFuture.completedFuture(List.of())
                : sendReadOnly(new ClientRequest.GetSources(queue), deadlineNanos - clock.nanoTime())
                        .thenApply(reply -> reply.response().queues().values().stream()
                                .filter(Objects::nonNull)
                                .toList());
    }

    private @Nullable ReplicatedQueueStats statsWithin(String queue, long maxAgeNanos) {
        if (queues.isOlder(queue, clock.nanoTime() - maxAgeNanos)) {
            refresh(queue);
        }
        return queues.stats(queue);
    }

    @Override
    public List<ReplicatedQueueStats> allQueueStats() {
        return queues.all();
    }

    /** Refreshes the stats of all queues that this client may browse, for {@link #allQueueStats}. */
    public CompletableFuture<Void> refreshAllStats() {
        return sendReadOnly(new ClientRequest.GetAllStats(), deadline.toNanos()).thenAccept(reply -> {
            updateServerState(reply);
            queues.replaceAll(reply);
        });
    }

    /** Sends a read-only request. */
    private CompletableFuture<ServerReply> sendReadOnly(ClientRequest request, long nanos) {
        long end = clock.nanoTime() + nanos;
        // The call times out by itself: an attempt on an unresponsive server may take far longer.
        OpenCall<ServerReply> call = OpenCall.read(new CallFuture<>(), end, clock.nanoTime());
        CompletableFuture<ServerReply> response = call.caller;
        if (calls.admit(call) && call.begin()) {
            servers.sendAsync(
                    new Exchange(null, clock),
                    request,
                    () -> !lifecycle.isStopped() && !response.isDone(),
                    (reply, failure) -> {
                        if (reply != null) {
                            response.complete(reply);
                        } else {
                            response.completeExceptionally(Objects.requireNonNull(failure));
                        }
                    });
        }
        return response.handle((reply, failure) -> {
            if (failure instanceof ClosedException
                    || (failure instanceof NoLeaderException && clock.nanoTime() - end >= 0)) {
                throw lifecycle.isStopped()
                        ? closedException()
                        : new NoLeaderException(
                                ErrorCause.of(timeoutCode(call.since)),
                                "no server responded in time; nothing was changed, retry is safe: " + describeState());
            } else if (failure != null) {
                throw failure instanceof CompletionException known ? known : new CompletionException(failure);
            }
            ClientFailure rejection = reply.response().failures().get(0);
            if (rejection != null) {
                throw rejection.exception();
            }
            return reply;
        });
    }

    @Override
    public CompletableFuture<Messages> messages(String queue, Set<StoredState> states, long fromId, int limit) {
        if (limit == 0) {
            ReplicatedQueueStats stats = queues.stats(queue);
            return CompletableFuture.completedFuture(
                    new Messages(stats == null ? 0 : stats.uid(), List.of(), 0, Map.of()));
        }
        return list(queue, new ClientRequest.Browse(queue, states, fromId, limit));
    }

    @Override
    public CompletableFuture<Messages> select(String queue, Selection selection) {
        var request = new ClientRequest.Select(queue, selection);
        // A server without this request has neither names nor priorities.
        return servers.lastProtocol().canExpress(request) ? list(queue, request) : messages(queue, Set.of(), 0, 0);
    }

    @Override
    public CompletableFuture<List<RedriveProgress>> redrives(String queue, long deadlineNanos) {
        return sendReadOnly(new ClientRequest.GetRedrives(queue), deadlineNanos - clock.nanoTime())
                .thenApply(reply -> {
                    var found = (Result.Redrives) reply.response().results().get(0);
                    return Objects.requireNonNull(found).redrives();
                });
    }

    @Override
    public CompletableFuture<List<TenantStats>> tenants(String queue, int limit, long deadlineNanos) {
        var request = new ClientRequest.GetTenants(queue, limit);
        return list(Feature.TENANTS, queue, request, found -> ((Result.Tenants) found).tenants(), deadlineNanos);
    }

    @Override
    public CompletableFuture<List<SubscriberReport>> subscribers(String queue, long deadlineNanos) {
        var request = new ClientRequest.GetSubscribers(queue);
        return list(Feature.TOPICS, queue, request, found -> ((Result.Subscribers) found).subscribers(), deadlineNanos);
    }

    /** The barrier reveals the format level. An older server has nothing to list, and could not decode the request. */
    private <T> CompletableFuture<List<T>> list(
            Feature feature, String queue, ClientRequest request, Function<Result, List<T>> items, long deadlineNanos) {
        return readBarrier(queue, deadlineNanos).thenCompose(upToDate -> {
            if (!supports(feature)) {
                return CompletableFuture.completedFuture(List.of());
            }
            return sendReadOnly(request, deadlineNanos - clock.nanoTime())
                    .thenApply(reply -> items.apply(
                            Objects.requireNonNull(reply.response().results().get(0))));
        });
    }

    /** An older server could not decode the request, and none of its queues keeps outcomes. The barrier reveals the level. */
    @Override
    public CompletableFuture<Report> findOutcome(OutcomeLookup lookup, long deadlineNanos) {
        if (!supports(Feature.OUTCOMES)) {
            return readBarrier(deadlineNanos)
                    .thenCompose(upToDate -> !supports(Feature.OUTCOMES)
                            ? CompletableFuture.completedFuture(
                                    new Report(new StoredOutcome(lookup.id(), OutcomeKind.NOT_KEPT), null))
                            : findOutcome(lookup, deadlineNanos));
        }
        OpenCall<Report> call = OpenCall.read(new CallFuture<>(), deadlineNanos, clock.nanoTime());
        if (calls.admit(call) && call.begin()) {
            requests.outcomeLookups().add(lookup, OutcomePolls.ANY_EPOCH, call.caller);
        }
        return call.caller;
    }

    @Override
    public CompletableFuture<Report> awaitOutcome(OutcomeLookup lookup, int epoch) {
        var caller = new CompletableFuture<Report>();
        requests.outcomeWaits().add(lookup, epoch, caller);
        return caller;
    }

    private CompletableFuture<Messages> list(String queue, ClientRequest request) {
        return sendReadOnly(request, deadline.toNanos()).thenApply(reply -> {
            onResponse(reply);
            bodies.browsed(queue, reply.response());
            Messages found = reply.response().messages();
            return found == null ? new Messages(0, List.of(), 0, Map.of()) : found;
        });
    }

    @Override
    public long secret() {
        return secret;
    }

    @Override
    public MessageBody body(long bodyQueue, long body) {
        MessageBody received = bodies.received(bodyQueue, body);
        if (received != null) {
            return received;
        }
        BodyCache.BrowsedBody seen = bodies.browsed(bodyQueue, body);
        byte[] bytes = seen == null ? null : seen.bytes();
        if (seen != null && bytes == null) {
            var wanted = new ClientRequest.Read(seen.queue(), seen.id(), bodyQueue, body);
            try {
                List<ProtocolResponse.Body> found = sendReadOnly(wanted, deadline.toNanos())
                        .join()
                        .response()
                        .bodies();
                bytes = found.isEmpty() ? null : found.get(0).bytes();
            } catch (CompletionException e) {
                throw e.getCause() instanceof RuntimeException cause ? cause : e;
            }
        }
        if (bytes == null) {
            throw new IllegalStateException("the server no longer has the body of this message");
        }
        return MessageCodec.decode(bytes);
    }

    @Override
    public @Nullable MessageBody cachedBody(long bodyQueue, long body) {
        return bodies.received(bodyQueue, body);
    }

    @Override
    public HeaderSizes headerSizes() {
        return headerSizes;
    }

    @Override
    public void releaseBodies(Result.Taken taken) {
        bodies.release(taken);
    }

    @Override
    public void onArrival(Consumer<String> listener) {
        queues.listeners.add(listener);
    }

    @Override
    public CompletableFuture<Void> checkMayReceive(String queue, long deadlineNanos) {
        var request = new ClientRequest.Await(List.of(new ClientRequest.Watch(queue, true)), 0);
        return sendReadOnly(request, deadlineNanos - clock.nanoTime()).thenAccept(this::onResponse);
    }

    @Override
    public void watchQueue(String queue, boolean leases) {
        boolean knowsLevel = levelKnown;
        if (knowsLevel && !holdsDemands()) {
            requests.watcher().watch(queue, leases);
            return;
        }
        var watch = new ClientRequest.Watch(queue, leases);
        Requests own = requests;
        if (!lifecycle.isStopped() && own.watched().add(watch)) {
            // The first stats reveal how the cluster can wait.

            CompletableFuture<?> ended = !knowsLevel
                    ? requestStats(queue, clock.nanoTime() + deadline.toNanos())
                    : own.demands().watch(watch);
            var unused = ended.whenComplete((done, failure) -> {
                own.watched().remove(watch);
                // A refusal of the stats names the wrong role.
                onWatchEnded(queue, !knowsLevel && levelKnown ? null : failure);
            });
        }
    }

    private boolean holdsDemands() {
        return supports(Feature.DEMANDS) && servers.protocol().leasesOnArrival() && !lifecycle.isStopped();
    }

    private void onWatchEnded(String queue, @Nullable Throwable failure) {
        if (failure == null) {
            queues.notifyListeners(queue);
        } else if (failure instanceof NotAllowedException denied) {
            rejectionListeners.forEach(each -> each.accept(
                    queue, () -> new NotAllowedException(denied.errorCause(), String.valueOf(denied.getMessage()))));
        } else {
            var unused = timer.schedule(() -> queues.notifyListeners(queue), WATCH_RETRY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public void endWaits() {
        requests.demands().withdrawAll();
    }

    @Override
    public boolean isDistant() {
        return servers.roundTrips.isDistant();
    }

    @Override
    public @Nullable CompletableFuture<Result> leaseOnArrival(
            DeliveryCommand.Lease lease, long maxWaitNanos, LongConsumer onLeased, Consumer<@Nullable Result> late) {
        return holdsDemands() ? requests.demands().lease(lease, maxWaitNanos, onLeased, late) : null;
    }

    @Override
    public void onRejection(BiConsumer<String, Supplier<RuntimeException>> listener) {
        rejectionListeners.add(listener);
    }

    @Override
    public boolean hasLeader() {
        return servers.lastError().isEmpty();
    }

    /** Returns the reasons why calls are unlikely to succeed now; empty if this backend is ready. Never blocks. */
    public List<String> notReady() {
        healthWantedUntil = clock.nanoTime() + HEALTH_CHECKS_NANOS;
        checkHealth();
        String lastError = servers.lastError();
        return lastError.isEmpty() ? List.of() : List.of(lastError);
    }

    @Override
    public ErrorCode timeoutCode(long sinceNanos) {
        return servers.timeoutCode(sinceNanos);
    }

    @Override
    public String describeState() {
        String lastError = servers.lastError();
        return "a client of " + servers
                + (lastError.isEmpty() ? "" : "; the last error was " + lastError)
                + (serverStatus.isEmpty() ? "" : "; last known status: " + serverStatus);
    }

    private ClosedException closedException() {
        return new ClosedException("not applied: client " + name + " is closed");
    }

    @Override
    public long beginShutdown() {
        Long begun = shutdownDeadline;
        long end = begun == null ? clock.nanoTime() + SHUTDOWN_TIMEOUT_NANOS : begun;
        shutdownDeadline = end;
        return end;
    }

    @Override
    public void close() {
        if (!lifecycle.beginClose()) {
            lifecycle.awaitClosed();
            return;
        }
        try {
            requests.commands().close(beginShutdown(), this::closedException);
            calls.close(this::closedException); // first, because it knows which calls may have been applied
            if (supervisor.isRecoveryPending()) {
                calls.failLostCompletions(supervisor.incident());
            }
            servers.close();
            threads.close();
            timer.shutdownNow();
            heap.close();
        } finally {
            supervisor.close();
            lifecycle.finishClose();
        }
    }
}
