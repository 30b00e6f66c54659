package io.raftqueue.internal.engine.clients;

import io.raftqueue.NodeStatus;
import io.raftqueue.Role;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.engine.replica.ClusterMember;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.model.protocol.ProtocolResponse.Body;
import io.raftqueue.internal.model.protocol.ServerInfo;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds a node's responses to clients. Thread-safe. */
final class Responses {
    private static final Logger LOG = LoggerFactory.getLogger(Responses.class);

    /** Building the node's status is too slow to do for every response. */
    private static final long MAX_INFO_AGE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private record CachedInfo(ServerInfo info, long readAt) {}

    private final QueueBackend backend;
    private final ClusterMember member;
    private final Executor readers;
    private volatile @Nullable CachedInfo cachedInfo;

    /** @param readers threads that may block on the disk */
    Responses(QueueBackend backend, ClusterMember member, Executor readers) {
        this.backend = backend;
        this.member = member;
        this.readers = readers;
    }

    /** Returns what the client is told. A class that cannot be loaded is logged too, because only a restart of this node helps. */
    static ClientFailure failureOf(Throwable cause) {
        if (cause instanceof LinkageError) {
            LOG.error("a client's request failed", cause);
        }
        return ClientFailure.of(cause);
    }

    private ServerInfo serverInfo() {
        CachedInfo cached = cachedInfo;
        UUID cluster = member.clusterId();
        long now = backend.clock().nanoTime();
        if (cached == null
                || now - cached.readAt > MAX_INFO_AGE_NANOS
                || cached.info.leaderId().isEmpty()
                || !Objects.equals(cluster, cached.info.cluster())) {
            NodeStatus status = member.status();
            cached = new CachedInfo(
                    new ServerInfo(
                            cluster,
                            Objects.requireNonNullElse(status.leaderId(), ""),
                            Objects.requireNonNullElse(status.leaderHttpAddress(), ""),
                            status.role() == Role.LEADER),
                    now);
            cachedInfo = cached;
        }
        return cached.info;
    }

    /** Returns the response to a request that was not executed. */
    ProtocolResponse rejected(ClientFailure failure) {
        return stats(List.of(), Map.of(0, failure));
    }

    ProtocolResponse stats(Collection<String> queues, Map<Integer, ClientFailure> failures) {
        return build(0, 0, "", queues, List.of(), failures, List.of(), null);
    }

    /** Like {@link #stats}, with the node's status line and, for a client that may lease, the receipt secret. */
    ProtocolResponse statsAndStatus(Collection<String> queues, Map<Integer, ClientFailure> failures, boolean receives) {
        String status = member.status().toString();
        return build(receives ? backend.secret() : 0, 0, status, queues, List.of(), failures, List.of(), null);
    }

    ProtocolResponse only(Result result) {
        return only(result, List.of());
    }

    ProtocolResponse only(Result result, List<Body> bodies) {
        List<@Nullable Result> results = new ArrayList<>();
        results.add(result);
        return build(0, 0, "", List.of(), results, Map.of(), bodies, null);
    }

    ProtocolResponse browsed(Collection<String> queues, List<Body> bodies, QueueBackend.@Nullable Messages messages) {
        return build(0, 0, "", queues, List.of(), Map.of(), bodies, messages);
    }

    /**
     * Completes when all commands have, with their results and the messages that they fetched.
     *
     * @param queues the queue of each command
     * @param mayFetch whether the command at an index was authorized to fetch. Any command gets the cached result of
     *     its position in the session, which may be that of a fetch
     * @param waitedMillis see {@link ProtocolResponse#waitedMillis}
     */
    CompletableFuture<ProtocolResponse> applied(
            List<String> queues, List<CompletableFuture<Result>> commands, IntPredicate mayFetch, long waitedMillis) {
        return applied(queues, commands, mayFetch, waitedMillis, List.of());
    }

    /**
     * @param submitted the commands. If one is refused, the response has the stats of all its queues, with which the client
     *     explains the refusal
     */
    CompletableFuture<ProtocolResponse> applied(
            List<String> queues,
            List<CompletableFuture<Result>> commands,
            IntPredicate mayFetch,
            long waitedMillis,
            List<Command> submitted) {
        var outcomes = new PendingResults(commands.size(), submitted);
        for (int i = 0; i < commands.size(); i++) {
            int position = i;
            var unused = commands.get(i)
                    .whenComplete((result, failure) -> outcomes.complete(
                            position,
                            result == null || mayFetch.test(position) ? result : unlessFetch(result),
                            failure));
        }
        return outcomes.all.thenCompose(done -> {
            FetchedBodies cached = read(queues, outcomes, false);
            return cached != null
                    ? CompletableFuture.completedFuture(applied(queues, outcomes, cached.bodies, waitedMillis))
                    : CompletableFuture.supplyAsync(() -> Objects.requireNonNull(read(queues, outcomes, true)), readers)
                            .thenCompose(read -> read.released()
                                    .handle((released, failure) ->
                                            applied(queues, outcomes, read.bodies, waitedMillis)));
        });
    }

    private static Result unlessFetch(Result result) {
        Result first = result.parts().get(0);
        return first instanceof Result.Taken || first instanceof Result.Leased
                ? new Result.Refused(Result.Refusal.REQUEST_OVER)
                : result;
    }

    /** The outcomes of a request's commands, which complete in any order. */
    private static final class PendingResults {
        private final @Nullable Result[] results;
        private final @Nullable Throwable[] failures;
        private final List<Command> submitted;
        private final AtomicInteger remaining;
        private final CompletableFuture<Void> all = new CompletableFuture<>();

        PendingResults(int commands, List<Command> submitted) {
            this.submitted = submitted;
            results = new Result[commands];
            failures = new Throwable[commands];
            remaining = new AtomicInteger(commands);
        }

        void complete(int position, @Nullable Result result, @Nullable Throwable failure) {
            results[position] = result;
            failures[position] = failure;
            if (remaining.decrementAndGet() == 0) {
                all.complete(null);
            }
        }
    }

    private ProtocolResponse applied(
            List<String> queues, PendingResults outcomes, List<Body> bodies, long waitedMillis) {
        Set<String> changed = new LinkedHashSet<>();
        List<@Nullable Result> results = new ArrayList<>(queues.size());
        Map<Integer, ClientFailure> failures = new HashMap<>();
        boolean receives = false;
        for (int i = 0; i < queues.size(); i++) {
            Throwable failure = outcomes.failures[i];
            results.add(outcomes.results[i]);
            if (failure != null) {
                failures.put(i, failureOf(Causes.unwrap(failure)));
            } else {
                changed.add(queues.get(i));
                if (outcomes.results[i] instanceof Result.Refused && i < outcomes.submitted.size()) {
                    outcomes.submitted.get(i).forEachOtherQueue(changed::add);
                }
                receives |= outcomes.results[i] != null
                        && outcomes.results[i].parts().get(0) instanceof Result.Leased;
            }
        }
        return build(receives ? backend.secret() : 0, waitedMillis, "", changed, results, failures, bodies, null);
    }

    private ProtocolResponse build(
            long secret,
            long waitedMillis,
            String statusLine,
            Collection<String> queues,
            List<@Nullable Result> results,
            Map<Integer, ClientFailure> failures,
            List<Body> bodies,
            QueueBackend.@Nullable Messages messages) {
        Map<String, @Nullable ReplicatedQueueStats> stats = new LinkedHashMap<>();
        for (String queue : queues) {
            ReplicatedQueueStats own = backend.queueStats(queue);
            stats.put(queue, own == null ? null : own.forClient(backend::queueStats));
        }
        return new ProtocolResponse(
                backend.assumedFormatLevel(),
                secret,
                serverInfo(),
                waitedMillis,
                statusLine,
                stats,
                results,
                failures,
                bodies,
                messages);
    }

    /**
     * Returns the fetched bodies, and shortens the results to them. Returns null if {@code blocking} is false and that
     * requires blocking.
     */
    private @Nullable FetchedBodies read(List<String> queues, PendingResults outcomes, boolean blocking) {
        var reader = new FetchedBodies(backend, blocking);
        for (int i = 0; i < queues.size(); i++) {
            Result result = outcomes.results[i];
            if (result != null) {
                Result delivered = reader.readAll(queues.get(i), result);
                if (delivered == null) {
                    return null;
                }
                outcomes.results[i] = delivered;
            }
        }
        return reader;
    }
}
