package io.raftqueue.internal.engine.clients;

import io.raftqueue.NotAllowedException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.heap.HeapShare;
import io.raftqueue.internal.engine.replica.ClusterMember;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientPermissions;
import io.raftqueue.internal.model.protocol.ClientRequest.GetOutcomes;
import io.raftqueue.internal.model.protocol.CommandChecks;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Serves {@link GetOutcomes}. A request names all messages that it waits for, so any node can serve the next one. Thread-safe
 * and non-blocking.
 *
 * @param readers threads that may block on the disk
 * @param waits the heap of the long polls
 */
record OutcomeRequests(
        QueueBackend backend,
        ClusterMember member,
        Responses responses,
        ScheduledExecutorService timer,
        Executor readers,
        HeapShare waits) {
    /** A response includes bodies until they exceed this size. The client asks again for the others. */
    private static final int MAX_BODY_BYTES = 1 << 20;

    /** The heap of one lookup while it waits, with its entry in the member's index. */
    private static final long WAIT_BYTES = 400;

    /** @param endWait see {@link ClientService#respond} */
    CompletableFuture<ProtocolResponse> handle(
            GetOutcomes request, ClientPermissions permissions, CompletableFuture<Void> endWait) {
        Map<Integer, ClientFailure> refused = refusals(request, permissions);
        if (!refused.isEmpty()) {
            return CompletableFuture.completedFuture(responses.stats(List.of(), refused));
        }
        long bytes =
                request.waitMillis() == 0 ? 0 : WAIT_BYTES * request.lookups().size();
        reserve(bytes);
        return backend.readBarrier(ClientService.deadline(backend))
                .thenCompose(upToDate ->
                        request.waitMillis() == 0 ? member.outcomes(request.lookups()) : await(request, endWait))
                .whenComplete((outcomes, failure) -> waits.add(-bytes))
                .thenApplyAsync(
                        outcomes -> {
                            // The token may have lost a role during the wait.
                            Map<Integer, ClientFailure> refusedNow = refusals(request, permissions);
                            return refusedNow.isEmpty() ? withBodies(outcomes) : responses.stats(List.of(), refusedNow);
                        },
                        readers);
    }

    private static Map<Integer, ClientFailure> refusals(GetOutcomes request, ClientPermissions permissions) {
        Map<Integer, ClientFailure> refused = new HashMap<>();
        for (int i = 0; i < request.lookups().size(); i++) {
            try {
                CommandChecks.check(
                        permissions, ClientRole.BROWSE, request.lookups().get(i).queue());
            } catch (NotAllowedException rejection) {
                refused.put(i + 1, ClientFailure.of(rejection)); // the others belong to other callers, who ask again
            }
        }
        return refused;
    }

    /** The client keeps the waits that are refused, and asks again until their deadlines. */
    private void reserve(long bytes) {
        waits.add(bytes);
        if (bytes > 0 && waits.used() > waits.budget().limits().outcomeWaits()) {
            waits.add(-bytes);
            throw new OverloadedException("not applied: clients already wait for " + waits.used() / WAIT_BYTES
                    + " outcomes on this node; wait for fewer at once, or give it more heap");
        }
    }

    /** Completes with no outcomes on timeout. */
    private CompletableFuture<List<StoredOutcome>> await(GetOutcomes request, CompletableFuture<Void> endWait) {
        CompletableFuture<List<StoredOutcome>> ended = member.awaitOutcomes(request.lookups());
        long millis = Math.min(request.waitMillis(), LongPolls.MAX_WAIT_MILLIS);
        Runnable timeOut = () -> ended.complete(List.of());
        Future<?> timeout = timer.schedule(timeOut, millis, TimeUnit.MILLISECONDS);
        var unused = endWait.thenRun(() -> ended.cancel(false));
        // The client goes on waiting for the pending ones, and needs none of their bodies.
        return ended.whenComplete((outcomes, failure) -> timeout.cancel(false))
                .thenApply(outcomes ->
                        outcomes.stream().map(StoredOutcome::withoutAttempts).toList());
    }

    private ProtocolResponse withBodies(List<StoredOutcome> outcomes) {
        var reader = new FetchedBodies(backend, true);
        long bytes = 0;
        for (StoredOutcome outcome : outcomes) {
            for (long number : new long[] {outcome.body(), outcome.progressBody()}) {
                if (number > 0 && bytes <= MAX_BODY_BYTES) {
                    MessageBody body = reader.read(outcome.bodyQueue(), number);
                    if (body == null) {
                        return responses.rejected(new ClientFailure(
                                ClientFailure.Kind.UNAVAILABLE,
                                "the outcome of message " + outcome.id()
                                        + " has changed, or this node cannot read it"));
                    }
                    bytes += body.size() + body.metadataLength();
                }
            }
        }
        return responses.only(new Result.LookedUp(outcomes), reader.bodies);
    }
}
