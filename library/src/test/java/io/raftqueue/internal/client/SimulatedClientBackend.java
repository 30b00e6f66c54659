package io.raftqueue.internal.client;

import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.backend.ClientBackend;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.Demand;
import io.raftqueue.internal.model.protocol.DemandReport;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Stands in for the threads of {@link RemoteBackend} and {@link DemandPolls}: it drives a client's {@link Demands} and caches in
 * simulated time. It has no lanes, so each command is a request of its own. Waits for messages are never cancelled.
 */
final class SimulatedClientBackend implements ClientBackend {
    private static final Result NOTHING = new Result.Leased(0, 0, 0, 0, 0, 0, 0, 0);

    private final DemandSimulation world;
    private final SimulatedProxy proxy;
    private final QueueStatsCache stats = new QueueStatsCache();
    private final BodyCache bodies = new BodyCache(0);
    private final Supervisor supervisor = new Supervisor("simulated");
    private final Map<Long, CompletableFuture<Result>> waits = new LinkedHashMap<>();
    private final Map<ClientRequest, SimulatedProxy.Request> polls = new LinkedHashMap<>();
    private final Set<String> watched = new HashSet<>();
    private Demands demands;
    private long lastId;
    private boolean revoking;

    SimulatedClientBackend(DemandSimulation world, SimulatedProxy proxy) {
        this.world = world;
        this.proxy = proxy;
        this.demands = new Demands(world::newId);
        tick();
    }

    private void tick() {
        if (demands.tick(
                world.clock.nanoTime(), polls.values().stream().anyMatch(poll -> poll != null && poll.downloading))) {
            proxy.failOver();
        }
        advance();
        world.after(Demands.TICK_MILLIS, this::tick);
    }

    private ServerReply reply(ProtocolResponse response, long sentAt) {
        return new ServerReply(response, 1, sentAt + TimeUnit.MILLISECONDS.toNanos(response.waitedMillis()));
    }

    private void publish(ServerReply reply) {
        bodies.received(reply.response());
        stats.update(reply);
    }

    /** Repeats the request until it has a response. */
    private void call(ClientRequest request, Consumer<ProtocolResponse> then) {
        long sentAt = world.clock.nanoTime();
        proxy.send(request, response -> {
            if (response == null) {
                call(request, then);
            } else {
                publish(reply(response, sentAt));
                then.accept(response);
            }
        });
    }

    @Override
    public CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<Result> late) {
        var result = new CompletableFuture<Result>();
        var batch = new CommandBatch(CommandCodec.LEVEL, new UUID(0, world.newId()), 0, 1, List.of(command));
        call(
                new ClientRequest.Apply(batch, 0, 0),
                response -> result.complete(response.results().get(0)));
        return result;
    }

    @Override
    public CompletableFuture<Result> leaseOnArrival(
            Lease lease, long maxWaitNanos, LongConsumer onLeased, Consumer<Result> late) {
        return add(Demand.toLease(++lastId, lease, Demand.UNLIMITED));
    }

    @Override
    public void watchQueue(String queue, boolean leases) {
        if (watched.add(queue)) {
            var unused = add(new Demand(++lastId, new ClientRequest.Watch(queue, leases), null, Demands.POLL_MILLIS))
                    .thenRun(() -> {
                        watched.remove(queue);
                        stats.notifyListeners(queue);
                    });
        }
    }

    private CompletableFuture<Result> add(Demand demand) {
        var result = new CompletableFuture<Result>();
        waits.put(demand.id(), result);
        demands.add(demand);
        world.after(0, this::advance);
        return result;
    }

    @Override
    public void endWaits() {
        demands.leave();
        world.after(0, this::advance);
    }

    private void advance() {
        while (demands.hasNextPoll()) {
            Demands own = demands;
            Demands.Poll poll = own.nextPoll();
            polls.put(poll.request(), null);
            world.after(TimeUnit.NANOSECONDS.toMillis(poll.delayNanos()), () -> send(own, poll));
        }
        if (demands.isAbandoned() && !revoking) {
            revoking = true;
            world.revocations++;
            for (SimulatedProxy.Request poll : new LinkedHashSet<>(polls.values())) {
                if (poll != null) {
                    poll.abort();
                }
            }
            polls.clear();
            ClientRequest revocation = demands.revocation(true);
            if (revocation == null) {
                restart();
            } else {
                call(revocation, response -> restart());
            }
        }
    }

    private void restart() {
        List<CompletableFuture<Result>> ended = List.copyOf(waits.values());
        waits.clear();
        demands = new Demands(world::newId);
        revoking = false;
        ended.forEach(wait -> wait.complete(NOTHING));
    }

    private void send(Demands own, Demands.Poll poll) {
        if (own.isAbandoned()) {
            return;
        } else if (poll.misses() > 0) {
            proxy.rotate();
        }
        long sentAt = world.clock.nanoTime();
        polls.put(poll.request(), proxy.send(poll.request(), response -> {
            polls.remove(poll.request());
            if (response == null || !response.failures().isEmpty()) {
                own.onFailure(poll.request(), true);
            } else if (own.onResponse(poll.request(), response, world.clock.nanoTime())) {
                deliver(reply(response, sentAt));
            }
            advance();
        }));
    }

    private void deliver(ServerReply reply) {
        DemandReport report = reply.response().demands();
        if (report.leased().isEmpty()) {
            stats.acceptArrivals(reply);
        } else {
            publish(reply);
        }
        for (int i = 0; i < report.leased().size(); i++) {
            Result result = reply.response().results().get(i);
            waits.remove(report.leased().get(i))
                    .complete(result.parts().get(0) instanceof Result.Leased ? result : NOTHING);
        }
        report.ended().stream()
                .filter(waits::containsKey)
                .forEach(id -> waits.remove(id).complete(NOTHING));
    }

    @Override
    public ReplicatedQueueStats queueStats(String queue) {
        return stats.stats(queue);
    }

    @Override
    public void onArrival(Consumer<String> listener) {
        stats.listeners.add(listener);
    }

    @Override
    public MessageBody cachedBody(long bodyQueue, long body) {
        return bodies.received(bodyQueue, body);
    }

    @Override
    public MessageBody body(long bodyQueue, long body) {
        return cachedBody(bodyQueue, body);
    }

    @Override
    public void releaseBodies(Result.Taken taken) {
        bodies.release(taken);
    }

    @Override
    public Clock clock() {
        return world.clock;
    }

    @Override
    public Supervisor supervisor() {
        return supervisor;
    }

    @Override
    public void onRejection(BiConsumer<String, Supplier<RuntimeException>> listener) {}

    @Override
    public void close() {}

    @Override
    public boolean isDistant() {
        return true;
    }

    @Override
    public boolean knowsFormatLevel() {
        return true;
    }

    @Override
    public boolean hasLeader() {
        return true;
    }

    @Override
    public boolean hasPendingCallsOnThisThread() {
        return false;
    }

    @Override
    public long secret() {
        return 7;
    }

    @Override
    public String id() {
        return "simulated";
    }

    @Override
    public String describeState() {
        return id();
    }

    @Override
    public List<ReplicatedQueueStats> allQueueStats() {
        return stats.all();
    }

    @Override
    public CompletableFuture<Void> checkMayReceive(String queue, long deadlineNanos) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Void> readBarrier(long deadlineNanos) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<List<TenantStats>> tenants(String queue, int limit, long deadlineNanos) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Messages> messages(String queue, Set<StoredState> states, long fromId, int limit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Messages> select(String queue, Selection selection) {
        throw new UnsupportedOperationException();
    }
}
