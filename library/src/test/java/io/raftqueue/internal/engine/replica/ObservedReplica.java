package io.raftqueue.internal.engine.replica;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.replica.runtime.Replica;
import io.raftqueue.internal.engine.replica.status.QueueStatsTable;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.model.spi.VoterStatus;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Lets a real node read one run of a simulated member, on the thread of the simulation. It changes nothing. */
final class ObservedReplica implements Replica {
    private final Supervisor supervisor = new Supervisor("observed");
    private final String id;
    private final ReplicaFacade facade;
    private final Clock clock;

    ObservedReplica(SimulatedMember member, Clock clock) {
        this.id = member.name;
        this.facade = member.facade();
        this.clock = clock;
    }

    private static UnsupportedOperationException notALocalRead() {
        return new UnsupportedOperationException("an observer only reads the local state");
    }

    @Override
    public String id() {
        return id;
    }

    @Override
    public Clock clock() {
        return clock;
    }

    @Override
    public Supervisor supervisor() {
        return supervisor;
    }

    @Override
    public NodeStatus status() {
        return facade.status().status();
    }

    @Override
    public boolean hasLeader() {
        return facade.status().hasLeader();
    }

    @Override
    public VoterStatus voterStatus() {
        return facade.status().view().cluster().voters();
    }

    @Override
    public ReplicatedQueueStats queueStats(String queue) {
        return facade.queueStats(queue);
    }

    @Override
    public List<ReplicatedQueueStats> allQueueStats() {
        return facade.allQueueStats();
    }

    @Override
    public QueueStatsTable queueStatsTable() {
        return facade.queueStatsTable();
    }

    @Override
    public CompletableFuture<Messages> messages(String queue, Set<StoredState> states, long fromId, int limit) {
        return completedFuture(facade.messages(queue, states, fromId, limit));
    }

    @Override
    public CompletableFuture<Messages> select(String queue, Selection selection) {
        return completedFuture(facade.select(queue, selection));
    }

    @Override
    public CompletableFuture<List<StoredOutcome>> outcomes(List<OutcomeLookup> lookups) {
        return completedFuture(facade.outcomes(lookups));
    }

    @Override
    public long secret() {
        return facade.secret();
    }

    @Override
    public MessageBody body(long bodyQueue, long body) {
        return MessageCodec.decode(facade.core.log.body(bodyQueue, body));
    }

    @Override
    public MessageBody cachedBody(long bodyQueue, long body) {
        return body(bodyQueue, body);
    }

    @Override
    public void onArrival(Consumer<String> listener) {}

    @Override
    public void close() {}

    @Override
    public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<Result> late) {
        throw notALocalRead();
    }

    @Override
    public CompletableFuture<Void> readBarrier(long deadlineNanos) {
        throw notALocalRead();
    }

    @Override
    public CompletableFuture<List<TenantStats>> tenants(String queue, int limit, long deadlineNanos) {
        throw notALocalRead();
    }

    @Override
    public CompletableFuture<List<StoredOutcome>> awaitOutcomes(List<OutcomeLookup> lookups) {
        throw notALocalRead();
    }

    @Override
    public CompletableFuture<Boolean> hasApplied(long session, long request) {
        throw notALocalRead();
    }

    @Override
    public void requestJoin(String raftAddress) {
        throw notALocalRead();
    }

    @Override
    public CompletableFuture<JoinOutcome> join(String member, String raftAddress, long deadlineNanos) {
        throw notALocalRead();
    }

    @Override
    public CompletableFuture<Void> remove(String member, boolean force, long deadlineNanos) {
        throw notALocalRead();
    }

    @Override
    public CompletableFuture<Void> snapshot() {
        throw notALocalRead();
    }
}
