package io.raftqueue.internal.engine.clients;

import io.raftqueue.NodeOptions;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.engine.clients.WaitingClients.Turn;
import io.raftqueue.internal.engine.replica.ClusterMember;
import io.raftqueue.internal.model.backend.Incoming;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.backend.Waiters;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientPermissions;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.CommandChecks;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Submits the commands of clients. Each is tagged with the client's session, request number and position, so that the
 * state machine applies it only once. Thread-safe and non-blocking.
 */
final class ClientWrites implements Waiters {
    final PutBackVerifier putBacks;
    private final QueueBackend backend;
    private final ClusterMember member;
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
        this.member = member;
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
        Set<String> acknowledged = new LinkedHashSet<>();
        var allowance = new FetchAllowance(backend, member);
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
                        supported(allowance.admit(permitted))));
                if (command.unwrap() instanceof DeliveryCommand.Ack) {
                    acknowledged.add(command.queue());
                } else if (CommandChecks.maxFetchMessages(command) > 0) {
                    acknowledged.remove(command.queue()); // it gets what the acks unblock
                }
            } catch (RuntimeException e) {
                refused.put(i, e);
            }
        }
        Iterator<CompletableFuture<Result>> submitted =
                submitWithLeases(allowed, acknowledged).iterator();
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
            results.add(CommandChecks.audited(command, result, permissions));
        }
        return responses.applied(
                queues, results, i -> CommandChecks.role(commands.get(i)) == ClientRole.RECEIVE, 0, commands);
    }

    /**
     * Submits the commands, followed by the leases of clients that wait for what the acks unblock. Returns the results of the
     * commands first.
     */
    private List<CompletableFuture<Result>> submitWithLeases(List<Command> commands, Set<String> acknowledged) {
        List<Turn> turns = new ArrayList<>(1);
        acknowledged.forEach(queue -> waiting.startTurnBehindAck(queue, turns));
        return turns.isEmpty() ? submit(commands) : submitBehind(commands, leasesOf(turns));
    }

    @Override
    public boolean hasWaiter(String queue) {
        return waiting.hasWaiter(queue);
    }

    @Override
    public void leaseEarly(List<Incoming> incoming) {
        List<Turn> turns = new ArrayList<>(1);
        incoming.forEach(each -> waiting.startTurnBehindSends(each, turns));
        List<PendingLeases> polls = leasesOf(turns);
        if (!polls.isEmpty()) {
            submitBehind(new ArrayList<>(), polls);
        }
    }

    private static List<PendingLeases> leasesOf(List<Turn> turns) {
        Map<WaitingClients.Recipient, List<Turn>> byRecipient = new LinkedHashMap<>();
        for (Turn turn : turns) {
            byRecipient
                    .computeIfAbsent(turn.waiter.recipient, recipient -> new ArrayList<>())
                    .add(turn);
        }
        List<PendingLeases> polls = new ArrayList<>(byRecipient.size());
        byRecipient.forEach((recipient, own) -> {
            PendingLeases leases = recipient.onEarlyTurns(own);
            if (leases != null) {
                polls.add(leases);
            }
        });
        return polls;
    }

    /** Submits the leases of a long poll whose queues have messages. */
    void lease(PendingLeases leases) {
        submitBehind(new ArrayList<>(), List.of(leases));
    }

    private List<CompletableFuture<Result>> submitBehind(List<Command> commands, List<PendingLeases> polls) {
        int next = commands.size();
        for (PendingLeases pending : polls) {
            ClientRequest.PollId poll = pending.poll();
            String queue = pending.leases().get(0).queue();
            // The session is opened only now, so that idle clients hold none.
            commands.add(noOp(poll.session(), 1, 0, queue));
            for (int i = 0; i < pending.leases().size(); i++) {
                commands.add(new ClientCommand(
                        poll.session(),
                        poll.request(),
                        i,
                        supported(pending.leases().get(i))));
            }
            commands.add(noOp(poll.session(), poll.request(), pending.leases().size(), queue));
        }
        long now = backend.clock().nanoTime();
        List<CompletableFuture<Result>> results = submit(commands);
        for (PendingLeases pending : polls) {
            int first = next + 1;
            int end = first + pending.leases().size();
            next = end + 1;
            pending.onSubmitted().accept(new Submission(results.subList(first, end), results.get(end), now));
        }
        return results;
    }

    /** Applies no-ops at all positions of the polls. A position that has leased returns its cached result instead. */
    CompletableFuture<ProtocolResponse> revoke(ClientRequest.RevokePolls request, ClientPermissions permissions) {
        String queue = request.queues().stream()
                .filter(name -> permissions.allows(ClientRole.RECEIVE, name))
                .findFirst()
                .orElse(request.queues().get(0));
        CommandChecks.check(permissions, ClientRole.RECEIVE, queue);
        List<Command> noOps = new ArrayList<>();
        for (ClientRequest.PollId poll : request.polls()) {
            noOps.add(noOp(poll.session(), 1, 0, queue));
            for (int position = 0; position < ClientRequest.AwaitDemand.MAX_LEASES; position++) {
                noOps.add(noOp(poll.session(), poll.request(), position, queue));
            }
        }
        List<CompletableFuture<Result>> results = submit(noOps);
        return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
                .thenCompose(applied ->
                        release(results.stream().map(CompletableFuture::join).toList(), permissions));
    }

    private CompletableFuture<ProtocolResponse> release(List<Result> results, ClientPermissions permissions) {
        Map<Long, List<Result>> byQueueUid = new HashMap<>();
        for (Result result : results) {
            if (result.parts().get(0) instanceof Result.Leased leased && leased.count() > 0) {
                byQueueUid
                        .computeIfAbsent(leased.queueUid(), uid -> new ArrayList<>())
                        .addAll(result.parts());
            }
        }
        var unread = new FetchedBodies(backend, false);
        List<String> queues = new ArrayList<>();
        if (!byQueueUid.isEmpty()) {
            for (ReplicatedQueueStats stats : backend.allQueueStats()) {
                List<Result> parts = byQueueUid.get(stats.uid());
                if (parts != null && permissions.allows(ClientRole.RECEIVE, stats.name())) {
                    unread.release(stats.name(), parts, 0, 0);
                    queues.add(stats.name());
                }
            }
        }
        return unread.released().thenApply(released -> responses.stats(queues, Map.of()));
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
