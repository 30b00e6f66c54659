package io.raftqueue.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.engine.clients.ClientService;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientPermissions;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ClientRequest.AwaitDemand;
import io.raftqueue.internal.model.protocol.Demand;
import io.raftqueue.internal.model.protocol.DemandReport;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.node.EntryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Clients' {@link Demands} and the services of nodes, on one thread and in simulated time. They exchange encoded requests over
 * a delayed link. The nodes share one state machine, whose commits take time. Each queue of a client has handlers that take none.
 */
final class DemandSimulation implements AutoCloseable {
    static final long ROUND_TRIP_MILLIS = 20;
    static final long COMMIT_MILLIS = 3;

    /** What a proxy does with a poll. */
    enum Fault {
        NONE,
        LOSES_RESPONSE,
        /** It discards the response, and repeats the request without telling the client. */
        RETRIES
    }

    record Handled(Client client, String queue, long id, int deliveryCount, long latencyMillis) {}

    final ManualClock clock = new ManualClock(0);
    final Random random;
    final HeapBudget heap;
    final List<Handled> handled = new ArrayList<>();
    final List<ClientService> nodes = new ArrayList<>();
    final Log log;
    IntSupplier balancer = () -> 0;
    Supplier<Fault> faults = () -> Fault.NONE;
    int jitterMillis;
    int messagesPerLease = 1;
    int entries;
    long pollBytes;
    int polls;
    int largestResponse;
    int revocations;

    private final NodeOptions options = SingleNodeFixture.options(1 << 20);
    private final ScheduledExecutorService timer = clock.newSteppedScheduler();

    final class Log extends EntryReplica {
        Log() {
            super(options, DemandSimulation.this.clock);
        }

        @Override
        public HeapBudget heap() {
            return heap;
        }

        @Override
        protected void append(List<Submission> entry) {
            entries++;
            after(COMMIT_MILLIS, () -> applyEntry(entry));
        }

        @Override
        public CompletableFuture<Boolean> hasApplied(long session, long request) {
            return CompletableFuture.completedFuture(isApplied(session, request));
        }

        @Override
        public CompletableFuture<Void> readBarrier(long deadlineNanos) {
            return CompletableFuture.completedFuture(null);
        }
    }

    DemandSimulation(int seed, int nodeCount, long heapBytes) {
        random = new Random(seed);
        heap = new HeapBudget(heapBytes);
        log = new Log();
        while (nodes.size() < nodeCount) {
            nodes.add(new ClientService(log, log, options, timer, Runnable::run));
        }
    }

    void run(long millis) {
        clock.advance(Duration.ofMillis(millis));
    }

    void after(long millis, Runnable action) {
        var unused = timer.schedule(action, millis, TimeUnit.MILLISECONDS);
    }

    void overTheLink(Runnable action) {
        after(ROUND_TRIP_MILLIS / 2 + random.nextInt(jitterMillis + 1), action);
    }

    long newId() {
        return random.nextLong(1, Long.MAX_VALUE);
    }

    private ClientRequest apply(List<Command> commands) {
        return new ClientRequest.Apply(
                new CommandBatch(CommandCodec.LEVEL, new UUID(0, newId()), 0, 1, commands), 0, 0);
    }

    private CompletableFuture<byte[]> serve(ClientRequest request, ClientPermissions permissions) {
        byte[] bytes = request.encode(ClientRequest.VERSION, null);
        pollBytes += request instanceof AwaitDemand ? bytes.length : 0;
        return nodes.get(balancer.getAsInt())
                .respond(ClientRequest.decode(bytes), CommandCodec.LEVEL, permissions, new CompletableFuture<>());
    }

    /** A producer's request with one message for each queue arrives at a node now. */
    void send(List<String> queues, int bytes) {
        var body =
                new MessageBody(new byte[bytes], "", Map.of(), clock.elapsed().toMillis(), null);
        var unused = serve(
                apply(queues.stream()
                        .<Command>map(queue -> new Command.Send(queue, body))
                        .toList()),
                (role, queue) -> true);
    }

    /** @param queues has a queue once for each of its handlers */
    Client listen(List<String> queues) {
        var client = new Client();
        queues.forEach(client::demand);
        client.advance();
        var unused = timer.scheduleWithFixedDelay(
                client::tick, Demands.TICK_MILLIS, Demands.TICK_MILLIS, TimeUnit.MILLISECONDS);
        return client;
    }

    final class Client {
        final Map<String, ClientFailure> refused = new HashMap<>();
        ClientPermissions permissions = (role, queue) -> true;
        boolean frozen;

        private final Map<Long, String> open = new LinkedHashMap<>();
        private final Set<AwaitDemand> inFlight = new LinkedHashSet<>();
        private Demands demands = new Demands(DemandSimulation.this::newId);
        private long lastId;
        private boolean revoking;
        private boolean closed;

        private Lease lease(String queue) {
            return new Lease(queue, messagesPerLease, 256 << 10, 0, 7, null, messagesPerLease > 1, 0);
        }

        private void demand(String queue) {
            if (!closed) {
                open.put(++lastId, queue);
                demands.add(Demand.toLease(lastId, lease(queue), Demand.UNLIMITED));
            }
        }

        void close() {
            closed = true;
            open.keySet().removeIf(demands::withdraw);
            advance();
        }

        int openDemands() {
            return open.size();
        }

        private void tick() {
            if (!frozen) {
                demands.tick(clock.nanoTime(), false);
                advance();
            }
        }

        private void call(ClientRequest request, Fault fault, Consumer<ProtocolResponse> then) {
            overTheLink(() -> {
                var unused = serve(request, (role, queue) -> permissions.allows(role, queue))
                        .thenCompose(bytes -> fault == Fault.RETRIES
                                ? serve(request, permissions)
                                : CompletableFuture.completedFuture(bytes))
                        .whenComplete((bytes, failure) -> overTheLink(() -> {
                            assertThat(failure).isNull();
                            pollBytes += request instanceof AwaitDemand ? bytes.length : 0;
                            largestResponse = Math.max(largestResponse, bytes.length);
                            if (!frozen) {
                                then.accept(ProtocolResponse.decode(bytes));
                                advance();
                            }
                        }));
            });
        }

        private void advance() {
            while (demands.hasNextPoll()) {
                Demands.Poll poll = demands.nextPoll();
                Fault fault = faults.get();
                polls++;
                inFlight.add(poll.request());
                after(
                        TimeUnit.NANOSECONDS.toMillis(poll.delayNanos()),
                        () -> call(poll.request(), fault, response -> onResponse(poll.request(), fault, response)));
            }
            if (demands.isAbandoned() && !revoking) {
                revoking = true;
                revocations++;
                inFlight.forEach(aborted -> demands.onFailure(aborted, true));
                inFlight.clear();
                ClientRequest revocation = demands.revocation(true);
                if (revocation == null) {
                    restart();
                } else {
                    call(revocation, Fault.NONE, response -> restart());
                }
            }
        }

        private void restart() {
            revoking = false;
            demands = new Demands(DemandSimulation.this::newId);
            List.copyOf(open.keySet()).forEach(id -> demand(open.remove(id)));
            advance();
        }

        private void onResponse(AwaitDemand request, Fault fault, ProtocolResponse response) {
            if (!inFlight.remove(request)) {
                return;
            }
            if (fault == Fault.LOSES_RESPONSE || !response.failures().isEmpty()) {
                demands.onFailure(request, true);
            } else if (demands.onResponse(request, response, clock.nanoTime())) {
                DemandReport report = response.demands();
                for (int i = 0; i < report.leased().size(); i++) {
                    handle(
                            open.remove(report.leased().get(i)),
                            response.results().get(i));
                }
                report.refused().forEach((id, failure) -> refused.put(open.remove(id), failure));
                for (Long id : report.ended()) {
                    String queue = open.remove(id);
                    if (queue != null && response.queues().containsKey(queue)) {
                        call(
                                apply(List.of(lease(queue))),
                                Fault.NONE,
                                fetched -> handle(queue, fetched.results().get(0)));
                    } else if (queue != null) {
                        demand(queue);
                    }
                }
            }
        }

        private void handle(String queue, Result result) {
            if (result instanceof Result.Leased leased && leased.count() > 0) {
                long sentAt = log.body(leased.bodyQueue(), leased.firstBody()).sentAtMillis();
                handled.add(new Handled(
                        this,
                        queue,
                        leased.firstId(),
                        leased.deliveryCount(),
                        clock.elapsed().toMillis() - sentAt));
            }
            demand(queue);
        }
    }

    @Override
    public void close() {
        log.close();
    }
}
