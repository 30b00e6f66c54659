package io.raftqueue.internal.engine.clients;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.engine.clients.WaitingClients.Turn;
import io.raftqueue.internal.engine.clients.WaitingClients.Waiter;
import io.raftqueue.internal.model.command.DeliveryCommand.Lease;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientPermissions;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ClientRequest.AwaitDemand;
import io.raftqueue.internal.model.protocol.CommandChecks;
import io.raftqueue.internal.model.protocol.Demand;
import io.raftqueue.internal.model.protocol.DemandReport;
import io.raftqueue.internal.model.protocol.DemandReport.State;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The demands of one client on this node, and its polls. Any poll serves any demand, so the other queues are still served
 * while one response travels. The node leases only into a poll that it holds; without one, a demand yields its turn to other
 * clients. Ready queues that do not fit into a response are signalled in it, and the client fetches from them itself.
 *
 * <p>Thread-safe and non-blocking. Whatever can wake another client or complete a future runs outside the lock.
 */
final class DemandTable implements WaitingClients.Recipient {
    /** The heap of a table, with the numbers of its recent polls. The polls themselves are charged as HTTP requests. */
    private static final long TABLE_BYTES = 4_096;

    /** The heap of a demand without its names, if it has a timer and is the only one for its queue. */
    private static final long DEMAND_BYTES = 1_024;

    /** The interval at which a table checks that its client still polls, and still has its roles. */
    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(8);

    /** Half of the shortest lease; see {@link #mayLease}. */
    private static final long SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(Setting.LEASE.min() / 2);

    /** This many demands end with the last poll, because stating them again is cheaper than finding this node again. */
    private static final int MAX_HANDED_BACK = 8;

    /** With fewer parked polls, a table reports {@link State#SHORT_OF_POLLS}. */
    private static final int SPARE_POLLS = 5;

    private static final class Held {
        final Demand demand;
        Waiter waiter;

        @Nullable
        Future<?> timeLimit;

        Held(Demand demand, Waiter waiter) {
            this.demand = demand;
            this.waiter = waiter;
        }
    }

    final long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    private final long client;
    private final DemandTables node;

    @GuardedBy("this")
    private final Map<Long, Held> demands = new HashMap<>();

    /** The turns that wait for {@link #serve}. */
    @GuardedBy("this")
    private final ArrayDeque<Turn> ready = new ArrayDeque<>(2);

    /** The demands that have yielded their turns, and line up again with the next poll. */
    @GuardedBy("this")
    private final Set<Held> yielded = new LinkedHashSet<>();

    /** The demands that have reached their time limit or lost their role, and end with the next response. */
    @GuardedBy("this")
    private final Set<Held> expired = new LinkedHashSet<>();

    /** The polls without content, oldest first. */
    @GuardedBy("this")
    private final Set<HeldPoll> parked = new LinkedHashSet<>();

    /** The latest request number of the most recent sessions. */
    @GuardedBy("this")
    private final Map<Long, Long> requests = new LinkedHashMap<>(16, 0.75f, true);

    /** The polls that are parked, or whose leases are being applied. */
    @GuardedBy("this")
    private int unanswered;

    /** 0 until the first demand is accepted. Until then the table lasts only as long as its polls, and reports no id. */
    @GuardedBy("this")
    private long bytes;

    @GuardedBy("this")
    private long reports;

    @GuardedBy("this")
    private long heardAt;

    @GuardedBy("this")
    private long respondedAt;

    @GuardedBy("this")
    private @Nullable Future<?> checks;

    @GuardedBy("this")
    private boolean serveScheduled;

    @GuardedBy("this")
    private boolean closed;

    DemandTable(long client, DemandTables node) {
        this.client = client;
        this.node = node;
    }

    private long now() {
        return node.backend.clock().nanoTime();
    }

    /** Handles an event, which takes the lock, and then runs the actions that it has added to the list. */
    private void change(Consumer<List<Runnable>> event) {
        List<Runnable> outside = new ArrayList<>();
        try {
            event.accept(outside);
            outside.forEach(Runnable::run);
        } catch (RuntimeException | Error e) {
            close(new OutcomeUnknownException("the wait failed: " + e, e)); // or a demand might never end
            throw e;
        }
    }

    // Polls

    /** Applies the changes of a poll, and holds it. Returns false if this table is closed. */
    boolean enter(HeldPoll poll, AwaitDemand request) {
        synchronized (this) {
            if (closed) {
                return false;
            }
            unanswered++;
        }
        change(outside -> onEnter(poll, request, outside));
        change(this::serve);
        if (poll.waitNanos == 0) {
            change(outside -> respondIfParked(poll, outside));
        }
        return true;
    }

    private synchronized void onEnter(HeldPoll poll, AwaitDemand request, List<Runnable> outside) {
        heardAt = poll.arrivedAt;
        parked.add(poll);
        if (isRepeated(poll.id)) {
            // The response to the first copy may be lost, together with its leases.
            onFailed(poll, DemandTables.repeated(), outside);
            return;
        } else if (closed) {
            respondIfParked(poll, outside);
            return;
        }
        for (Long withdrawn : request.withdrawn()) {
            Held held = demands.get(withdrawn);
            if (held != null) {
                end(held, poll);
            }
        }
        for (Held held : yielded) {
            held.waiter = lineUp(held.demand, outside);
        }
        yielded.clear();
        for (Demand demand : request.added()) {
            try {
                add(demand, poll.permissions, outside);
            } catch (NotAllowedException | OverloadedException | IllegalArgumentException refusal) {
                poll.refused.put(demand.id(), ClientFailure.of(refusal));
            }
        }
        if (poll.hasContent()) {
            respondIfParked(poll, outside);
        } else if (poll.waitNanos > 0) {
            schedule(poll, () -> confirm(poll), TimeUnit.MILLISECONDS.toNanos(LongPolls.BARRIER_DELAY_MILLIS));
        }
    }

    /** Whether this node has received the poll before. */
    @GuardedBy("this")
    private boolean isRepeated(ClientRequest.PollId poll) {
        Long previous = requests.put(poll.session(), poll.request());
        if (requests.size() > ClientRequest.RevokePolls.MAX_POLLS) {
            requests.remove(requests.keySet().iterator().next());
        }
        return previous != null && previous >= poll.request();
    }

    private synchronized void schedule(HeldPoll poll, Runnable step, long nanos) {
        if (parked.contains(poll)) {
            poll.nextStep = node.timer.schedule(step, nanos, TimeUnit.NANOSECONDS);
        }
    }

    /** See {@link LongPolls#BARRIER_DELAY_MILLIS}. */
    private void confirm(HeldPoll poll) {
        var unused = node.backend
                .readBarrier(ClientService.deadline(node.backend))
                .whenComplete((upToDate, failure) -> {
                    if (failure == null) {
                        schedule(
                                poll,
                                () -> change(outside -> respondIfParked(poll, outside)),
                                poll.arrivedAt + poll.waitNanos - now());
                    } else {
                        close(failure);
                    }
                });
    }

    @GuardedBy("this")
    private boolean unpark(HeldPoll poll) {
        if (poll.nextStep != null) {
            poll.nextStep.cancel(false);
        }
        return parked.remove(poll);
    }

    /** Called when the poll's client has disconnected, its token was revoked, or the server shuts down. */
    void interrupt(HeldPoll poll) {
        change(outside -> onFailed(poll, new NoLeaderException("the wait was interrupted: use another node"), outside));
    }

    private synchronized void onFailed(HeldPoll poll, Throwable failure, List<Runnable> outside) {
        if (unpark(poll)) {
            outside.add(() -> poll.response.completeExceptionally(failure));
        }
        onClose(null, outside);
    }

    // Demands

    @GuardedBy("this")
    private void add(Demand demand, ClientPermissions permissions, List<Runnable> outside) {
        Lease lease = demand.lease();
        if (lease == null) {
            CommandChecks.check(permissions, ClientRole.RECEIVE, demand.queue());
        } else {
            CommandChecks.check(lease, permissions, node.options);
        }
        if (demands.containsKey(demand.id())) {
            throw new IllegalArgumentException("demand " + demand.id() + " was stated twice");
        }
        long more = sizeOf(demand) + (bytes == 0 ? TABLE_BYTES : 0);
        node.reserve(bytes, more, demand.queue());
        bytes += more;
        if (checks == null) {
            checks = node.timer.scheduleWithFixedDelay(
                    () -> change(this::check), CHECK_NANOS, CHECK_NANOS, TimeUnit.NANOSECONDS);
        }
        var held = new Held(demand, lineUp(demand, outside));
        demands.put(demand.id(), held);
        if (demand.millis() != Demand.UNLIMITED) {
            held.timeLimit = node.timer.schedule(() -> expire(held), demand.millis(), TimeUnit.MILLISECONDS);
        }
    }

    private static long sizeOf(Demand demand) {
        String consumer = demand.lease() == null ? null : demand.lease().consumer();
        return DEMAND_BYTES + demand.queue().length() + (consumer == null ? 0 : consumer.length());
    }

    private Waiter lineUp(Demand demand, List<Runnable> outside) {
        var waiter = new Waiter(this, demand.id(), List.of(demand.watch()), demand.lease());
        outside.add(() -> node.waiting.enter(waiter));
        return waiter;
    }

    private synchronized void expire(Held held) {
        if (demands.get(held.demand.id()) == held) {
            expired.add(held);
            serveSoon();
        }
    }

    private synchronized void check(List<Runnable> outside) {
        if (unanswered == 0 && now() - respondedAt >= CHECK_NANOS) {
            onClose(null, outside);
        } else if (!parked.isEmpty()) {
            ClientPermissions permissions = parked.iterator().next().permissions;
            demands.values().stream()
                    .filter(held -> !permissions.allows(ClientRole.RECEIVE, held.demand.queue()))
                    .forEach(this::expire);
        }
    }

    /** Ends a demand without a lease. If the client still wants messages, it states a new one. */
    @GuardedBy("this")
    private void end(Held held, HeldPoll poll) {
        remove(held);
        poll.ended.add(held.demand.id());
    }

    @GuardedBy("this")
    private void remove(Held held) {
        demands.remove(held.demand.id());
        yielded.remove(held);
        expired.remove(held);
        node.waiting.leave(held.waiter);
        if (held.timeLimit != null) {
            held.timeLimit.cancel(false);
        }
        bytes -= sizeOf(held.demand);
        node.release(sizeOf(held.demand));
    }

    // Turns

    @Override
    public synchronized void onTurn(Turn turn) {
        ready.add(turn);
        serveSoon();
    }

    /** Serves on the timer, so that the queues of one log entry share a response, and yielded turns do not nest. */
    @GuardedBy("this")
    private void serveSoon() {
        if (!serveScheduled) {
            node.timer.execute(() -> change(this::serve));
            serveScheduled = true;
        }
    }

    private synchronized void serve(List<Runnable> outside) {
        serveScheduled = false;
        while (!ready.isEmpty() || (!expired.isEmpty() && !parked.isEmpty())) {
            PendingLeases leases = fillPoll(outside);
            if (leases != null) {
                outside.add(() -> node.writes.lease(leases));
            }
        }
    }

    @Override
    public @Nullable PendingLeases onEarlyTurns(List<Turn> turns) {
        List<Runnable> outside = new ArrayList<>(0);
        PendingLeases leases;
        synchronized (this) {
            ready.addAll(turns);
            leases = fillPoll(outside);
            if (!ready.isEmpty()) {
                serveSoon();
            }
        }
        outside.forEach(Runnable::run);
        return leases;
    }

    /** Fills the oldest poll. Returns its leases, which the caller must submit, or null if it has none. */
    @GuardedBy("this")
    private @Nullable PendingLeases fillPoll(List<Runnable> outside) {
        HeldPoll poll = parked.isEmpty() ? null : parked.iterator().next();
        while (poll != null && !expired.isEmpty() && !poll.isFull()) {
            end(expired.iterator().next(), poll);
        }
        while (!ready.isEmpty() && (poll == null || !poll.isFull())) {
            Turn turn = ready.remove();
            if (!tryServe(turn, poll)) {
                outside.add(() -> node.waiting.end(turn));
            }
        }
        if (poll == null || !poll.hasContent()) {
            return null;
        } else if (poll.leasing.isEmpty()) {
            respondIfParked(poll, outside);
            return null;
        }
        unpark(poll);
        return new PendingLeases(poll.id, poll.leases(), submitted -> onSubmitted(poll, submitted));
    }

    /** Returns false if the turn passes to the next client. */
    @GuardedBy("this")
    private boolean tryServe(Turn turn, @Nullable HeldPoll poll) {
        Held held = demands.get(turn.waiter.id);
        if (held == null || held.waiter != turn.waiter) {
            return false;
        } else if (poll == null) {
            yielded.add(held);
            return false;
        } else if (!poll.permissions.allows(ClientRole.RECEIVE, turn.queue)) {
            end(held, poll);
            return false;
        }
        Lease lease = turn.lease;
        ReplicatedQueueStats stats = node.backend.queueStats(turn.queue);
        if (stats == null && turn.incomingBytes > 0) {
            stats = ReplicatedQueueStats.ofNewQueue(turn.queue);
        }
        if (lease != null
                && stats != null
                && mayLease(stats)
                && poll.tryLease(turn, maxBytes(lease, stats, turn.incomingBytes))) {
            remove(held);
        } else {
            end(held, poll);
            poll.signalled.add(turn.queue);
            if (lease != null) {
                node.waiting.endAfterSignal(turn);
            }
        }
        return true;
    }

    /** A silent client may be frozen, and a message whose lease it has let expire must not go to its next demand. */
    @GuardedBy("this")
    private boolean mayLease(ReplicatedQueueStats stats) {
        return !stats.deliveries().headTracked() || now() - heardAt < SILENCE_NANOS;
    }

    /** A lease gets its first message whatever its limit in bytes. */
    private long maxBytes(Lease lease, ReplicatedQueueStats stats, long incomingBytes) {
        // The bytes of a queue exclude progress, which only tracked messages can have.
        long withProgress = stats.deliveries().headTracked() ? Math.min(lease.max(), stats.depth()) : 0;
        long queueBytes = stats.bytes() + incomingBytes + withProgress * StoreProgress.MAX_BYTES;
        return Math.min(queueBytes, Math.max(lease.maxBytes(), node.options.maxMessageBytes()))
                + node.backend.headerSizes().estimate(lease.queue(), lease.max());
    }

    // Responses

    private void onSubmitted(HeldPoll poll, Submission submitted) {
        List<String> queues = new ArrayList<>();
        List<CompletableFuture<Result>> results = new ArrayList<>();
        for (int i = 0; i < poll.leasing.size(); i++) {
            Turn turn = poll.leasing.get(i);
            queues.add(turn.queue);
            results.add(submitted
                    .results()
                    .get(i)
                    .whenComplete((leased, failure) -> node.waiting.end(turn))
                    .thenApply(result -> checkOwn(result, turn)));
        }
        respondWhenReady(
                poll,
                node.responses
                        .applied(queues, results, i -> true, submitted.waitedMillis(poll.arrivedAt))
                        .thenCombine(
                                submitted.end().exceptionally(failure -> new Result.Done()), DemandTable::checkEnd));
    }

    /** Fails if a copy of the poll has leased more on another node, which the client would never learn. */
    private static ProtocolResponse checkEnd(ProtocolResponse response, Result end) {
        if (end.parts().get(0) instanceof Result.Leased) {
            throw DemandTables.repeated();
        }
        return response;
    }

    private void respondWhenReady(HeldPoll poll, CompletableFuture<ProtocolResponse> content) {
        var unused = content.thenAccept(response -> respond(poll, response)).whenComplete((responded, failure) -> {
            if (failure != null) {
                poll.response.completeExceptionally(failure);
                close(null);
            }
        });
    }

    /** If a proxy has sent the poll to two nodes, the position may hold the other node's lease for another demand. */
    private Result checkOwn(Result result, Turn turn) {
        ReplicatedQueueStats stats = node.backend.queueStats(turn.queue);
        Result first = result.parts().get(0);
        if (first instanceof Result.Taken
                || (first instanceof Result.Leased leased
                        && leased.count() > 0
                        && (stats == null || stats.uid() != leased.queueUid()))) {
            throw new OutcomeUnknownException("a proxy has repeated a wait, or queue " + turn.queue + " was deleted");
        }
        return result;
    }

    private synchronized void respondIfParked(HeldPoll poll, List<Runnable> outside) {
        if (unpark(poll)) {
            outside.add(() -> respondWhenReady(
                    poll, node.checkUnused(poll.id).thenApply(unused -> node.responses.stats(List.of(), Map.of()))));
        }
    }

    private void respond(HeldPoll poll, ProtocolResponse response) {
        Map<String, @Nullable ReplicatedQueueStats> stats = new LinkedHashMap<>(response.queues());
        poll.signalled.forEach(queue -> stats.put(queue, node.backend.queueStats(queue)));
        poll.response.complete(response.withDemands(report(poll), stats));
    }

    private synchronized DemandReport report(HeldPoll poll) {
        unanswered--;
        respondedAt = now();
        if (closed) {
            return poll.report(0, 0, State.CLOSED);
        } else if (bytes == 0) {
            if (unanswered == 0) {
                closed = true;
                node.onClosed(client, this);
            }
            return poll.report(0, 0, State.EMPTY);
        }
        if (unanswered == 0 && poll.waitNanos > 0 && demands.size() <= MAX_HANDED_BACK) {
            for (Held held : List.copyOf(demands.values())) {
                end(held, poll);
            }
        }
        return poll.report(id, ++reports, state());
    }

    @GuardedBy("this")
    private State state() {
        if (demands.isEmpty()) {
            return State.EMPTY;
        } else if (unanswered == 0) {
            return State.UNATTENDED;
        }
        return demands.size() > MAX_HANDED_BACK && parked.size() < SPARE_POLLS ? State.SHORT_OF_POLLS : State.ATTENDED;
    }

    /**
     * Drops all demands. Idempotent.
     *
     * @param failure fails the parked polls, so that the client tries another node; if it is null, they report the closing
     */
    void close(@Nullable Throwable failure) {
        List<Runnable> outside = new ArrayList<>();
        onClose(failure, outside);
        outside.forEach(Runnable::run);
    }

    private synchronized void onClose(@Nullable Throwable failure, List<Runnable> outside) {
        closed = true;
        node.onClosed(client, this);
        if (checks != null) {
            checks.cancel(false);
        }
        for (Held held : List.copyOf(demands.values())) {
            remove(held);
        }
        node.release(bytes);
        bytes = 0;
        for (HeldPoll poll : List.copyOf(parked)) {
            if (failure == null) {
                respondIfParked(poll, outside);
            } else {
                unpark(poll);
                outside.add(() -> poll.response.completeExceptionally(failure));
            }
        }
    }
}
