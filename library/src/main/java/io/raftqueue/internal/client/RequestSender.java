package io.raftqueue.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.ClosedException;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.client.http.Standby;
import io.raftqueue.internal.model.backend.UpgradeRequired;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.protocol.ClientFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a client's commands through its {@link Lane}s, and owns their lock. A request is retried under the same numbers,
 * so the state machine applies it only once.
 *
 * <p>Each request in flight has a thread. It makes the first attempt at once, then waits until its request is the
 * oldest of the lane, retries it if necessary, and completes its callers. It does so without the lock, because callers
 * add commands while holding their own locks.
 *
 * <p>When a lane becomes idle, its last thread stays as a {@link LaneReader}. The next caller then writes its own
 * request, so that a lone send, or an ack with its lease, wakes no thread on its way to the server. The caller does not
 * read the response itself, because an interrupt would then close the connection, and the read could outlast its timeout.
 */
final class RequestSender {
    private static final Logger LOG = LoggerFactory.getLogger(RequestSender.class);

    private final Servers servers;
    private final Clock clock;
    private final Lifecycle lifecycle;
    private final Supervisor supervisor;
    private final Executor threads;
    private final Consumer<ServerReply> onResponse;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition idle = lock.newCondition();

    @GuardedBy("lock")
    private final List<Lane> lanes;

    /** Used under the lock, except where its Javadoc allows otherwise. */
    private final CallOrder order;

    private volatile boolean discarded;

    /**
     * @param lifecycle the client's lifecycle, which {@link #close} stops
     * @param onResponse receives each response before the callers do
     */
    RequestSender(
            Servers servers,
            Lifecycle lifecycle,
            Supervisor supervisor,
            Executor threads,
            Consumer<ServerReply> onResponse) {
        this.supervisor = supervisor;
        this.servers = servers;
        this.clock = servers.clock;
        this.lifecycle = lifecycle;
        this.threads = threads;
        this.onResponse = onResponse;
        List<Lane> all = new ArrayList<>();
        while (all.size() < CallOrder.LANES) {
            all.add(new Lane(servers, lock.newCondition(), lock.newCondition()));
        }
        this.lanes = all;
        this.order = new CallOrder(all);
    }

    private boolean isStopped() {
        return discarded || lifecycle.isStopped();
    }

    boolean hasPendingCallsOnThisThread() {
        return order.hasPendingCallsOnThisThread();
    }

    /**
     * Adds a call that {@code OpenCalls} has admitted, or a worker's acks and its next lease, between which no request can
     * leave. Returns false if the sender is closed or discarded. Never blocks or completes a caller.
     */
    boolean add(List<CommandCall> calls) {
        LaneReader reader = null;
        lock.lock();
        try {
            if (isStopped()) {
                return false;
            }
            long now = clock.nanoTime();
            Lane lane = lanes.get(0);
            for (CommandCall call : calls) {
                call.enqueue();
                lane = order.assign(call, now);
                lane.onSubmitted(call, calls.size(), now);
            }
            LaneRequest request = lane.isWritableByCaller(order, now) ? lane.start(order, now) : null;
            if (request != null) {
                reader = lane.readers.pop();
                reader.assign(request);
                lane.senders++;
            }
            if (calls.size() > 1 || calls.get(0).dependencies != null) {
                wakeAll(now);
            } else if (lane.isAffectedBy(calls.get(0))) {
                wake(lane, now);
            }
        } finally {
            lock.unlock();
            if (reader != null) {
                reader.write(servers);
            }
        }
        return true;
    }

    boolean isIdle() {
        lock.lock();
        try {
            return lanes.stream().allMatch(Lane::isIdle);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Aborts requests that nobody needs if others wait behind them, and releases calls that timed out in a queue. Returns
     * whether a request is failing.
     */
    boolean tick() {
        List<CommandCall> done = new ArrayList<>(0);
        boolean failing = false;
        lock.lock();
        try {
            for (Lane lane : lanes) {
                for (CommandCall call = lane.pollDone(order); call != null; call = lane.pollDone(order)) {
                    done.add(call);
                }
                failing |= lane.isFailing();
                LaneRequest oldest = lane.inFlight.peek();
                if (oldest != null && oldest.isUnwanted() && (lane.inFlight.size() > 1 || hasWaitingCalls())) {
                    oldest.exchange.abort();
                }
            }
            wakeAll(clock.nanoTime());
        } finally {
            lock.unlock();
        }
        done.forEach(CommandCall::discardIfDone);
        return failing;
    }

    private boolean hasWaitingCalls() {
        lock.lock();
        try {
            for (Lane lane : lanes) {
                if (!lane.waiting.isEmpty()) {
                    return true;
                }
            }
            return false;
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private long nanosUntilReady(Lane lane, long now) {
        return lane.nanosUntilReady(order, lane.needsFence() && hasWaitingCalls(), now);
    }

    @GuardedBy("lock")
    private void wakeAll(long now) {
        boolean allIdle = true;
        for (Lane lane : lanes) {
            wake(lane, now);
            allIdle &= lane.isIdle();
        }
        if (allIdle) {
            idle.signalAll();
        }
    }

    /** Makes sure that a thread attends to the lane's next request. */
    @GuardedBy("lock")
    private void wake(Lane lane, long now) {
        if (isStopped() || nanosUntilReady(lane, now) == Lane.NEVER) {
            return;
        }
        if (lane.senders > lane.inFlight.size()) {
            lane.ready.signal();
            return;
        }
        try {
            threads.execute(() -> serve(lane));
            lane.senders++;
        } catch (OverloadedException e) {
            LOG.debug("no thread could be started for a request; the next tick tries again", e);
        }
    }

    private void serve(Lane lane) {
        try {
            boolean again = work(lane, null);
            for (boolean wasReader = false; again; wasReader = true) {
                LaneRequest request = awaitResponse(lane, wasReader);
                again = request != null && work(lane, request);
            }
        } catch (RuntimeException | Error e) {
            supervisor.report(e); // the lane would wait forever for this thread's request
            throw e;
        }
    }

    /**
     * Sends requests while there are any, as one of the lane's senders. Returns whether it stopped after a lone
     * send or an ack with its lease, so that another is likely.
     *
     * @param given the request to begin with, if this thread has been given one
     */
    private boolean work(Lane lane, @Nullable LaneRequest given) {
        boolean sending = true;
        try {
            for (LaneRequest request = given == null ? next(lane) : given; request != null; request = next(lane)) {
                if (request.fenceFor != null) {
                    fence(lane, request, request.fenceFor);
                    continue;
                }
                ClientThreads.holdCallback(request.calls.size() == 1);
                send(lane, request);
                sending = !leaveIf(lane, Lane::expectsLoneCall);
                ClientThreads.releaseCallback(!sending);
                if (!sending) {
                    return request.calls.size() > 1 || request.calls.get(0).isSend();
                }
            }
            return false;
        } finally {
            if (sending) {
                boolean unused = leaveIf(lane, any -> true);
            }
            ClientThreads.releaseCallback(false);
        }
    }

    private boolean leaveIf(Lane lane, Predicate<Lane> condition) {
        lock.lock();
        try {
            boolean leaves = condition.test(lane);
            if (leaves) {
                lane.senders--;
                wake(lane, clock.nanoTime());
            }
            return leaves;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Makes this thread a reader of the lane, if it needs one. Returns the request that the thread was given, whose
     * response has then usually begun, or null if the wait has ended without one.
     */
    private @Nullable LaneRequest awaitResponse(Lane lane, boolean wasReader) {
        int server = servers.current();
        boolean needed =
                locked(() -> !isStopped() && order.carriesSmallCalls(lane) && lane.needsReader(server, wasReader));
        // Without the lock, because taking a connection may check its socket or start a DNS lookup.
        Standby connection = needed ? servers.standBy(server) : null;
        if (connection == null) {
            return null;
        }
        var reader = new LaneReader(connection, server);
        if (!locked(() -> !isStopped() && lane.readers.offerFirst(reader))) {
            connection.cancel();
        }
        boolean written = connection.await();
        boolean unused = locked(() -> lane.readers.remove(reader));
        return reader.takeOver(written);
    }

    private boolean locked(BooleanSupplier action) {
        lock.lock();
        try {
            return action.getAsBoolean();
        } finally {
            lock.unlock();
        }
    }

    /** Waits for the lane's next request. Returns null if there is none in sight. */
    private @Nullable LaneRequest next(Lane lane) {
        lock.lock();
        try {
            while (!isStopped() && lane.senders <= lane.inFlight.size() + 1) {
                discardDone(lane);
                if (rejectUnsupported(lane)) {
                    continue;
                }
                long now = clock.nanoTime();
                long nanos = nanosUntilReady(lane, now);
                LaneRequest request = nanos == 0 ? lane.start(order, now) : null;
                if (request != null) {
                    wake(lane, now);
                    return request;
                } else if (nanos == Lane.NEVER) {
                    nanos = lane.nanosToLinger(now);
                    if (nanos <= 0) {
                        break;
                    }
                }
                clock.awaitUntil(lane.ready, now + nanos);
            }
            return null;
        } catch (InterruptedException closing) {
            return null;
        } finally {
            lock.unlock();
        }
    }

    /** Releases the lock while it notifies the callers. */
    @GuardedBy("lock")
    private void discardDone(Lane lane) {
        for (CommandCall call = lane.pollDone(order); call != null; call = lane.pollDone(order)) {
            wakeAll(clock.nanoTime());
            lock.unlock();
            try {
                call.discardIfDone();
            } finally {
                lock.lock();
            }
        }
    }

    /**
     * Rejects the first call if it was queued before the server turned out to be too old for it, so that it does not
     * block those behind it. Releases the lock while it notifies the caller.
     */
    @GuardedBy("lock")
    private boolean rejectUnsupported(Lane lane) {
        CommandCall call = lane.pollUnsupported(order);
        if (call == null) {
            return false;
        }
        wakeAll(clock.nanoTime());
        lock.unlock();
        try {
            if (!call.discardIfDone()) {
                call.reject(needsUpgrade(call.command, "a client of " + servers));
            }
        } finally {
            lock.lock();
        }
        return true;
    }

    static NoLeaderException needsUpgrade(Command command, String state) {
        return UpgradeRequired.of(CommandCodec.capability(command), state);
    }

    /**
     * The outcome of an attempt. If both values are null, it may be repeated.
     *
     * @param retryNow whether a retry needs no backoff, because no server has failed
     */
    private record AttemptResult(
            @Nullable ServerReply reply, @Nullable RuntimeException failure, boolean retryNow) {
        boolean isFinal() {
            return reply != null || failure != null;
        }
    }

    private void send(Lane lane, LaneRequest request) {
        AttemptResult outcome = attempt(lane, request);
        if (!awaitOldest(lane, request)) {
            return;
        }
        if (request.outOfOrder && servers.isProxied()) {
            markMaybeApplied(request);
        }
        while (!rollBack(lane, request, outcome)) {
            if (outcome.isFinal() || isStopped() || request.shouldGiveUp()) {
                finish(lane, request, outcome);
                return;
            }
            request.exchange.backOff(outcome.retryNow ? 0 : servers.backoffNanos(request.exchange.attempts));
            outcome = attempt(lane, request);
        }
    }

    /**
     * A proxy may have sent another copy to the node that had the previous request. That is ruled out only if the
     * previous request was not applied either, and then both have already been rolled back.
     */
    private void markMaybeApplied(LaneRequest request) {
        lock.lock();
        try {
            request.exchange.maybeApplied = true;
            request.stage = LaneRequest.Stage.ATTEMPTED;
        } finally {
            lock.unlock();
        }
    }

    private AttemptResult attempt(Lane lane, LaneRequest request) {
        AttemptResult outcome;
        boolean retryable;
        LaneSession.State session = null;
        try {
            ServerReply reply = servers.attempt(request.exchange, request.toClientRequest());
            session = LaneRequest.sessionState(reply);
            outcome = new AttemptResult(reply, null, true);
            retryable = session == LaneSession.State.EXPIRED;
        } catch (AttemptFailure e) {
            if (e.kind == AttemptFailure.Kind.OUT_OF_ORDER) {
                request.outOfOrder = true;
                servers.roundTrips.suspendPipelining(clock.nanoTime());
            }
            outcome = new AttemptResult(
                    null, null, e.kind == AttemptFailure.Kind.OUT_OF_ORDER || e.kind == AttemptFailure.Kind.ABORTED);
            retryable = true;
        } catch (ClusterBinding.ClusterChangedException e) {
            outcome = new AttemptResult(null, request.abandoned(String.valueOf(e.getMessage())), true);
            retryable = true;
        } catch (RuntimeException | Error e) {
            RuntimeException failure =
                    e instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(e);
            request.exchange.maybeApplied |= request.exchange.written != null; // its response was never read
            boolean unknown = request.exchange.maybeApplied && !(e instanceof OutcomeUnknownException);
            outcome = new AttemptResult(null, unknown ? Server.rejectedOnRetry(String.valueOf(e)) : failure, true);
            retryable = e instanceof MessageTooLargeException && request.calls.size() > 1;
        }
        lock.lock();
        try {
            if (session != null) {
                lane.session.update(request.session, session);
            }
            if (outcome.failure instanceof MessageTooLargeException && retryable) {
                lane.size.onTooLarge(request.bytes);
            }
            if (outcome.reply == null || retryable) {
                lane.onAttemptFailed();
            }
            request.stage = retryable && !request.exchange.maybeApplied
                    ? LaneRequest.Stage.NOT_APPLIED
                    : LaneRequest.Stage.ATTEMPTED;
            lane.progress.signalAll();
        } finally {
            lock.unlock();
        }
        return outcome;
    }

    /** Returns false if an older request has rolled this one back, or may never end. */
    private boolean awaitOldest(Lane lane, LaneRequest request) {
        lock.lock();
        try {
            while (request.stage != LaneRequest.Stage.ROLLED_BACK && lane.inFlight.peek() != request) {
                if (discarded) {
                    return false;
                }
                lane.progress.awaitUninterruptibly();
            }
            return request.stage != LaneRequest.Stage.ROLLED_BACK;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Queues the calls in flight again if none of them was applied, so that they can time out as "not applied", be split,
     * or use a new session.
     */
    private boolean rollBack(Lane lane, LaneRequest oldest, AttemptResult outcome) {
        lock.lock();
        try {
            if (oldest.stage != LaneRequest.Stage.NOT_APPLIED) {
                return false;
            }
            while (!discarded
                    && lane.inFlight.stream().anyMatch(each -> each.stage == LaneRequest.Stage.FIRST_ATTEMPT)) {
                lane.progress.awaitUninterruptibly();
            }
            if (isStopped() || lane.inFlight.stream().anyMatch(each -> each.stage != LaneRequest.Stage.NOT_APPLIED)) {
                return false;
            }
            lane.rollBack(!outcome.retryNow, clock.nanoTime());
            lane.progress.signalAll();
            return true;
        } finally {
            lock.unlock();
        }
    }

    private void finish(Lane lane, LaneRequest request, AttemptResult outcome) {
        long tookNanos = clock.nanoTime() - request.exchange.startedAt;
        ServerReply reply = outcome.reply;
        Rejections rejections = null;
        if (reply != null) {
            rejections = new Rejections(request, reply.response());
        } else if (outcome.failure instanceof NotAllowedException
                || outcome.failure instanceof MessageTooLargeException) {
            rejections = new Rejections(request, outcome.failure);
        }
        List<ServerReply> resolved =
                rejections == null || rejections.isEmpty() ? List.of() : verify(request, rejections);
        int queued;
        lock.lock();
        try {
            lane.resolve(request, rejections == null ? request.exchange.maybeApplied : rejections.isInDoubt());
            if (reply != null && request.exchange.attempts == 1) {
                lane.size.onResponse(request.bytes, tookNanos);
            }
            queued = lane.waiting.size();
        } finally {
            lock.unlock();
        }
        try {
            if (rejections != null) {
                publish(reply);
                resolved.forEach(this::publish);
                request.complete(reply == null ? List.of() : reply.response().results(), rejections);
            } else if (outcome.failure != null) {
                request.fail(outcome.failure);
            } else {
                request.fail(request.abandoned(
                        discarded
                                ? "the JVM " + supervisor.incident()
                                : isStopped()
                                        ? "the client was closed before a server responded"
                                        : "the request did not get through, and the last error was "
                                                + servers.lastError()));
            }
        } finally {
            end(lane, request, queued, tookNanos);
        }
    }

    /** Finds out whether other copies of rejected calls were applied, and returns the responses that say so. */
    private List<ServerReply> verify(LaneRequest request, Rejections rejections) {
        if (!servers.isProxied() && !rejections.isRetryWithoutCapacity()) {
            rejections.onDirectConnection();
            return List.of();
        }
        return new OutcomeQuery(servers, request, () -> !isStopped() && !request.isUnwanted()).resolve(rejections);
    }

    /** The callers must be completed even if a listener fails, or fetched messages would be lost. */
    private void publish(@Nullable ServerReply reply) {
        if (reply == null) {
            return;
        }
        try {
            onResponse.accept(reply);
        } catch (RuntimeException | Error e) {
            if (!supervisor.handles(e)) {
                LOG.error("a listener for responses failed", e);
            }
        }
    }

    private void end(Lane lane, LaneRequest request, int queued, long tookNanos) {
        lock.lock();
        try {
            long now = clock.nanoTime();
            lane.end(request, queued, tookNanos, now);
            lane.progress.signalAll();
            wakeAll(now);
        } finally {
            lock.unlock();
        }
    }

    /** Opens the lane's session, or makes sure that a request that was given up is not applied after later calls. */
    private void fence(Lane lane, LaneRequest request, Command authorizedBy) {
        RuntimeException rejection = null;
        boolean responded = true;
        try {
            ServerReply reply = servers.send(request.exchange, request.toClientRequest(), this::hasWaitingCalls);
            ClientFailure failure = reply.response().failures().get(0);
            rejection = failure == null ? null : failure.exception();
            publish(reply);
        } catch (UnsupportedOperationException | ClusterBinding.ClusterChangedException e) {
            onFenceEnded(lane, request, null);
            end(lane, request, 0, 0);
            return;
        } catch (ClosedException noLongerNeeded) {
            responded = false;
        } catch (RuntimeException | Error e) {
            rejection = e instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(e);
        }
        List<CommandCall> rejected = List.of();
        lock.lock();
        try {
            if (rejection != null && !lane.needsFence()) {
                rejected = lane.removeLike(authorizedBy, order);
            } else if (rejection != null) {
                // Later calls wait for a new session, so that they are rejected before they are sent, and not in doubt.
                onFenceEnded(
                        lane, request, rejection instanceof NotAllowedException ? LaneSession.State.EXPIRED : null);
            } else if (responded) {
                lane.session.grant = LaneSession.Grant.neededFor(authorizedBy);
                onFenceEnded(lane, request, LaneSession.State.OPEN);
            }
            end(lane, request, 0, 0);
        } finally {
            lock.unlock();
        }
        for (CommandCall call : rejected) {
            if (!call.discardIfDone()) {
                call.reject(Objects.requireNonNull(rejection));
            }
        }
    }

    /** Also called for a fence that is impossible, because waiting for it would block the lane forever. */
    private void onFenceEnded(Lane lane, LaneRequest request, LaneSession.@Nullable State session) {
        lock.lock();
        try {
            if (session != null) {
                lane.session.update(request.session, session);
            }
            lane.onFenced();
        } finally {
            lock.unlock();
        }
    }

    /** Waits until the deadline for all calls to complete, then stops sending and fails the calls that were not sent. */
    void close(long deadlineNanos, Supplier<RuntimeException> notApplied) {
        for (CommandCall call : drain(deadlineNanos, notApplied)) {
            call.reject(notApplied.get());
        }
    }

    /** Returns the calls that are still queued. */
    private List<CommandCall> drain(long deadlineNanos, Supplier<RuntimeException> notApplied) {
        boolean interrupted = false;
        lock.lock();
        try {
            while (deadlineNanos - clock.nanoTime() > 0
                    && !discarded
                    && !lanes.stream().allMatch(Lane::isIdle)) {
                try {
                    clock.awaitUntil(idle, deadlineNanos);
                } catch (InterruptedException e) {
                    // Services are often stopped by interrupt, and their sends still get the full timeout.
                    interrupted = true;
                }
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
            lifecycle.stop(notApplied);
            return removeUnsent();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Stops sending at once, because an error may have left the lanes inconsistent, and fails the calls that were not
     * sent. The oldest request of a lane may still deliver its response, so that its messages can be returned.
     */
    void discard(Supplier<RuntimeException> notApplied) {
        discarded = true;
        for (CommandCall call : removeUnsent()) {
            call.reject(notApplied.get());
        }
    }

    private List<CommandCall> removeUnsent() {
        lock.lock();
        try {
            List<CommandCall> unsent = new ArrayList<>();
            for (Lane lane : lanes) {
                unsent.addAll(lane.waiting);
                lane.waiting.clear();
                lane.readers.forEach(reader -> reader.connection.cancel());
                lane.ready.signalAll();
                lane.progress.signalAll();
            }
            idle.signalAll();
            return unsent;
        } finally {
            lock.unlock();
        }
    }
}
