package io.raftqueue.internal.engine.clients;

import io.raftqueue.NodeOptions;
import io.raftqueue.NotAllowedException;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.engine.clients.WaitingClients.Turn;
import io.raftqueue.internal.engine.clients.WaitingClients.Waiter;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientPermissions;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.CommandChecks;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Holds the requests with which clients before 0.6.0 wait for messages. Thread-safe and non-blocking. */
record LongPolls(
        QueueBackend backend,
        NodeOptions options,
        Responses responses,
        WaitingClients waiting,
        ClientWrites writes,
        ScheduledExecutorService timer) {
    static final long MAX_WAIT_MILLIS = 60_000;

    /**
     * A member that is cut off from the leader would keep a client waiting while others have messages, so it confirms
     * its connection with a read barrier. The delay saves that cost on busy queues.
     */
    static final long BARRIER_DELAY_MILLIS = 100;

    /** @param endWait see {@link ClientService#respond} */
    CompletableFuture<ProtocolResponse> await(
            ClientRequest.Await request, ClientPermissions permissions, CompletableFuture<Void> endWait) {
        List<ClientRequest.Watch> queues = request.queues();
        Map<Integer, ClientFailure> refused = new HashMap<>();
        for (int i = 0; i < queues.size(); i++) {
            try {
                CommandChecks.check(
                        permissions, ClientRole.RECEIVE, queues.get(i).queue());
            } catch (NotAllowedException rejection) {
                refused.put(queues.size() == 1 ? 0 : i + 1, ClientFailure.of(rejection));
            }
        }
        if (!refused.isEmpty()) {
            return CompletableFuture.completedFuture(responses.stats(List.of(), refused));
        }
        // A client of version 1 learns from the stats which queue its wait was for.
        List<String> onTimeout = queues.size() == 1 ? List.of(queues.get(0).queue()) : List.of();
        return new Wait(queues, null, request.millis(), endWait)
                .start()
                .thenApply(turn -> responses.stats(turn == null ? onTimeout : List.of(turn.queue), Map.of()));
    }

    /** @param endWait see {@link ClientService#respond} */
    CompletableFuture<ProtocolResponse> awaitLease(
            ClientRequest.AwaitLease request, ClientPermissions permissions, CompletableFuture<Void> endWait) {
        CommandChecks.check(request.lease(), permissions, options);
        String queue = request.lease().queue();
        var wait = new Wait(List.of(new ClientRequest.Watch(queue, true)), request, request.millis(), endWait);
        return wait.start().thenCompose(turn -> {
            Submission leased = wait.submission;
            return leased == null
                    ? CompletableFuture.completedFuture(responses.stats(List.of(queue), Map.of()))
                    : responses.applied(
                            List.of(queue), leased.results(), i -> true, leased.waitedMillis(wait.arrivedAt));
        });
    }

    /** One wait. It ends with a turn, a timeout or a failure; {@link WaitingClients#leave} decides which. */
    private final class Wait implements WaitingClients.Recipient {
        private final long arrivedAt = backend.clock().nanoTime();
        private final ClientRequest.@Nullable AwaitLease request;
        private volatile @Nullable Submission submission;
        private final Waiter waiter;
        private final long deadline;
        private final CompletableFuture<@Nullable Turn> outcome = new CompletableFuture<>();
        private final AtomicReference<@Nullable Future<?>> nextStep = new AtomicReference<>();

        Wait(
                List<ClientRequest.Watch> queues,
                ClientRequest.@Nullable AwaitLease request,
                long millis,
                CompletableFuture<Void> endWait) {
            this.request = request;
            this.waiter = new Waiter(this, 0, queues, request == null ? null : request.lease());
            this.deadline =
                    backend.clock().nanoTime() + TimeUnit.MILLISECONDS.toNanos(Math.min(millis, MAX_WAIT_MILLIS));
            var unused = endWait.thenRun(() -> fail(new CancellationException()));
        }

        @Override
        public void onTurn(Turn turn) {
            if (turn.lease == null) {
                outcome.complete(turn);
            } else {
                writes.lease(leaseFor(turn));
            }
        }

        @Override
        public PendingLeases onEarlyTurns(List<Turn> turns) {
            return leaseFor(turns.get(0));
        }

        private PendingLeases leaseFor(Turn turn) {
            ClientRequest.AwaitLease own = Objects.requireNonNull(request);
            return new PendingLeases(
                    new ClientRequest.PollId(own.session(), own.request()), List.of(own.lease()), submitted -> {
                        var unused = submitted.results().get(0).whenComplete((leased, failure) -> waiting.end(turn));
                        submission = submitted;
                        outcome.complete(turn);
                    });
        }

        /** Completes with null on timeout. */
        CompletableFuture<@Nullable Turn> start() {
            if (backend.hasLeader()) {
                waiting.enter(waiter);
                schedule(() -> confirm(() -> {}), TimeUnit.MILLISECONDS.toNanos(BARRIER_DELAY_MILLIS));
            } else {
                confirm(() -> waiting.enter(waiter)); // its stats may show messages that are long gone
            }
            return outcome.whenComplete((turn, failure) -> cancel(nextStep.get()));
        }

        private void confirm(Runnable then) {
            var unused = backend.readBarrier(ClientService.deadline(backend)).whenComplete((upToDate, failure) -> {
                if (failure == null) {
                    then.run();
                    schedule(this::timeOut, deadline - backend.clock().nanoTime());
                } else {
                    fail(failure);
                }
            });
        }

        private void schedule(Runnable step, long nanos) {
            if (!outcome.isDone()) {
                nextStep.set(timer.schedule(step, nanos, TimeUnit.NANOSECONDS));
            }
            if (outcome.isDone()) {
                cancel(nextStep.get());
            }
        }

        private void timeOut() {
            if (waiting.leave(waiter)) {
                outcome.complete(null);
            }
        }

        private void fail(Throwable failure) {
            if (waiting.leave(waiter)) {
                outcome.completeExceptionally(failure);
            }
        }

        private static void cancel(@Nullable Future<?> step) {
            if (step != null) {
                step.cancel(false);
            }
        }
    }
}
