package io.raftqueue.internal.engine.replica;

import io.raftqueue.ClosedException;
import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.engine.replica.runtime.Replica;
import io.raftqueue.internal.engine.replica.status.PublishedStatus;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.TenantStats;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Exposes the members of a {@link SimulatedNodes} cluster as {@link Replica}s, for multithreaded tests of the layer
 * above. One thread runs the simulation at {@link #SPEED} times real time, so a slow handler holds its messages across
 * space reclamation.
 */
public final class NodeReplicas implements AutoCloseable {
    static final int SPEED = 20;
    private static final int STEP_MILLIS = 10;

    private final SimulatedNodes nodes;
    private final NodeDelivery delivery;
    private final LinkedBlockingQueue<Runnable> calls = new LinkedBlockingQueue<>();
    private final Map<SimulatedMember, PublishedStatus> statuses = new ConcurrentHashMap<>();
    private final Thread engine = new Thread(this::simulate, "nodes");
    private volatile boolean stopped;

    public NodeReplicas(long seed, int voters) {
        nodes = new SimulatedNodes(seed);
        delivery = new NodeDelivery(nodes, nodes.random);
        nodes.bootstrap(voters);
        while (nodes.servingLeader() == null) {
            step();
        }
        engine.setDaemon(true);
        engine.start();
    }

    private void simulate() {
        long startedAt = System.nanoTime();
        long simulatedStart = nodes.now;
        while (!stopped) {
            try {
                Runnable call = calls.poll(100, TimeUnit.MICROSECONDS);
                while (call != null) {
                    call.run();
                    call = calls.poll();
                }
            } catch (InterruptedException e) {
                return;
            }
            if ((System.nanoTime() - startedAt) * SPEED >= nodes.now - simulatedStart) {
                step();
            } else {
                delivery.deliverAll();
            }
        }
    }

    private void step() {
        nodes.advance(STEP_MILLIS);
        delivery.deliverAll();
        for (SimulatedMember m : nodes.members) {
            if (m.up) {
                statuses.computeIfAbsent(m, member -> new PublishedStatus(new CoreStatusSource(member.core)))
                        .publish(m.now(), false);
            }
        }
    }

    /** Returns the violations found so far. */
    public List<String> violations() {
        return CompletableFuture.supplyAsync(() -> List.copyOf(nodes.violations), calls::add)
                .join();
    }

    /** Returns the member with this zero-based index. */
    public Replica replica(int member) {
        return new SimulatedReplica(nodes.members.get(member));
    }

    @Override
    public void close() throws InterruptedException {
        stopped = true;
        engine.join();
    }

    private final class SimulatedReplica implements Replica {
        private final Supervisor supervisor = new Supervisor("simulated");
        private final SimulatedMember member;
        private final List<Consumer<String>> arrivals = new CopyOnWriteArrayList<>();
        private volatile boolean closed;

        SimulatedReplica(SimulatedMember member) {
            this.member = member;
            member.arrivals = queue -> arrivals.forEach(listener -> listener.accept(queue));
        }

        @Override
        public Supervisor supervisor() {
            return supervisor;
        }

        @Override
        public Clock clock() {
            return Clock.SYSTEM;
        }

        private long simulatedTimeout(long nanos) {
            return (nanos - System.nanoTime()) * SPEED;
        }

        private <V> CompletableFuture<V> call(Consumer<CompletableFuture<V>> action) {
            CompletableFuture<V> caller = new CompletableFuture<>();
            calls.add(() -> {
                if (closed) {
                    caller.completeExceptionally(new ClosedException("not applied: " + member.name + " is closed"));
                } else {
                    action.accept(caller);
                    member.dirty = true;
                }
            });
            return caller;
        }

        @Override
        public String id() {
            return member.name;
        }

        @Override
        public CompletableFuture<Result> submit(Command command, long deadlineNanos) {
            return submit(command, deadlineNanos, late -> {});
        }

        @Override
        public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<Result> late) {
            return call(caller -> member.submit(command, caller, late, simulatedTimeout(deadlineNanos)));
        }

        @Override
        public CompletableFuture<Void> readBarrier(long deadlineNanos) {
            return call(caller -> member.read(caller, simulatedTimeout(deadlineNanos)));
        }

        @Override
        public ReplicatedQueueStats queueStats(String queue) {
            return member.core.stateWatcher.of(queue);
        }

        @Override
        public List<ReplicatedQueueStats> allQueueStats() {
            return member.core.stateWatcher.all();
        }

        @Override
        public CompletableFuture<Messages> messages(String queue, Set<StoredState> states, long fromId, int limit) {
            return list(queue, state -> state.messages(queue, states, fromId, limit));
        }

        @Override
        public CompletableFuture<Messages> select(String queue, Selection selection) {
            return list(queue, state -> state.select(queue, selection));
        }

        @Override
        public CompletableFuture<List<TenantStats>> tenants(String queue, int limit, long deadlineNanos) {
            return readBarrier(deadlineNanos)
                    .thenCompose(upToDate ->
                            call(caller -> caller.complete(member.core.state().tenants(queue, limit))));
        }

        @Override
        public CompletableFuture<List<StoredOutcome>> outcomes(List<OutcomeLookup> lookups) {
            return call(caller -> caller.complete(
                    lookups.stream().map(member.core.state()::outcome).toList()));
        }

        @Override
        public CompletableFuture<Boolean> hasApplied(long session, long request) {
            return call(caller -> caller.complete(member.core.state().hasApplied(session, request)));
        }

        @Override
        public CompletableFuture<List<StoredOutcome>> awaitOutcomes(List<OutcomeLookup> lookups) {
            return call(caller -> member.core.stateWatcher.outcomes.add(lookups, caller, member.core.state()));
        }

        private CompletableFuture<Messages> list(String queue, Function<QueueState, List<StoredMessage>> lookup) {
            return call(caller -> {
                ReplicatedQueueStats stats = queueStats(queue);
                QueueState state = member.core.state();
                caller.complete(
                        new Messages(stats == null ? 0 : stats.uid(), lookup.apply(state), state.time(), Map.of()));
            });
        }

        @Override
        public long secret() {
            return member.core.stateWatcher.secret();
        }

        @Override
        public MessageBody body(long queueUid, long id) {
            byte[] stored = this.<byte[]>call(caller -> caller.complete(member.core.log.body(queueUid, id)))
                    .join();
            if (stored == null) {
                throw new IllegalStateException("message " + id + " is no longer stored");
            }
            return MessageCodec.decode(stored);
        }

        @Override
        public MessageBody cachedBody(long queueUid, long id) {
            byte[] stored = member.core.log.cachedBody(queueUid, id);
            return stored == null ? null : MessageCodec.decode(stored);
        }

        @Override
        public void onArrival(Consumer<String> listener) {
            arrivals.add(listener);
        }

        @Override
        public NodeStatus status() {
            return statuses.get(member).status();
        }

        @Override
        public void requestJoin(String raftAddress) {
            throw new UnsupportedOperationException("joins are not simulated");
        }

        @Override
        public CompletableFuture<JoinOutcome> join(String id, String raftAddress, long deadlineNanos) {
            throw new UnsupportedOperationException("joins are not simulated");
        }

        @Override
        public CompletableFuture<Void> remove(String id, boolean force, long deadlineNanos) {
            throw new UnsupportedOperationException("removals are not simulated");
        }

        @Override
        public CompletableFuture<Void> snapshot() {
            return call(caller -> member.core.snapshots.take().thenRun(() -> caller.complete(null)));
        }

        /** Closes only the session. The member keeps running, as if restarted on the same directory. */
        @Override
        public void close() {
            CompletableFuture.runAsync(
                            () -> {
                                closed = true;
                                member.core.session.close(
                                        () -> new ClosedException("not applied: " + member.name + " is closed"),
                                        "the node was closed");
                            },
                            calls::add)
                    .join();
        }
    }
}
