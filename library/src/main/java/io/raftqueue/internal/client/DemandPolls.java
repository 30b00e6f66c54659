package io.raftqueue.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.ClosedException;
import io.raftqueue.ErrorCode;
import io.raftqueue.OverloadedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientRequest.AwaitDemand;
import io.raftqueue.internal.model.protocol.ClientRequest.RevokePolls;
import io.raftqueue.internal.model.protocol.ClientRequest.Watch;
import io.raftqueue.internal.model.protocol.Demand;
import io.raftqueue.internal.model.protocol.DemandReport;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's waits for messages, from any number of queues. It sends the polls that {@link Demands} chooses, each on a thread,
 * and completes the callers outside its lock. Thread-safe.
 */
final class DemandPolls {
    private static final Logger LOG = LoggerFactory.getLogger(DemandPolls.class);

    /** A lease ends this long before its caller's wait, because withdrawing it would delay the caller's result. */
    private static final long MARGIN_MILLIS = 500;

    /** How long a cancelled demand tries to find out whether it has leased. Its lease would expire anyway. */
    private static final long CANCEL_TIMEOUT_MILLIS = 3_000;

    /** The caller of a refused demand checks its queue after this time, and states the demand again. */
    private static final long RETRY_DELAY_MILLIS = 1_000;

    /** A heartbeat is late after this time and a round trip. */
    private static final long LATE_HEARTBEAT_NANOS = TimeUnit.MILLISECONDS.toNanos(Demands.HEARTBEAT_MILLIS + 750);

    private static final long FRUGAL_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final Result NOTHING = new Result.Leased(0, 0, 0, 0, 0, 0, 0, 0);

    private record Wait(CompletableFuture<Result> result, LongConsumer onLeased, Consumer<@Nullable Result> late) {
        void complete(Result leased) {
            if (!result.complete(leased)) {
                late.accept(leased);
            }
        }

        void fail(RuntimeException failure) {
            if (!result.completeExceptionally(failure)) {
                late.accept(null);
            }
        }
    }

    /** The demands for one address and cluster, until they are abandoned. Accessed under the lock. */
    private final class Generation {
        final Demands demands = new Demands(LaneSession::newId);
        final int server = servers.current();
        final ClusterBinding.Epoch epoch = servers.binding.epoch();
        final Set<Exchange> inFlight = new HashSet<>();

        /** The polls in flight that last {@link Demands#HEARTBEAT_MILLIS}. */
        final Set<Exchange> heartbeats = new HashSet<>();

        /** Whether a heartbeat was late at the last tick. */
        boolean late;

        /** Whether a thread is about to take the next poll. Demands that are added until then share it. */
        boolean starting;

        boolean revoking;
        boolean failed;

        /** Why a server has rejected a whole poll, if a retry would not help. */
        @Nullable
        RuntimeException rejection;
    }

    private final Servers servers;
    private final Lifecycle lifecycle;
    private final Executor threads;
    private final ScheduledExecutorService timer;
    private final QueueStatsCache stats;
    private final Consumer<ServerReply> onResponse;
    private final LimitedWarnings refusals = new LimitedWarnings(1, LOG::warn);
    private final AtomicLong ids = new AtomicLong();

    /** The demands of the current generation. */
    @GuardedBy("this")
    private final Map<Long, Wait> waits = new LinkedHashMap<>();

    /** Refused demands that wait for their retry. */
    @GuardedBy("this")
    private final Map<Long, Wait> pausing = new LinkedHashMap<>();

    @GuardedBy("this")
    private @Nullable Generation current;

    @GuardedBy("this")
    private int consecutiveFailures;

    @GuardedBy("this")
    private long frugalUntil;

    @GuardedBy("this")
    private boolean ticking;

    /**
     * Whether a node has refused a poll, and none has held one since. Callers then wait only for signals: behind a proxy, each
     * refused poll that could have leased is revoked through the log, which would add to the load of a full node.
     */
    private volatile boolean refused;

    /**
     * Whether the callers of an abandoned generation are stating their demands again. No poll leaves meanwhile, because a node that
     * refuses the first one would be left with the demands of the others.
     */
    @GuardedBy("this")
    private boolean restating;

    /** @param onResponse receives each response with leases before the callers do */
    DemandPolls(
            Servers servers,
            Lifecycle lifecycle,
            Executor threads,
            ScheduledExecutorService timer,
            QueueStatsCache stats,
            Consumer<ServerReply> onResponse) {
        this.servers = servers;
        this.lifecycle = lifecycle;
        this.threads = threads;
        this.timer = timer;
        this.stats = stats;
        this.onResponse = onResponse;
        this.frugalUntil = servers.clock.nanoTime();
    }

    /** See {@link io.raftqueue.internal.model.backend.ClientBackend#leaseOnArrival}. */
    @Nullable
    CompletableFuture<Result> lease(
            Lease lease, long maxWaitNanos, LongConsumer onLeased, Consumer<@Nullable Result> late) {
        long millis = TimeUnit.NANOSECONDS.toMillis(maxWaitNanos) - MARGIN_MILLIS;
        return millis < MARGIN_MILLIS || refused
                ? null
                : add(
                        Demand.toLease(
                                ids.incrementAndGet(), lease, millis > Demand.MAX_MILLIS ? Demand.UNLIMITED : millis),
                        onLeased,
                        late);
    }

    /** Completes when the cached stats show that the queue has messages, or after a few seconds. */
    CompletableFuture<?> watch(Watch watch) {
        return add(new Demand(ids.incrementAndGet(), watch, null, Demands.POLL_MILLIS), at -> {}, late -> {});
    }

    private synchronized CompletableFuture<Result> add(
            Demand demand, LongConsumer onLeased, Consumer<@Nullable Result> late) {
        var result = new CompletableFuture<Result>();
        var unused = result.whenComplete((done, failure) -> {
            if (result.isCancelled()) {
                withdraw(demand.id());
            }
        });
        waits.put(demand.id(), new Wait(result, onLeased, late));
        if (current == null) {
            current = new Generation();
        }
        current.demands.add(demand);
        advance();
        return result;
    }

    private void withdraw(long id) {
        Wait ended;
        synchronized (this) {
            ended = current != null && current.demands.withdraw(id) ? waits.remove(id) : pausing.remove(id);
            if (waits.containsKey(id)) {
                var unused = timer.schedule(() -> giveUp(id), CANCEL_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
                advance();
            }
        }
        if (ended != null) {
            ended.complete(NOTHING);
        }
    }

    private void giveUp(long id) {
        Wait wait;
        synchronized (this) {
            wait = waits.remove(id);
            if (wait == null) {
                return;
            }
            Objects.requireNonNull(current).demands.giveUp(id);
            advance();
        }
        wait.late.accept(null);
    }

    /** Ticks run only while callers wait, so that an idle client costs its process nothing. */
    @GuardedBy("this")
    private void scheduleTick() {
        if (!ticking && !waits.isEmpty() && !lifecycle.isStopped()) {
            var unused = timer.schedule(this::tick, Demands.TICK_MILLIS, TimeUnit.MILLISECONDS);
            ticking = true;
        }
    }

    private synchronized void tick() {
        ticking = false;
        if (current != null) {
            checkHeartbeats(current, servers.clock.nanoTime());
        }
        advance();
    }

    /**
     * Behind a load balancer, idle connections may lead to a silent node. They are closed a second before the failover, or a
     * request that has just taken one would hold up the restated demands for its whole timeout.
     */
    @GuardedBy("this")
    private void checkHeartbeats(Generation generation, long now) {
        long patience = LATE_HEARTBEAT_NANOS + servers.roundTrips.nanos();
        boolean late =
                generation.heartbeats.stream().anyMatch(poll -> !poll.downloading && now - poll.startedAt > patience);
        if (generation.demands.tick(now, generation.inFlight.stream().anyMatch(poll -> poll.downloading))) {
            servers.failOver(generation.server);
        } else if (late && !generation.late) {
            servers.closeIdleConnections(generation.server);
        }
        generation.late = late;
    }

    /** Ends all demands without a write to the log. */
    synchronized void withdrawAll() {
        if (current != null) {
            current.demands.leave();
            advance();
        }
    }

    /** Revokes all demands, because an error may have left them inconsistent. */
    synchronized void discard() {
        if (current != null) {
            current.demands.abandon();
            advance();
        }
    }

    /** Starts the thread that the state calls for. */
    private synchronized void advance() {
        scheduleTick();
        Generation generation = current;
        if (generation == null || generation.revoking || restating || lifecycle.isStopped()) {
            return;
        }
        Demands demands = generation.demands;
        demands.setFrugal(servers.clock.nanoTime() - frugalUntil < 0);
        if (generation.server != servers.current()) {
            demands.leave();
        }
        try {
            if (demands.isAbandoned() && !generation.inFlight.isEmpty()) {
                generation.inFlight.forEach(Exchange::abort);
            } else if (demands.isAbandoned()) {
                threads.execute(() -> revoke(generation));
                generation.revoking = true;
            } else if (!generation.starting && demands.hasNextPoll()) {
                threads.execute(() -> poll(generation));
                generation.starting = true;
            }
        } catch (ClosedException | OverloadedException e) {
            LOG.debug("no thread could be started for a wait; the next tick tries again", e);
        }
    }

    private void poll(Generation generation) {
        var exchange = new Exchange(generation.epoch, servers.clock);
        exchange.server = generation.server;
        Demands.Poll poll;
        synchronized (this) {
            generation.starting = false;
            poll = generation.demands.nextPoll();
            if (poll == null) {
                return;
            }
            generation.inFlight.add(exchange);
            if (poll.request().waitMillis() == Demands.HEARTBEAT_MILLIS) {
                generation.heartbeats.add(exchange);
            }
            advance();
        }
        try {
            ServerReply reply = send(generation, exchange, poll);
            if (reply != null) {
                accept(generation, poll.request(), reply).forEach(DemandPolls::runAlone);
            }
        } finally {
            synchronized (this) {
                generation.inFlight.remove(exchange);
                generation.heartbeats.remove(exchange);
                advance(); // only now, so that the next poll carries the demands that the callers have just added
            }
        }
    }

    /** The other callers of a response must be completed even if a listener fails, or they would wait forever. */
    private static void runAlone(Runnable action) {
        try {
            action.run();
        } catch (RuntimeException e) {
            LOG.error("a response to a wait for messages was not fully delivered", e);
        }
    }

    /** Returns null if the poll has failed. */
    private @Nullable ServerReply send(Generation generation, Exchange exchange, Demands.Poll poll) {
        RuntimeException rejection = null;
        boolean isRefusal = false;
        try {
            if (poll.misses() > 0) {
                exchange.backOff(poll.delayNanos());
                servers.rotateConnections(generation.server);
            }
            ServerReply reply = servers.attempt(exchange, poll.request());
            if (reply.response().demands() != null) {
                return reply;
            }
            ClientFailure failure = reply.response().failures().get(0);
            rejection =
                    failure == null ? new IllegalStateException("a server omitted its report") : failure.exception();
        } catch (AttemptFailure e) {
            isRefusal = e.code != ErrorCode.NO_LEADER;
        } catch (ClusterBinding.ClusterChangedException e) {
            LOG.debug("the waits for messages move to the new cluster", e);
        } catch (RaftQueueException e) {
            rejection = e;
        } catch (RuntimeException | Error e) {
            rejection = new IllegalStateException(e);
            exchange.maybeApplied = true;
        }
        synchronized (this) {
            generation.failed |= !exchange.isAborted();
            generation.rejection = rejection == null ? generation.rejection : rejection;
            if (isRefusal) {
                refused = true;
                frugalUntil = servers.clock.nanoTime() + FRUGAL_NANOS;
            }
            // Behind a proxy, another copy of a rejected poll may have leased.
            generation.demands.onFailure(
                    poll.request(), exchange.maybeApplied || (rejection != null && servers.isProxied()));
        }
        return null;
    }

    /** Returns the actions that deliver a response, which must run outside the lock. */
    private synchronized List<Runnable> accept(Generation generation, AwaitDemand request, ServerReply reply) {
        ProtocolResponse response = reply.response();
        DemandReport report = Objects.requireNonNull(response.demands());
        List<Runnable> outside = new ArrayList<>();
        if (!generation.demands.onResponse(request, response, servers.clock.nanoTime())) {
            return outside;
        }
        // A full node still answers the polls that do not wait.
        if (!generation.demands.isAbandoned() && (!refused || request.waitMillis() > 0)) {
            consecutiveFailures = 0;
            refused = false;
        }
        // Only a lease proves that the node's stats are current.
        outside.add(report.leased().isEmpty() ? () -> stats.acceptArrivals(reply) : () -> onResponse.accept(reply));
        for (int i = 0; i < report.leased().size(); i++) {
            int position = i;
            Wait wait = Objects.requireNonNull(waits.remove(report.leased().get(i)));
            outside.add(() -> deliver(wait, reply, position));
        }
        for (Long id : report.ended()) {
            Wait wait = waits.remove(id);
            if (wait != null) {
                outside.add(() -> wait.complete(NOTHING));
            }
        }
        for (Map.Entry<Long, ClientFailure> refusal : report.refused().entrySet()) {
            Wait wait = waits.remove(refusal.getKey());
            ClientFailure failure = refusal.getValue();
            if (wait != null && failure.kind() == ClientFailure.Kind.OVERLOADED && !wait.result.isDone()) {
                pause(refusal.getKey(), wait, failure);
            } else if (wait != null) {
                outside.add(() -> wait.fail(failure.exception()));
            }
        }
        return outside;
    }

    private static void deliver(Wait wait, ServerReply reply, int position) {
        ClientFailure failure = reply.response().failures().get(position);
        Result result = reply.response().results().get(position);
        if (failure != null) {
            wait.fail(failure.exception());
        } else if (result != null && result.parts().get(0) instanceof Result.Leased leased && leased.count() > 0) {
            wait.onLeased.accept(reply.requestedAt());
            wait.complete(ClusterEpochs.tag(result, reply.epoch()));
        } else {
            wait.complete(NOTHING);
        }
    }

    @GuardedBy("this")
    private void pause(long id, Wait wait, ClientFailure refusal) {
        if (pausing.isEmpty()) {
            refusals.add("some queues are checked only once a second: " + refusal.text(), servers.clock.nanoTime());
            var unused = timer.schedule(this::resume, RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        }
        pausing.put(id, wait);
    }

    private void resume() {
        List<Wait> due;
        synchronized (this) {
            due = List.copyOf(pausing.values());
            pausing.clear();
        }
        due.forEach(wait -> wait.complete(NOTHING));
    }

    /** Ends an abandoned generation. Its callers wait until then, so that no message overtakes one that is released. */
    private void revoke(Generation generation) {
        var exchange = new Exchange(generation.epoch, servers.clock);
        RevokePolls revocation;
        long backoffNanos;
        synchronized (this) {
            revocation = generation.demands.revocation(servers.isProxied());
            backoffNanos = generation.failed ? servers.backoffNanos(++consecutiveFailures) : 0;
        }
        RuntimeException rejection = generation.rejection;
        try {
            exchange.backOff(backoffNanos);
            if (revocation != null) {
                ServerReply reply = servers.send(exchange, revocation, () -> !lifecycle.isStopped());
                onResponse.accept(reply);
                if (!reply.response().queues().isEmpty()) {
                    rejection = null; // another copy of the poll was accepted
                }
            }
        } catch (RaftQueueException | ClusterBinding.ClusterChangedException | UnsupportedOperationException e) {
            LOG.debug("waits for messages were not revoked; if they have leased, the leases will expire", e);
        } finally {
            endAll(rejection);
        }
    }

    private void endAll(@Nullable RuntimeException rejection) {
        List<Wait> ended;
        synchronized (this) {
            ended = List.copyOf(waits.values());
            waits.clear();
            current = null;
            restating = true;
        }
        try {
            for (Wait wait : ended) {
                runAlone(rejection == null ? () -> wait.complete(NOTHING) : () -> wait.fail(rejection));
            }
        } finally {
            synchronized (this) {
                restating = false;
                advance();
            }
        }
    }
}
