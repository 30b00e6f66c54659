package io.raftqueue.internal.engine.clients;

import io.raftqueue.NodeOptions;
import io.raftqueue.NotAllowedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.access.VisibleNames;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.base.text.ClusterId;
import io.raftqueue.internal.engine.replica.ClusterMember;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientPermissions;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.CommandChecks;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.model.protocol.ProtocolResponse.Body;
import io.raftqueue.internal.model.spi.ClientEndpoint;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Serves the requests of remote clients on a node. Thread-safe and non-blocking. */
public final class ClientService implements ClientEndpoint {
    /** After this time the client is told that this node has no result, and fails over. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A listing includes bodies until they exceed this size. The client requests the others individually. */
    private static final int MAX_BROWSE_BYTES = 1 << 20;

    private static final int MAX_BROWSE_MESSAGES = 4_096;

    private final QueueBackend backend;
    private final ClusterMember member;
    private final Executor readers;
    private final Responses responses;
    private final WaitingClients waiting;
    private final ClientWrites writes;
    private final LongPolls longPolls;
    private final DemandTables demands;
    private final OutcomeRequests outcomes;

    /**
     * Creates the service of one node.
     *
     * @param options the node's options, for the message and batch size limits
     * @param readers threads that may block on the disk
     */
    public ClientService(
            QueueBackend backend,
            ClusterMember member,
            NodeOptions options,
            ScheduledExecutorService timer,
            Executor readers) {
        this.backend = backend;
        this.member = member;
        this.readers = readers;
        this.responses = new Responses(backend, member, readers);
        this.waiting = new WaitingClients(backend, timer);
        this.writes = new ClientWrites(backend, member, options, responses, waiting, timer);
        backend.offerEarlyLeases(writes);
        this.longPolls = new LongPolls(backend, options, responses, waiting, writes, timer);
        this.demands = new DemandTables(backend, member, options, responses, waiting, writes, timer);
        this.outcomes = new OutcomeRequests(
                backend, member, responses, timer, readers, backend.heap().share());
    }

    @Override
    public void verifyPutBacks() {
        writes.putBacks.enable();
    }

    /** Whether a long poll waits for a message of the queue. */
    public boolean hasWaitingClients(String queue) {
        return waiting.waitsFor(queue);
    }

    /** Returns the number of waits of Java clients for a message of the queue. */
    public int waitingClients(String queue) {
        return waiting.count(queue);
    }

    /** Releases the heap of the demands that clients have left behind. */
    public void close() {
        demands.close();
    }

    /** Returns the deadline for a call to the backend that starts now. */
    static long deadline(QueueBackend backend) {
        return backend.clock().nanoTime() + TIMEOUT_NANOS;
    }

    @Override
    public CompletableFuture<byte[]> respond(
            ClientRequest.Envelope envelope,
            int clientLevel,
            ClientPermissions permissions,
            CompletableFuture<Void> endWait) {
        CompletableFuture<ProtocolResponse> response;
        try {
            ClientFailure foreign = checkCluster(envelope.cluster());
            response = foreign == null
                    ? handle(envelope.request(), permissions, endWait)
                    : CompletableFuture.completedFuture(responses.rejected(foreign));
        } catch (RuntimeException refused) {
            response = CompletableFuture.completedFuture(responses.rejected(ClientFailure.of(refused)));
        }
        return response.handle((built, failure) -> {
            ProtocolResponse result = failure == null ? built : failed(envelope.request(), failure);
            return result.visibleTo(new VisibleNames(permissions::allows))
                    .forClient(clientLevel)
                    .encode(envelope.version());
        });
    }

    /** The failure of a write is not turned into a rejection unless it is known that nothing was submitted. */
    private ProtocolResponse failed(ClientRequest request, Throwable failure) {
        Throwable cause = Causes.unwrap(failure);
        if (cause instanceof CancellationException || (request.isWrite() && !(cause instanceof RaftQueueException))) {
            throw new CompletionException(cause);
        }
        return responses.rejected(Responses.failureOf(cause));
    }

    private @Nullable ClientFailure checkCluster(@Nullable UUID expected) {
        UUID own = member.clusterId();
        if (expected == null || expected.equals(own)) {
            return null;
        }
        // A node that restarted with an empty disk may still be taken back by the client's cluster.
        return own == null || !member.status().ready()
                ? new ClientFailure(
                        ClientFailure.Kind.UNAVAILABLE,
                        "not applied: this node is not in the client's cluster " + ClusterId.shortId(expected) + ": "
                                + backend.describeState())
                : new ClientFailure(
                        ClientFailure.Kind.WRONG_CLUSTER,
                        "not applied: this node is in cluster " + ClusterId.shortId(own)
                                + ", but the client has been using cluster " + ClusterId.shortId(expected)
                                + "; correct the client's addresses, or restart it to use the other cluster");
    }

    private CompletableFuture<ProtocolResponse> handle(
            ClientRequest request, ClientPermissions permissions, CompletableFuture<Void> endWait) {
        if (request instanceof ClientRequest.Apply apply) {
            return writes.apply(apply, permissions);
        } else if (request instanceof ClientRequest.AwaitDemand poll) {
            return demands.await(poll, permissions, endWait);
        } else if (request instanceof ClientRequest.RevokePolls revoke) {
            demands.drop(revoke.client());
            return writes.revoke(revoke, permissions);
        } else if (request instanceof ClientRequest.AwaitLease lease) {
            return longPolls.awaitLease(lease, permissions, endWait);
        } else if (request instanceof ClientRequest.Await await) {
            return longPolls.await(await, permissions, endWait);
        } else if (request instanceof ClientRequest.Fence fence) {
            return writes.fence(fence, permissions);
        } else if (request instanceof ClientRequest.Resolve resolve) {
            return writes.resolve(resolve, permissions);
        } else if (request instanceof ClientRequest.GetStats statsRequest) {
            return getStats(statsRequest.queues(), permissions);
        } else if (request instanceof ClientRequest.Browse browse) {
            return browse(browse, permissions);
        } else if (request instanceof ClientRequest.Select select) {
            return select(select, permissions);
        } else if (request instanceof ClientRequest.Read read) {
            return read(read, permissions);
        } else if (request instanceof ClientRequest.GetOutcomes get) {
            return outcomes.handle(get, permissions, endWait);
        } else if (request instanceof ClientRequest.GetRedrives get) {
            CommandChecks.check(permissions, ClientRole.BROWSE, get.queue());
            return backend.redrives(get.queue(), deadline(backend))
                    .thenApply(found -> responses.only(new Result.Redrives(found)));
        } else if (request instanceof ClientRequest.GetTenants get) {
            CommandChecks.check(permissions, ClientRole.BROWSE, get.queue());
            return backend.tenants(get.queue(), get.limit(), deadline(backend))
                    .thenApply(found -> responses.only(new Result.Tenants(found)));
        } else if (request instanceof ClientRequest.GetSubscribers get) {
            CommandChecks.checkStatsAccess(permissions, get.queue());
            return backend.subscribers(get.queue(), deadline(backend))
                    .thenApply(found -> responses.only(new Result.Subscribers(found)));
        } else if (request instanceof ClientRequest.GetSources get) {
            CommandChecks.checkStatsAccess(permissions, get.queue());
            return getAllStats(permissions, other -> other.feeds(get.queue()));
        }
        return getAllStats(permissions, any -> true);
    }

    @Override
    public long estimateBytes(ClientRequest request) {
        if (!(request instanceof ClientRequest.Apply apply)) {
            return 0;
        }
        var allowance = new FetchAllowance(backend, member);
        apply.batch().commands().forEach(allowance::admit);
        return allowance.bytes();
    }

    private CompletableFuture<ProtocolResponse> getStats(List<String> requested, ClientPermissions permissions) {
        List<String> queues = new ArrayList<>(requested.size());
        Map<Integer, ClientFailure> refused = new HashMap<>();
        for (int i = 0; i < requested.size(); i++) {
            String queue = requested.get(i);
            try {
                CommandChecks.checkStatsAccess(permissions, queue);
                queues.add(queue);
            } catch (NotAllowedException rejection) {
                // Fails only this queue, because the others belong to other callers.
                refused.put(i + 1, ClientFailure.of(rejection));
            }
        }
        return backend.readBarrier(deadline(backend)).thenApply(upToDate -> withStats(queues, refused, permissions));
    }

    private ProtocolResponse withStats(
            List<String> queues, Map<Integer, ClientFailure> refused, ClientPermissions permissions) {
        boolean receives = queues.stream().anyMatch(queue -> permissions.allows(ClientRole.RECEIVE, queue));
        return responses.statsAndStatus(queues, refused, receives);
    }

    private CompletableFuture<ProtocolResponse> getAllStats(
            ClientPermissions permissions, Predicate<ReplicatedQueueStats> selected) {
        // A missing role shortens the list, but never rejects the request.
        // With many queues it is long, and must not delay the completion of other calls.
        return backend.readBarrier(deadline(backend))
                .thenApplyAsync(
                        upToDate -> withStats(
                                backend.allQueueStats().stream()
                                        .filter(selected)
                                        .map(ReplicatedQueueStats::name)
                                        .filter(queue -> permissions.allows(ClientRole.BROWSE, queue))
                                        .toList(),
                                Map.of(),
                                permissions),
                        readers);
    }

    private CompletableFuture<ProtocolResponse> browse(ClientRequest.Browse request, ClientPermissions permissions) {
        CommandChecks.check(permissions, ClientRole.BROWSE, request.queue());
        int limit = Math.min(request.limit(), MAX_BROWSE_MESSAGES);
        return withBodies(request.queue(), backend.messages(request.queue(), request.states(), request.from(), limit));
    }

    private CompletableFuture<ProtocolResponse> select(ClientRequest.Select request, ClientPermissions permissions) {
        CommandChecks.check(permissions, ClientRole.BROWSE, request.queue());
        Selection bounded = request.selection() instanceof Selection.InDeliveryOrder page
                ? new Selection.InDeliveryOrder(
                        page.priority(), page.fromId(), Math.min(page.limit(), MAX_BROWSE_MESSAGES))
                : request.selection();
        // The client's own read barrier may have been served by another node.
        return withBodies(
                request.queue(),
                backend.readBarrier(deadline(backend))
                        .thenCompose(upToDate -> backend.select(request.queue(), bounded)));
    }

    private CompletableFuture<ProtocolResponse> withBodies(
            String queue, CompletableFuture<QueueBackend.Messages> listing) {
        return listing.thenApplyAsync(
                found -> {
                    var reader = new FetchedBodies(backend, true);
                    List<Body> bodies = reader.bodies;
                    long size = 0;
                    for (StoredMessage message : found.messages()) {
                        if (size > MAX_BROWSE_BYTES) {
                            break;
                        }
                        int before = bodies.size();
                        reader.read(message.bodyQueue(), message.body());
                        if (message.errorQueue() != 0) {
                            reader.read(message.errorQueue(), message.errorBody());
                        }
                        for (Body body : bodies.subList(before, bodies.size())) {
                            size += body.bytes().length;
                        }
                    }
                    return responses.browsed(List.of(queue), bodies, found);
                },
                readers);
    }

    /**
     * Verifies that the body belongs to the queue, because its location alone could refer to a message in any queue.
     */
    private CompletableFuture<ProtocolResponse> read(ClientRequest.Read request, ClientPermissions permissions) {
        CommandChecks.check(permissions, ClientRole.BROWSE, request.queue());
        return backend.messages(request.queue(), EnumSet.allOf(StoredState.class), request.id(), 1)
                .thenApplyAsync(
                        found -> {
                            var reader = new FetchedBodies(backend, true);
                            List<Body> bodies = reader.bodies;
                            for (StoredMessage message : found.messages()) {
                                boolean itself =
                                        message.bodyQueue() == request.bodyQueue() && message.body() == request.body();
                                boolean error = message.errorQueue() == request.bodyQueue()
                                        && message.errorBody() == request.body();
                                if (message.id() == request.id() && (itself || error)) {
                                    reader.read(request.bodyQueue(), request.body());
                                }
                            }
                            return reader.awaitsRepair == null
                                    ? responses.browsed(List.of(), bodies, null)
                                    : responses.rejected(ClientFailure.of(reader.awaitsRepair));
                        },
                        readers);
    }
}
