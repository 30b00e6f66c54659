package io.raftqueue.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.ClosedException;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.client.http.ConnectionPool;
import io.raftqueue.internal.client.http.ServerAddress;
import io.raftqueue.internal.client.http.Standby;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.Protocol;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import io.raftqueue.internal.model.protocol.ServerInfo;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests with failover, and prefers the leader. Any request can be retried, because the state machine
 * deduplicates commands. The client fails over after 2 s without progress. Thread-safe.
 */
final class Servers implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Servers.class);
    private static final int INITIAL_TIMEOUT_MILLIS = 2_000;

    /** The timeout doubles with each attempt that a server has failed, at most this often. */
    private static final int MAX_TIMEOUT_DOUBLINGS = 3;

    /** Callers that wait for a message have no deadline, so an outage is logged after this time. */
    private static final long OUTAGE_WARNING_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** The leader may be reachable only by other members, so the search for it is not repeated sooner. */
    private static final long LEADER_SEARCH_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long INITIAL_BACKOFF_MILLIS = 20;
    private static final long MAX_BACKOFF_MILLIS = 1_000;

    final Clock clock;
    final RoundTrips roundTrips;
    final ClusterBinding binding;
    private final LimitedWarnings outageWarnings = new LimitedWarnings(1, LOG::warn);
    private final List<Server> servers;
    private final Executor threads;
    private volatile boolean closed;

    /** The index of the server for new requests. */
    private volatile int current;

    /** Why the last request got no response, or empty if it got one. */
    private volatile String lastError = "no server has been contacted yet";

    private record Failure(ErrorCode code, long at) {}

    private volatile @Nullable Failure lastFailure;
    private volatile long respondedAt;
    private volatile ServerInfo info = ServerInfo.UNKNOWN;

    /** The format level of the cluster in the last response; 0 before the first. */
    private volatile int level;

    private volatile Protocol lastProtocol = Protocol.latest();

    @GuardedBy("this")
    private String searchedLeader = "";

    @GuardedBy("this")
    private long searchedAt;

    /**
     * Creates the connections to one cluster.
     *
     * @param tls null for plain HTTP
     * @param token called for each request; returns null for no token
     */
    Servers(
            List<ServerAddress> addresses,
            @Nullable Supplier<SSLContext> tls,
            Supplier<@Nullable String> token,
            ClusterBinding binding,
            Executor threads,
            Clock clock,
            ScheduledExecutorService timer) {
        this.clock = clock;
        this.roundTrips = new RoundTrips(clock.nanoTime());
        this.respondedAt = clock.nanoTime();
        this.servers = addresses.stream()
                .map(address -> new Server(new ConnectionPool(address, tls, clock, timer), token, roundTrips, clock))
                .toList();
        this.binding = binding;
        this.threads = threads;
    }

    /**
     * Makes one attempt, and fails over if it fails.
     *
     * @throws io.raftqueue.RaftQueueException if the request was rejected as a whole, and a retry would not help
     * @throws ClusterBinding.ClusterChangedException if the exchange is for a cluster that the client has left
     */
    ServerReply attempt(Exchange exchange, ClientRequest request) throws AttemptFailure {
        int index = exchange.attempts == 0 && exchange.server != Exchange.ANY_SERVER ? exchange.server : current;
        exchange.server = index;
        try {
            ServerReply reply = attempt(index, exchange, request);
            lastError = "";
            respondedAt = clock.nanoTime();
            info = reply.response().server();
            level = reply.response().level();
            lastProtocol = servers.get(index).negotiation.supported();
            followLeader(index, reply.response().server());
            return reply;
        } catch (AttemptFailure e) {
            exchange.maybeApplied |= (request.isWrite() && e.outcomeUnknown) || mayHaveBeenRepeated(request, e);
            onFailure(index, exchange, request, e);
            throw e;
        } catch (NotAllowedException e) {
            lastError = String.valueOf(e.getMessage());
            throw e;
        }
    }

    /**
     * A proxy may have sent the request twice, and the rejection of one copy says nothing about the other. The request is
     * then retried until it has a result. If its callers time out first, the lane sends nothing but a fence until the
     * cluster is back, so later calls are certainly not applied.
     */
    private boolean mayHaveBeenRepeated(ClientRequest request, AttemptFailure failure) {
        return (failure.kind == AttemptFailure.Kind.REJECTED || failure.kind == AttemptFailure.Kind.REDIRECT)
                && (request instanceof ClientRequest.Apply || request instanceof ClientRequest.AwaitDemand)
                && isProxied();
    }

    /** Takes an idle connection to a server, on which a caller may {@link #write} the next request. Returns null if it cannot. */
    @Nullable
    Standby standBy(int index) {
        Server server = servers.get(index);
        return server.acceptsWritesByCallers() ? server.connections.standBy() : null;
    }

    /** Begins the first attempt, which the thread that reads the connection continues. Never blocks. */
    void write(Standby connection, Exchange exchange, ClientRequest request) {
        ClusterBinding.Epoch epoch = binding.epoch();
        Server server = servers.get(exchange.server);
        if (exchange.epoch != null && exchange.epoch.number() == epoch.number() && server.acceptsWritesByCallers()) {
            server.write(connection, request, epoch.cluster(), INITIAL_TIMEOUT_MILLIS);
        }
    }

    /** See {@link ConnectionPool#rotate}. */
    void rotateConnections(int index) {
        servers.get(index).connections.rotate();
    }

    /** See {@link ConnectionPool#closeIdle}. */
    void closeIdleConnections(int index) {
        servers.get(index).connections.closeIdle();
    }

    boolean canResolve() {
        return servers.stream().anyMatch(Server::canResolve);
    }

    boolean isProxied() {
        return servers.stream().anyMatch(server -> server.proxied);
    }

    private ServerReply attempt(int index, Exchange exchange, ClientRequest request) throws AttemptFailure {
        boolean written = exchange.written != null;
        ClusterBinding.Epoch epoch = written ? Objects.requireNonNull(exchange.epoch) : binding.epoch();
        if (exchange.epoch != null && exchange.epoch.number() != epoch.number()) {
            throw new ClusterBinding.ClusterChangedException();
        }
        int timeoutMillis =
                INITIAL_TIMEOUT_MILLIS << Math.min(exchange.attempts++ - exchange.blameless, MAX_TIMEOUT_DOUBLINGS);
        long sentAt = written ? exchange.startedAt : clock.nanoTime();
        ProtocolResponse response = servers.get(index).send(exchange, request, epoch.cluster(), timeoutMillis);
        checkDefinitive(index, response);
        // A write is bound from the start, or else has already been applied.
        if (!binding.onServed(index, response.server().cluster()) && !request.isWrite()) {
            throw new AttemptFailure(AttemptFailure.Kind.WRONG_CLUSTER, "it is in another cluster", false);
        }
        return new ServerReply(
                response, epoch.number(), sentAt + TimeUnit.MILLISECONDS.toNanos(response.waitedMillis()));
    }

    private void checkDefinitive(int index, ProtocolResponse response) throws AttemptFailure {
        ClientFailure retryable = null;
        boolean unknown = response.failures().size() < response.results().size();
        for (ClientFailure each : response.failures().values()) {
            retryable = each.isTransient() ? each : retryable;
            unknown |= !each.isRetryableAndNotApplied();
        }
        if (retryable == null) {
            return;
        }
        AttemptFailure.Kind kind = switch (retryable.kind()) {
            case WRONG_CLUSTER -> AttemptFailure.Kind.WRONG_CLUSTER;
            case OUT_OF_ORDER -> AttemptFailure.Kind.OUT_OF_ORDER;
            default -> AttemptFailure.Kind.REJECTED;
        };
        UUID cluster = response.server().cluster();
        if (kind == AttemptFailure.Kind.WRONG_CLUSTER && cluster != null) {
            binding.onRejected(
                    index,
                    servers.get(index).connections.lastAddress(),
                    cluster,
                    servers.stream().map(each -> each.connections.failures()).toList());
        } else {
            binding.onResponse(cluster);
        }
        ErrorCause cause = retryable.cause();
        throw new AttemptFailure(kind, cause == null ? null : cause.code(), retryable.text(), unknown);
    }

    private void onFailure(int index, Exchange exchange, ClientRequest request, AttemptFailure failure) {
        long now = clock.nanoTime();
        exchange.isolatedFailures += exchange.attempts > 1 && respondedAt - exchange.failedAt > 0 ? 1 : 0;
        exchange.failedAt = now;
        if (failure.kind == AttemptFailure.Kind.ABORTED || failure.kind == AttemptFailure.Kind.OUT_OF_ORDER) {
            exchange.blameless++;
            return;
        }
        // Only a request that may have been applied has to find a newer server.
        if (failure.kind == AttemptFailure.Kind.UNSUPPORTED && !exchange.maybeApplied) {
            return;
        }
        Server server = servers.get(index);
        lastFailure = new Failure(failure.code, now);
        lastError = server + ": " + failure.reason();
        failOver(index);
        if (request instanceof ClientRequest.GetStats) {
            server.interruptWaits();
        }
        if (!exchange.maybeApplied && servers.stream().allMatch(each -> each.redirects)) {
            throw new NoLeaderException("not applied: " + lastError);
        }
        if (exchange.attempts > addressCount() && now - exchange.startedAt > OUTAGE_WARNING_NANOS) {
            outageWarnings.add("no server is responding, still retrying; the last error was " + lastError, now);
        }
    }

    /** Leaves a server: new requests go to the next address, or at least on new connections. Never blocks. */
    void failOver(int index) {
        servers.get(index).connections.failOver();
        if (current == index) {
            current = (index + 1) % servers.size();
        }
    }

    /**
     * Sends a request that changes no queue, retrying until a server gives a definitive response.
     *
     * @param wanted checked before each attempt
     * @throws ClosedException if the response is no longer wanted
     * @throws UnsupportedOperationException if the server runs a release without this kind of request
     */
    ServerReply send(Exchange exchange, ClientRequest request, BooleanSupplier wanted) {
        while (!closed && !exchange.isAborted() && wanted.getAsBoolean()) {
            int epoch = binding.epoch().number();
            try {
                return attempt(exchange, request);
            } catch (AttemptFailure e) {
                if (e.kind == AttemptFailure.Kind.UNSUPPORTED) {
                    throw new UnsupportedOperationException(e.reason(), e);
                }
                exchange.backOff(binding.epoch().number() == epoch ? backoffNanos(exchange.attempts) : 0);
            }
        }
        throw new ClosedException("the response is no longer needed");
    }

    /**
     * Runs {@link #send} on another thread.
     *
     * @param callback receives the reply or the failure, on that thread. Unlike the callback of a future, it cannot hide an
     *     error from the thread's supervisor
     */
    void sendAsync(
            Exchange exchange,
            ClientRequest request,
            BooleanSupplier wanted,
            BiConsumer<@Nullable ServerReply, @Nullable Throwable> callback) {
        try {
            threads.execute(() -> {
                ServerReply reply = null;
                Throwable failure = null;
                try {
                    reply = send(exchange, request, wanted);
                } catch (RuntimeException | Error e) {
                    failure = e;
                }
                callback.accept(reply, failure);
            });
        } catch (ClosedException | OverloadedException e) {
            callback.accept(null, e);
        }
    }

    /** Returns the delay after this many consecutive failures: none until all addresses have been tried. */
    long backoffNanos(int failures) {
        long requested = servers.get(current).nanosUntilRetry();
        int addresses = addressCount();
        if (closed || failures % addresses != 0) {
            return closed ? 0 : Math.max(0, requested);
        }
        long millis = INITIAL_BACKOFF_MILLIS << Math.min(Math.max(0, failures / addresses - 1), 6);
        return Math.max(requested, TimeUnit.MILLISECONDS.toNanos(Math.min(millis, MAX_BACKOFF_MILLIS)));
    }

    private int addressCount() {
        return servers.stream()
                .mapToInt(each -> each.connections.addressCount())
                .sum();
    }

    /**
     * Moves to the leader, which responds faster. The candidates are tested in the background, because the client may
     * not be able to reach them, and may know the leader by another name than the cluster does.
     */
    private void followLeader(int index, ServerInfo said) {
        String leader = said.leaderAddress();
        boolean known = !leader.isEmpty() || !said.leaderId().isEmpty();
        if (servers.size() == 1 || !known || isLeader(index, said) || !isSearchDue(said.leaderId() + " " + leader)) {
            return;
        }
        boolean listed = IntStream.range(0, servers.size()).anyMatch(i -> hasAddress(i, leader));
        for (int i = 0; i < servers.size(); i++) {
            int candidate = i;
            if (i != index && (!listed || hasAddress(i, leader))) {
                try {
                    threads.execute(() -> useIfLeader(candidate));
                } catch (ClosedException | OverloadedException e) {
                    LOG.debug("the search for the leader was skipped", e);
                }
            }
        }
    }

    private synchronized boolean isSearchDue(String leader) {
        long now = clock.nanoTime();
        if (leader.equals(searchedLeader) && now - searchedAt < LEADER_SEARCH_INTERVAL_NANOS) {
            return false;
        }
        searchedLeader = leader;
        searchedAt = now;
        return true;
    }

    private void useIfLeader(int candidate) {
        try {
            ServerReply reply = attempt(candidate, new Exchange(null, clock), new ClientRequest.GetStats(List.of()));
            if (isLeader(candidate, reply.response().server())) {
                current = candidate;
            }
        } catch (AttemptFailure | RuntimeException e) {
            LOG.debug("{} is not usable as the leader", servers.get(candidate), e);
        }
    }

    private boolean isLeader(int index, ServerInfo said) {
        return said.isLeader() || hasAddress(index, said.leaderAddress());
    }

    private boolean hasAddress(int index, String address) {
        return servers.get(index).toString().equals(address);
    }

    /** The index of the server that new requests go to. */
    int current() {
        return current;
    }

    /** Returns how the protocol of that server is chosen. */
    Negotiation negotiation() {
        return servers.get(current).negotiation;
    }

    /** Returns the protocol for new requests. */
    Protocol protocol() {
        return negotiation().protocol();
    }

    /** Returns the latest protocol that the server of the last response supports. */
    Protocol lastProtocol() {
        return lastProtocol;
    }

    /**
     * Whether that server might reject a whole request that has this command in it. The fence that opens a session reveals
     * the level before any command is sent.
     */
    boolean cannotDecode(Command command) {
        return !protocol().canCarry(command, level);
    }

    /** Returns why the last request got no response, or an empty string if it got one. */
    String lastError() {
        return lastError;
    }

    /** Returns why a call that began at this time has timed out. Under a rate limit, other requests succeed meanwhile. */
    ErrorCode timeoutCode(long since) {
        Failure last = lastFailure;
        return last != null && (!lastError.isEmpty() || last.at - since >= 0) ? last.code : ErrorCode.NO_LEADER;
    }

    /** Returns the time of the last response. */
    long respondedAt() {
        return respondedAt;
    }

    /** Returns what the last response said about the cluster. */
    ServerInfo info() {
        return info;
    }

    @Override
    public String toString() {
        return String.join(", ", servers.stream().map(Server::toString).toList());
    }

    /** Stops retrying, and aborts the requests in flight. */
    @Override
    public void close() {
        closed = true;
        servers.forEach(Server::close);
    }
}
