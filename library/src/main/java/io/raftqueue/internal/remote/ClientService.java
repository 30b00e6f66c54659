package io.raftqueue.internal.remote;

import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NodeOptions;
import io.raftqueue.NodeStatus;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.access.ClientRole;
import io.raftqueue.internal.queue.ClientCommand;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.DeliveryCommand;
import io.raftqueue.internal.queue.MessageCodec;
import io.raftqueue.internal.queue.ReplicatedQueueStats;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.queue.SendingCommand;
import io.raftqueue.internal.queue.StoredMessage;
import io.raftqueue.internal.queue.StoredState;
import io.raftqueue.internal.remote.ProtocolResponse.Body;
import io.raftqueue.internal.replica.QueueBackend;
import io.raftqueue.internal.text.Causes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Serves the requests of remote clients on a node. Thread-safe and non-blocking. */
public final class ClientService {
    /** The permissions of one client. */
    public interface ClientPermissions {
        boolean allows(ClientRole role, String queue);
    }

    /** After this time the client is told that this node has no result, and fails over. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long MAX_WAIT_MILLIS = 60_000;

    /** The maximum bytes that one command may fetch, unless its first message is larger. */
    static final long MAX_FETCH_BYTES = 4 << 20;

    /** A listing includes bodies until they exceed this size. The client requests the others individually. */
    private static final int MAX_BROWSE_BYTES = 1 << 20;

    private static final int MAX_BROWSE_MESSAGES = 4_096;

    private final QueueBackend backend;
    private final Supplier<NodeStatus> currentStatus;
    private final NodeOptions options;
    private final Executor readers;
    private final WaitingClients arrivals;
    private final PutBackVerifier putBacks;

    /**
     * Creates the service of one node.
     *
     * @param options the node's options, for the message and batch size limits
     * @param readers threads that may block on the disk
     */
    public ClientService(
            QueueBackend backend,
            Supplier<NodeStatus> currentStatus,
            NodeOptions options,
            ScheduledExecutorService timer,
            Executor readers) {
        this.backend = backend;
        this.currentStatus = currentStatus;
        this.options = options;
        this.readers = readers;
        this.putBacks = new PutBackVerifier(backend);
        this.arrivals = new WaitingClients(backend, timer);
    }

    /** Starts rejecting forged put-backs. Call it before serving clients whose roles are restricted. */
    public void verifyPutBacks() {
        putBacks.enable();
    }

    /** Handles a request. Rejections are reported in the response. Only a long poll may be cancelled. */
    public CompletableFuture<byte[]> respond(ClientRequest request, ClientPermissions permissions) {
        if (request instanceof ClientRequest.Apply apply) {
            return putBacks.prepare(apply.batch().commands(), permissions, System.nanoTime() + TIMEOUT_NANOS)
                    .thenCompose(prepared -> apply(apply, permissions));
        }
        CompletableFuture<ProtocolResponse> response;
        try {
            response = handleReadOnly(request, permissions);
        } catch (RuntimeException refused) {
            response = CompletableFuture.failedFuture(refused);
        }
        return propagateCancel(
                response,
                response.exceptionally(failure -> respond(
                                List.of(),
                                List.of(),
                                Map.of(0, ClientFailure.of(Causes.unwrap(failure))),
                                List.of(),
                                null))
                        .thenApply(ProtocolResponse::encoded));
    }

    private CompletableFuture<ProtocolResponse> handleReadOnly(ClientRequest request, ClientPermissions permissions) {
        if (request instanceof ClientRequest.GetStats statsRequest) {
            return getStats(statsRequest.queues(), permissions);
        } else if (request instanceof ClientRequest.GetAllStats) {
            return getAllStats(permissions);
        } else if (request instanceof ClientRequest.Browse browse) {
            return browse(browse, permissions);
        } else if (request instanceof ClientRequest.Read read) {
            return read(read, permissions);
        }
        return await((ClientRequest.Await) request, permissions);
    }

    /** Propagates the cancellation of {@code last} to {@code first}. */
    private static <V> CompletableFuture<V> propagateCancel(CompletableFuture<?> first, CompletableFuture<V> last) {
        var unused = last.whenComplete((value, failure) -> first.cancel(false));
        return last;
    }

    private static void check(ClientPermissions permissions, ClientRole role, String queue) {
        if (!permissions.allows(role, queue)) {
            throw new NotAllowedException("not applied: this needs role " + role.word() + " for queue " + queue
                    + ", which the client's token does not have; grant it in the access file");
        }
    }

    /** Stats are visible with either the receive or the browse role. */
    private static void checkStatsAccess(ClientPermissions permissions, String queue) {
        if (!permissions.allows(ClientRole.RECEIVE, queue)) {
            check(permissions, ClientRole.BROWSE, queue);
        }
    }

    /** The outcomes of a request's commands, which complete in any order. */
    private static final class Outcomes {
        private final @Nullable Result[] results;
        private final @Nullable Throwable[] failures;
        private final AtomicInteger remaining;
        private final CompletableFuture<Void> all = new CompletableFuture<>();

        Outcomes(int commands) {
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

    private CompletableFuture<byte[]> apply(ClientRequest.Apply request, ClientPermissions permissions) {
        List<Command> commands = request.batch().commands();
        var outcomes = new Outcomes(commands.size());
        long deadline = System.nanoTime() + TIMEOUT_NANOS;
        List<Command> allowed = new ArrayList<>(commands.size());
        List<Integer> positions = new ArrayList<>(commands.size());
        for (int position = 0; position < commands.size(); position++) {
            try {
                check(commands.get(position), permissions);
                allowed.add(new ClientCommand(
                        request.session(), request.batch().serial(), position, commands.get(position)));
                positions.add(position);
            } catch (RuntimeException refused) {
                outcomes.complete(position, null, refused);
            }
        }
        List<CompletableFuture<Result>> futures = submit(allowed, deadline);
        for (int i = 0; i < futures.size(); i++) {
            int position = positions.get(i);
            var unused = futures.get(i).whenComplete((result, failure) -> outcomes.complete(position, result, failure));
        }
        return outcomes.all.thenCompose(done -> {
            List<Body> cached = bodies(outcomes, false);
            return cached != null
                    ? CompletableFuture.completedFuture(
                            applied(commands, outcomes, cached).encoded())
                    : CompletableFuture.supplyAsync(
                            () -> applied(commands, outcomes, Objects.requireNonNull(bodies(outcomes, true)))
                                    .encoded(),
                            readers);
        });
    }

    /** If the backend throws, for example an OutOfMemoryError, every command fails so that the client is notified. */
    private List<CompletableFuture<Result>> submit(List<Command> commands, long deadline) {
        try {
            return backend.submitTogether(commands, deadline);
        } catch (RuntimeException | Error e) {
            return commands.stream()
                    .map(each -> CompletableFuture.<Result>failedFuture(e))
                    .toList();
        }
    }

    /**
     * Checks that the client is authorized for the command, and that it is within the limits that a member would
     * enforce.
     */
    private void check(Command command, ClientPermissions permissions) {
        check(permissions, role(command), command.queue());
        command.forEachOtherQueue(other -> check(permissions, ClientRole.SEND, other));
        if (command instanceof Command.PutBack) {
            putBacks.check(command, permissions);
            return; // size limits are for new messages: these may be older than a lowered limit
        }
        long all = 0;
        for (int i = 0; i < command.bodies(); i++) {
            int size = command.body(i).size();
            all += size;
            if (size > options.maxMessageBytes() || all > options.maxBatchBytes()) {
                throw new MessageTooLargeException("nothing was sent to queue " + command.queue() + ": "
                        + (size > options.maxMessageBytes()
                                ? "message " + (i + 1) + " has " + size + " bytes, more than the "
                                        + options.maxMessageBytes()
                                : "its messages have more than the " + options.maxBatchBytes() + " bytes together")
                        + " that the server accepts");
            }
        }
        long bytes = maxFetchBytes(command);
        if (maxFetchMessages(command) > 1 && (bytes == 0 || bytes > MAX_FETCH_BYTES)) {
            throw new IllegalArgumentException(
                    "a client that fetches several messages must set a limit of at most " + MAX_FETCH_BYTES + " bytes");
        }
    }

    /** Returns the command's limit on fetched bytes, or 0 if it has none. */
    private static long maxFetchBytes(Command command) {
        return command instanceof Command.Take take
                ? take.maxBytes()
                : command instanceof DeliveryCommand.Lease lease ? lease.maxBytes() : 0;
    }

    /** Estimates the message bytes in the response, so that memory can be reserved before anything is fetched. */
    public long estimateBytes(ClientRequest request) {
        if (!(request instanceof ClientRequest.Apply apply)) {
            return request instanceof ClientRequest.Browse ? MAX_BROWSE_BYTES : 0;
        }
        long all = 0;
        for (Command command : apply.batch().commands()) {
            all += estimateBytes(command, backend::queueStats);
        }
        return all;
    }

    /** Estimates the message bytes that this command fetches. */
    static long estimateBytes(Command command, Function<String, @Nullable ReplicatedQueueStats> known) {
        long max = maxFetchMessages(command);
        ReplicatedQueueStats stats = max == 0 ? null : known.apply(command.queue());
        if (stats == null || stats.depth() == 0) {
            return 0;
        }
        long one = stats.bytes() / stats.depth();
        return max == 1 ? one : Math.max(one, Math.min(one * max, maxFetchBytes(command)));
    }

    /** Returns the maximum number of messages that this command fetches. */
    private static long maxFetchMessages(Command command) {
        return command instanceof Command.Take take
                ? take.max()
                : command instanceof DeliveryCommand.Lease lease ? lease.max() : 0;
    }

    /** Returns the exception for a command that was skipped while later commands of its request were applied. */
    public static OverloadedException skippedException() {
        return new OverloadedException(
                "not applied: the node that first received this request had no capacity for it, and later "
                        + "commands have since been applied; retry later");
    }

    /** Returns short descriptions of the request's commands that require the admin role. */
    public static List<String> adminCommands(ClientRequest request) {
        return request instanceof ClientRequest.Apply apply
                ? apply.batch().commands().stream()
                        .filter(command -> isAdminCommand(command))
                        .map(command -> command.getClass().getSimpleName() + " " + command.queue())
                        .toList()
                : List.of();
    }

    private static boolean isAdminCommand(Command command) {
        try {
            return role(command) == ClientRole.ADMIN;
        } catch (IllegalArgumentException refused) {
            return false;
        }
    }

    private static ClientRole role(Command command) {
        if (command instanceof DeliveryCommand.PassTime
                || command instanceof DeliveryCommand.Rewrite
                || command instanceof ClientCommand) {
            throw new IllegalArgumentException("only members may submit this command");
        } else if (command instanceof Command.Take
                || command instanceof Command.PutBack
                || command instanceof DeliveryCommand.Lease
                || command instanceof DeliveryCommand.SettleCommand) {
            return ClientRole.RECEIVE;
        }
        return command instanceof Command.Send
                        || command instanceof Command.SendAll
                        || command instanceof SendingCommand.SendEach
                ? ClientRole.SEND
                : ClientRole.ADMIN;
    }

    /** Returns the fetched bodies, or null if {@code blocking} is false and one of them is not cached. */
    private @Nullable List<Body> bodies(Outcomes outcomes, boolean blocking) {
        List<Body> bodies = new ArrayList<>();
        for (Result result : outcomes.results) {
            boolean complete = true;
            if (result instanceof Result.Taken taken) {
                complete = read(taken.bodyQueue(), taken.firstBody(), taken.count(), blocking, bodies);
            } else if (result instanceof Result.Leased leased) {
                complete = read(leased.bodyQueue(), leased.firstBody(), leased.count(), blocking, bodies);
            }
            if (!complete) {
                return null;
            }
        }
        return bodies;
    }

    private boolean read(long queue, long first, int count, boolean blocking, List<Body> to) {
        for (long body = first; body < first + count; body++) {
            if (!read(queue, body, blocking, to) && !blocking) {
                return false;
            }
        }
        return true;
    }

    /** Returns false if the body is unavailable. An unreadable body is omitted. */
    private boolean read(long queue, long body, boolean blocking, List<Body> to) {
        try {
            var found = blocking ? backend.body(queue, body) : backend.cachedBody(queue, body);
            if (found != null) {
                to.add(new Body(queue, body, MessageCodec.encode(found)));
            }
            return found != null;
        } catch (RuntimeException gone) {
            return false; // the client reports this when the body is accessed
        }
    }

    private ProtocolResponse applied(List<Command> commands, Outcomes outcomes, List<Body> bodies) {
        Set<String> queues = new LinkedHashSet<>();
        List<@Nullable Result> results = new ArrayList<>(commands.size());
        Map<Integer, ClientFailure> failures = new HashMap<>();
        boolean receives = false;
        for (int i = 0; i < commands.size(); i++) {
            Command command = commands.get(i);
            Throwable failure = outcomes.failures[i];
            results.add(outcomes.results[i]);
            if (failure != null) {
                failures.put(i, ClientFailure.of(Causes.unwrap(failure)));
            } else {
                queues.add(command.queue());
                receives |= outcomes.results[i] instanceof Result.Leased;
            }
        }
        return respond(queues, results, failures, bodies, null, receives ? backend.secret() : 0, null);
    }

    private ProtocolResponse respond(
            Collection<String> queues,
            List<@Nullable Result> results,
            Map<Integer, ClientFailure> failures,
            List<Body> bodies,
            QueueBackend.@Nullable Messages messages) {
        return respond(queues, results, failures, bodies, messages, 0, null);
    }

    private ProtocolResponse respond(
            Collection<String> queues,
            List<@Nullable Result> results,
            Map<Integer, ClientFailure> failures,
            List<Body> bodies,
            QueueBackend.@Nullable Messages messages,
            long secret,
            @Nullable NodeStatus status) {
        Map<String, @Nullable ReplicatedQueueStats> stats = new LinkedHashMap<>();
        queues.forEach(queue -> stats.put(queue, backend.queueStats(queue)));
        String leader = status == null ? null : status.leaderHttpAddress();
        return new ProtocolResponse(
                backend.formatLevel(),
                secret,
                leader == null ? "" : leader,
                status == null ? "" : status.toString(),
                stats,
                results,
                failures,
                bodies,
                messages);
    }

    private CompletableFuture<ProtocolResponse> getStats(List<String> requested, ClientPermissions permissions) {
        List<String> queues = new ArrayList<>(requested.size());
        Map<Integer, ClientFailure> refused = new HashMap<>();
        for (int i = 0; i < requested.size(); i++) {
            String queue = requested.get(i);
            try {
                checkStatsAccess(permissions, queue);
                queues.add(queue);
            } catch (NotAllowedException rejection) {
                // Fails only this queue, because the others belong to other callers.
                refused.put(i + 1, ClientFailure.of(rejection));
            }
        }
        boolean receives = queues.stream().anyMatch(queue -> permissions.allows(ClientRole.RECEIVE, queue));
        return backend.readBarrier(System.nanoTime() + TIMEOUT_NANOS)
                .thenApply(upToDate -> respond(
                        queues,
                        List.of(),
                        refused,
                        List.of(),
                        null,
                        receives ? backend.secret() : 0,
                        currentStatus.get()));
    }

    private CompletableFuture<ProtocolResponse> getAllStats(ClientPermissions permissions) {
        return backend.readBarrier(System.nanoTime() + TIMEOUT_NANOS)
                .thenCompose(upToDate -> getStats(
                        backend.allQueueStats().stream()
                                .map(ReplicatedQueueStats::name)
                                .filter(queue -> permissions.allows(ClientRole.BROWSE, queue))
                                .toList(),
                        permissions));
    }

    private CompletableFuture<ProtocolResponse> browse(ClientRequest.Browse request, ClientPermissions permissions) {
        check(permissions, ClientRole.BROWSE, request.queue());
        int limit = Math.min(request.limit(), MAX_BROWSE_MESSAGES);
        return backend.messages(request.queue(), request.states(), request.from(), limit)
                .thenApplyAsync(
                        found -> {
                            List<Body> bodies = new ArrayList<>();
                            long size = 0;
                            for (StoredMessage message : found.messages()) {
                                if (size > MAX_BROWSE_BYTES) {
                                    break;
                                }
                                int before = bodies.size();
                                read(message.bodyQueue(), message.body(), true, bodies);
                                if (message.errorQueue() != 0) {
                                    read(message.errorQueue(), message.errorBody(), true, bodies);
                                }
                                for (Body body : bodies.subList(before, bodies.size())) {
                                    size += body.bytes().length;
                                }
                            }
                            return respond(List.of(request.queue()), List.of(), Map.of(), bodies, found);
                        },
                        readers);
    }

    /**
     * Verifies that the body belongs to the queue, because its location alone could refer to a message in any queue.
     */
    private CompletableFuture<ProtocolResponse> read(ClientRequest.Read request, ClientPermissions permissions) {
        check(permissions, ClientRole.BROWSE, request.queue());
        return backend.messages(request.queue(), EnumSet.allOf(StoredState.class), request.id(), 1)
                .thenApplyAsync(
                        found -> {
                            List<Body> bodies = new ArrayList<>();
                            for (StoredMessage message : found.messages()) {
                                boolean itself =
                                        message.bodyQueue() == request.bodyQueue() && message.body() == request.body();
                                boolean error = message.errorQueue() == request.bodyQueue()
                                        && message.errorBody() == request.body();
                                if (message.id() == request.id() && (itself || error)) {
                                    read(request.bodyQueue(), request.body(), true, bodies);
                                }
                            }
                            return respond(List.of(), List.of(), Map.of(), bodies, null);
                        },
                        readers);
    }

    private CompletableFuture<ProtocolResponse> await(ClientRequest.Await request, ClientPermissions permissions) {
        check(permissions, ClientRole.RECEIVE, request.queue());
        var woken = new CompletableFuture<Void>();
        // Without the barrier, a member that is cut off from the leader would keep the client waiting while others have
        // messages.
        var unused = backend.readBarrier(System.nanoTime() + TIMEOUT_NANOS).whenComplete((upToDate, failure) -> {
            if (failure == null) {
                arrivals.await(woken, request.queue(), request.leases(), Math.min(request.millis(), MAX_WAIT_MILLIS));
            } else {
                woken.completeExceptionally(failure);
            }
        });
        return propagateCancel(
                woken, woken.thenApply(now -> respond(List.of(request.queue()), List.of(), Map.of(), List.of(), null)));
    }
}
