package io.raftqueue.internal.member;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeOptions;
import io.raftqueue.NodeStatus;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.lifecycle.OptionalReads;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.engine.clients.ClientService;
import io.raftqueue.internal.engine.replica.runtime.Replica;
import io.raftqueue.internal.engine.replica.runtime.Timing;
import io.raftqueue.internal.engine.replica.runtime.TransportChoice;
import io.raftqueue.internal.engine.replica.status.QueueStatsTable;
import io.raftqueue.internal.model.backend.OutcomeSource;
import io.raftqueue.internal.model.backend.QueueMap;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.model.health.HealthMonitor;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.JobState;
import io.raftqueue.internal.model.spi.NodeLoad;
import io.raftqueue.internal.model.spi.ProblemCounts;
import io.raftqueue.internal.model.spi.QueueChanges;
import io.raftqueue.internal.model.spi.VoterStatus;
import io.raftqueue.internal.node.CallLimits;
import io.raftqueue.internal.node.QueueMapOperations;
import io.raftqueue.internal.node.ReplicatedNode;
import io.raftqueue.internal.node.async.Calls;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A node that is a member of the cluster. Adds what needs a local {@link Replica} to the queue calls that it inherits. It
 * repeats its interfaces for applications that wrap a node in a proxy of {@code getClass().getInterfaces()}.
 */
public final class MemberNode extends ReplicatedNode implements RaftNode, InternalNode, HealthMonitor.Owner {
    final Replica replica;
    private final NodeOptions options;
    private final MemberLoad load;
    private final HealthMonitor health;

    /** Serves remote clients. Created on the first client request. */
    @GuardedBy("this")
    private @Nullable ClientService clientService;

    private MemberNode(
            NodeOptions options,
            Clock clock,
            Function<NodeOptions, Replica> opener,
            ToLongFunction<MemoryLimits> maxFetchedBytes) {
        super(
                options.id(),
                new CallLimits(options.deadline(), options.maxMessageBytes(), options.maxBatchBytes()),
                options.listeners(),
                clock,
                relay -> opener.apply(options.withListeners(List.of(relay))),
                maxFetchedBytes);
        this.replica = (Replica) backend; // which the opener returned
        this.options = options;
        this.health = new HealthMonitor(this, clock, threads.readers());
        this.load = new MemberLoad(replica, this::waitingConsumers, clock);
        replica.reportWorkers(this::workerActivity);
        QueueMap queues = replica.queueMap();
        if (queues != null) {
            queues.bind(new QueueMapOperations(this));
        }
    }

    /**
     * Starts a member of a cluster.
     *
     * @param voters see {@link io.raftqueue.RaftNodeBuilder#voters}; 0 without that option
     */
    public static MemberNode start(
            NodeOptions options, TransportChoice transport, Timing timing, HeapBudget heap, int voters) {
        return withBackend(options, timing.clock(), relayed -> Replica.start(relayed, transport, timing, heap, voters));
    }

    /**
     * Starts a member on another replica. Visible for tests.
     *
     * @param opener creates the replica, which must use the same clock
     */
    public static MemberNode withBackend(NodeOptions options, Clock clock, Function<NodeOptions, Replica> opener) {
        return new MemberNode(options, clock, opener, MemoryLimits::fetchedMessages);
    }

    /**
     * Like {@link #withBackend}, with an explicit memory limit. Visible for tests.
     *
     * @param maxFetchedBytes the limit on taken messages that have not yet reached their callers
     */
    public static MemberNode start(
            NodeOptions options, Clock clock, Function<NodeOptions, Replica> opener, long maxFetchedBytes) {
        return new MemberNode(options, clock, opener, limits -> maxFetchedBytes);
    }

    @Override
    public NodeStatus status() {
        return load.withConnections(replica.status());
    }

    @Override
    public VoterStatus voterStatus() {
        return replica.voterStatus();
    }

    @Override
    public void announceClosing() {
        replica.announceClosing();
    }

    @Override
    public void limitStay(Duration time) {
        replica.limitStay(deadline(time));
    }

    @Override
    public Map<String, Object> protocolBeans() {
        return replica.protocolBeans();
    }

    @Override
    public @Nullable NodeTls tls() {
        return replica.tls();
    }

    @Override
    protected int waitingConsumers(String queue) {
        return super.waitingConsumers(queue) + clientService().waitingClients(queue);
    }

    @Override
    public HealthMonitor health() {
        return health;
    }

    @Override
    public ProblemCounts countProblems() {
        health.tick(); // a metrics registry may be the node's only adapter
        return health.count();
    }

    @Override
    public boolean hasLeader() {
        return replica.hasLeader();
    }

    @Override
    public List<StoredMessage> firstMessages(String queue, StoredState state, int limit) {
        return Calls.await(replica.messages(queue, Set.of(state), 0, limit)).messages();
    }

    @Override
    public NodeLoad load() {
        return load;
    }

    @Override
    public synchronized ClientService clientService() {
        ClientService service = clientService;
        if (service == null) {
            service = new ClientService(replica, replica, options, threads.timer, threads.readers());
            clientService = service;
            whenClosed(service::close);
        }
        return service;
    }

    @Override
    protected OutcomeSource outcomeSource() {
        return new MemberOutcomes(replica, threads.readers());
    }

    @Override
    public Map<Long, JobState> jobStates(RaftQueue<?> queue, List<Long> ids) {
        return new MemberOutcomes(replica, OptionalReads.inherit(threads.readers())).jobStates(queue.name(), ids);
    }

    @Override
    public boolean refusesSends(String queue) {
        return replica.refusesSends(queue);
    }

    @Override
    public CompletableFuture<List<TenantStats>> largestTenants(String queue) {
        return replica.largestTenants(queue);
    }

    @Override
    protected boolean refusesLeases(ReplicatedQueueStats queue) {
        return replica.refusesLeases(queue);
    }

    @Override
    public long countMoved(QueueStats source) {
        return movedCounts.estimate(source);
    }

    @Override
    public Runnable watchQueues(Runnable action) {
        QueueMap queues = replica.queueMap();
        return queues == null ? super.watchQueues(action) : queues.watchQueues(action);
    }

    @Override
    public int queueCount() {
        QueueStatsTable table = replica.queueStatsTable();
        return table == null ? super.queueCount() : table.size();
    }

    @Override
    public QueueChanges queueChanges(long version) {
        QueueStatsTable table = replica.queueStatsTable();
        if (table == null) {
            return super.queueChanges(version);
        }
        QueueStatsTable.Changes changes = table.changesSince(version);
        return new QueueChanges(
                changes.version(), stats(changes.changed()).toList(), changes.deleted(), changes.complete());
    }

    /**
     * Sends one join request for this node to the member at this Raft address; {@link #status} shows the outcome. With
     * TLS no token is needed, because the name in the node's certificate authenticates it.
     */
    public void requestJoin(String raftAddress) {
        replica.requestJoin(raftAddress);
    }

    @Override
    public CompletableFuture<JoinOutcome> join(String id, String raftAddress, Duration deadline) {
        return onCallbackThread(replica.join(id, raftAddress, deadline(deadline)));
    }

    @Override
    public CompletableFuture<Void> remove(String id, boolean force, Duration deadline) {
        return onCallbackThread(replica.remove(id, force, deadline(deadline)));
    }

    @Override
    public CompletableFuture<Void> lead(String id, Duration deadline) {
        checkRunning();
        CompletableFuture<Void> done = new LeadershipTransfer(
                        this::status, replica::transferLeadership, clock, threads.timer, id, deadline(deadline))
                .start();
        whenClosedDuring(
                done,
                () -> done.completeExceptionally(new OutcomeUnknownException(
                        "node " + id() + " is closing, and transfers leadership to any member")));
        return onCallbackThread(done);
    }

    @Override
    public CompletableFuture<Void> snapshot() {
        return onCallbackThread(replica.snapshot());
    }

    @Override
    protected void writeBackup(OutputStream to) throws IOException, InterruptedException {
        Calls.awaitInterruptibly(replica.snapshot());
        replica.backup(to);
    }

    @Override
    public <T> T unwrap(Class<T> type) {
        T inner = replica.unwrap(type, threads);
        return inner == null ? super.unwrap(type) : inner;
    }
}
