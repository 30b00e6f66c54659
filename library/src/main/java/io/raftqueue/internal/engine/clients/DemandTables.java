package io.raftqueue.internal.engine.clients;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.NodeOptions;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.base.heap.HeapShare;
import io.raftqueue.internal.base.heap.ShareFactor;
import io.raftqueue.internal.engine.replica.ClusterMember;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.protocol.ClientPermissions;
import io.raftqueue.internal.model.protocol.ClientRequest.AwaitDemand;
import io.raftqueue.internal.model.protocol.ClientRequest.PollId;
import io.raftqueue.internal.model.protocol.DemandReport;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;

/** The {@link DemandTable} of each client that waits on this node, and the heap that they share. Thread-safe and non-blocking. */
final class DemandTables {
    private static final ShareFactor SHARES = new ShareFactor(4);

    final QueueBackend backend;
    private final ClusterMember member;
    final NodeOptions options;
    final Responses responses;
    final WaitingClients waiting;
    final ClientWrites writes;
    final ScheduledExecutorService timer;
    private final HeapShare heap;
    private final Map<Long, DemandTable> tables = new ConcurrentHashMap<>();

    DemandTables(
            QueueBackend backend,
            ClusterMember member,
            NodeOptions options,
            Responses responses,
            WaitingClients waiting,
            ClientWrites writes,
            ScheduledExecutorService timer) {
        this.backend = backend;
        this.member = member;
        this.options = options;
        this.responses = responses;
        this.waiting = waiting;
        this.writes = writes;
        this.timer = timer;
        this.heap = backend.heap().share();
    }

    /** @param endWait see {@link ClientService#respond} */
    CompletableFuture<ProtocolResponse> await(
            AwaitDemand request, ClientPermissions permissions, CompletableFuture<Void> endWait) {
        // The stats of a member without a leader may show messages that are long gone.
        return backend.hasLeader() || !request.withdrawn().isEmpty()
                ? enter(request, permissions, endWait)
                : backend.readBarrier(ClientService.deadline(backend))
                        .thenCompose(upToDate -> enter(request, permissions, endWait));
    }

    private CompletableFuture<ProtocolResponse> enter(
            AwaitDemand request, ClientPermissions permissions, CompletableFuture<Void> endWait) {
        var poll = new HeldPoll(request, permissions, backend.clock().nanoTime());
        while (true) {
            DemandTable table = request.table() == 0
                    ? tables.computeIfAbsent(request.client(), client -> new DemandTable(client, this))
                    : tables.get(request.client());
            if (table == null || (request.table() != 0 && request.table() != table.id)) {
                return checkUnused(poll.id)
                        .thenApply(unused ->
                                responses.stats(List.of(), Map.of()).withDemands(DemandReport.MISDIRECTED, Map.of()));
            } else if (table.enter(poll, request)) {
                var unused = endWait.thenRun(() -> table.interrupt(poll));
                return poll.response;
            }
        }
    }

    /**
     * Must precede each response without leases. It fails if a copy of the poll has leased on another node. The client then revokes
     * the poll, which releases those messages.
     */
    CompletableFuture<Void> checkUnused(PollId poll) {
        return member.hasApplied(poll.session(), poll.request()).thenAccept(used -> {
            if (used) {
                throw repeated();
            }
        });
    }

    static OutcomeUnknownException repeated() {
        return new OutcomeUnknownException("a proxy has repeated a wait");
    }

    /** Drops the demands of a client. */
    void drop(long client) {
        DemandTable table = tables.get(client);
        if (table != null) {
            table.close(null);
        }
    }

    void onClosed(long client, DemandTable table) {
        tables.remove(client, table);
    }

    /**
     * Reserves heap for a demand. The client with the most demands is refused first.
     *
     * @param held the bytes that the demand's table holds
     */
    void reserve(long held, long bytes, String queue) {
        long remaining = Math.min(
                heap.budget().limits().demands() - heap.used(), heap.budget().free());
        if (!SHARES.allows(held, bytes, remaining)) {
            throw new OverloadedException(
                    ErrorCause.of(ErrorCode.TOO_MANY_WAITS, queue),
                    "this node has no heap for more waits of this client");
        }
        heap.add(bytes);
    }

    void release(long bytes) {
        heap.add(-bytes);
    }

    void close() {
        heap.close();
    }
}
