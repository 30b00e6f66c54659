package io.raftqueue.internal.remote.server;

import io.raftqueue.NodeOptions;
import io.raftqueue.internal.access.ClientRole;
import io.raftqueue.internal.backend.QueueBackend;
import io.raftqueue.internal.command.ClientCommand;
import io.raftqueue.internal.command.Command;
import io.raftqueue.internal.command.DeliveryCommand;
import io.raftqueue.internal.command.Feature;
import io.raftqueue.internal.command.Result;
import io.raftqueue.internal.remote.ClientFailure;
import io.raftqueue.internal.remote.ClientPermissions;
import io.raftqueue.internal.remote.ClientRequest;
import io.raftqueue.internal.remote.CommandChecks;
import io.raftqueue.internal.remote.ProtocolResponse;
import io.raftqueue.internal.remote.server.WaitingClients.Turn;
import io.raftqueue.internal.replica.ClusterMember;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Submits the commands of clients. Each is tagged with the client's session, request number and position, so that the
 * state machine applies it only once. Thread-safe and non-blocking.
 */
final class ClientWrites {
    final PutBackVerifier putBacks;
    private final QueueBackend backend;
    private final NodeOptions options;
    private final Responses responses;
    private final WaitingClients waiting;
    private final RequestSequencer sequencer;

    ClientWrites(
            QueueBackend backend,
            ClusterMember member,
            NodeOptions options,
            Responses responses,
            WaitingClients waiting,
            ScheduledExecutorService timer) {
        this.backend = backend;
        this.options = options;
        this.responses = responses;
        this.waiting = waiting;
        this.putBacks = new PutBackVerifier(backend, member);
        this.sequencer = new RequestSequencer(timer);
    }

    CompletableFuture<ProtocolResponse> apply(ClientRequest.Apply request, ClientPermissions permissions) {
        return putBacks.prepare(request.batch().commands(), permissions, ClientService.deadline(backend))
                .thenCompose(prepared -> sequencer.awaitPredecessor(request))
                .thenCompose(inOrder -> inOrder
                        ? applyInOrder(request, permissions)
                        : CompletableFuture.completedFuture(responses.rejected(new ClientFailure(
                                ClientFailure.Kind.OUT_OF_ORDER,
                                "not applied: the client's previous request has not reached this node"))));
    }

    private CompletableFuture<ProtocolResponse> applyInOrder(
            ClientRequest.Apply request, ClientPermissions permissions) {
        List<Command> commands = request.batch().commands();
        List<Command> allowed = new ArrayList<>(commands.size() + 2);
        Map<Integer, RuntimeException> refused = new HashMap<>();
        Set<String> sentTo = new LinkedHashSet<>();
        Set<String> acknowledged = new LinkedHashSet<>();
        for (int i = 0; i < commands.size(); i++) {
            Command command = commands.get(i);
            try {
                CommandChecks.check(command, permissions, options);
                putBacks.check(command, permissions);
                Command permitted = new ForwardedOrigins(permissions).permitted(command);
                allowed.add(new ClientCommand(
                        request.session(),
                        request.batch().serial(),
                        request.firstPosition() + i,
                        supported(permitted)));
                if (CommandChecks.role(command) == ClientRole.SEND) {
                    sentTo.add(command.queue());
                } else if (command.unwrap() instanceof DeliveryCommand.Ack) {
                    acknowledged.add(command.queue());
                } else if (CommandChecks.maxFetchMessages(command) > 0) {
                    acknowledged.remove(command.queue()); // it gets what the acks unblock
                }
            } catch (RuntimeException e) {
                refused.put(i, e);
            }
        }
        Iterator<CompletableFuture<Result>> submitted =
                submitWithLeases(allowed, sentTo, acknowledged).iterator();
        sequencer.onSubmitted(request);

        List<String> queues = new ArrayList<>(commands.size());
        List<CompletableFuture<Result>> results = new ArrayList<>(commands.size());
        for (int i = 0; i < commands.size(); i++) {
            Command command = commands.get(i);
            RuntimeException refusal = refused.isEmpty() ? null : refused.get(i);
            CompletableFuture<Result> result =
                    refusal == null ? submitted.next() : CompletableFuture.failedFuture(refusal);
            if (refusal == null && CommandChecks.maxFetchMessages(command) > 0) {
                var unused = result.whenComplete((fetched, failure) -> waiting.onFetched(command.queue()));
            }
            queues.add(command.queue());
            results.add(result);
        }
        return responses.applied(
                queues, results, i -> CommandChecks.role(commands.get(i)) == ClientRole.RECEIVE, 0, commands);
    }

    /**
     * Submits the commands, followed by the leases of clients that wait for these queues, so that a message reaches its
     * handler after one commit instead of two. Returns the results of the commands first.
     */
    private List<CompletableFuture<Result>> submitWithLeases(
            List<Command> commands, Set<String> sentTo, Set<String> acknowledged) {
        int next = commands.size();
        List<Turn> turns = new ArrayList<>(1);
        sentTo.forEach(queue -> waiting.startTurnEarly(queue, false, turns));
        acknowledged.forEach(queue -> waiting.startTurnEarly(queue, true, turns));
        turns.forEach(turn -> commands.addAll(leaseCommands(Objects.requireNonNull(turn.lease))));
        long now = backend.clock().nanoTime();
        List<CompletableFuture<Result>> results = submit(commands);
        for (Turn turn : turns) {
            next += 2;
            turn.submission = new Submission(results.get(next - 1), now);
            turn.waiter.woken.complete(turn);
        }
        return results;
    }

    /**
     * Applies the lease of a client whose turn has come, and ends the turn.
     *
     * @param arrivedAt the time at which the request arrived
     */
    CompletableFuture<ProtocolResponse> lease(Turn turn, ClientRequest.AwaitLease request, long arrivedAt) {
        Submission submission = turn.submission;
        if (submission == null) {
            long now = backend.clock().nanoTime();
            submission = new Submission(submit(leaseCommands(request)).get(1), now);
        }
        var unused = submission.result().whenComplete((leased, failure) -> waiting.end(turn));
        long waitedMillis = TimeUnit.NANOSECONDS.toMillis(submission.submittedAt() - arrivedAt);
        return responses.applied(
                List.of(turn.queue), List.of(submission.result()), i -> true, Math.max(0, waitedMillis));
    }

    /** The session is opened only now, so that idle clients hold none. */
    private List<Command> leaseCommands(ClientRequest.AwaitLease request) {
        return List.of(
                noOp(request.session(), 1, 0, request.lease().queue()),
                new ClientCommand(request.session(), request.request(), 0, supported(request.lease())));
    }

    /** Takes and leases must fit into memory, and keep working during a rolling upgrade. */
    private Command supported(Command command) {
        Command limited = CommandChecks.limited(command, backend.headerSizes());
        if (Feature.LEASE_OPTIONS.isIn(limited.level()) && limited.level() <= backend.assumedFormatLevel()) {
            return limited;
        } else if (!backend.acceptsOptionalParts()) {
            return limited.withoutOptionalParts();
        }
        return limited instanceof DeliveryCommand.Lease lease ? lease.supportedAt(backend.formatLevel()) : limited;
    }

    CompletableFuture<ProtocolResponse> fence(ClientRequest.Fence request, ClientPermissions permissions) {
        CommandChecks.check(permissions, request.role(), request.queue());
        Command open = noOp(request.session(), 1, 0, request.queue());
        List<CompletableFuture<Result>> results = submit(
                request.request() == 1
                        ? List.of(open)
                        : List.of(open, noOp(request.session(), request.request(), 0, request.queue())));
        return responses.applied(
                List.of(request.queue()),
                List.of(results.get(results.size() - 1)),
                i -> request.role() == ClientRole.RECEIVE,
                0);
    }

    CompletableFuture<ProtocolResponse> resolve(ClientRequest.Resolve request, ClientPermissions permissions) {
        List<String> queues = new ArrayList<>();
        List<Command> noOps = new ArrayList<>();
        for (ClientRequest.Resolve.Position position : request.positions()) {
            CommandChecks.check(permissions, position.role(), position.queue());
            queues.add(position.queue());
            noOps.add(noOp(request.session(), request.request(), position.index(), position.queue()));
        }
        return responses.applied(
                queues, submit(noOps), i -> request.positions().get(i).role() == ClientRole.RECEIVE, 0);
    }

    private static Command noOp(long session, long request, int position, String queue) {
        return new ClientCommand(session, request, position, new DeliveryCommand.PassTime(queue));
    }

    /** If the backend throws, for example an OutOfMemoryError, every command fails so that the client is notified. */
    private List<CompletableFuture<Result>> submit(List<Command> commands) {
        try {
            return backend.submitTogether(commands, ClientService.deadline(backend));
        } catch (RuntimeException | Error e) {
            return commands.stream()
                    .map(each -> CompletableFuture.<Result>failedFuture(e))
                    .toList();
        }
    }
}
