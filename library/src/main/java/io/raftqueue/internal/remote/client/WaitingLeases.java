package io.raftqueue.internal.remote.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.ClosedException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OverloadedException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.access.ClientRole;
import io.raftqueue.internal.command.DeliveryCommand;
import io.raftqueue.internal.command.Result;
import io.raftqueue.internal.lifecycle.Lifecycle;
import io.raftqueue.internal.remote.ClientFailure;
import io.raftqueue.internal.remote.ClientRequest;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's long polls that lease messages as they arrive, so that a message reaches its handler without another round
 * trip. Each takes a thread and a connection, so there are only a few, and busy queues have priority. The other queues
 * use {@link QueueWatcher}. Thread-safe.
 */
final class WaitingLeases {
    private static final Logger LOG = LoggerFactory.getLogger(WaitingLeases.class);
    private static final int MAX_POLLS = 8;
    private static final int MAX_POLLS_OF_IDLE_QUEUES = 4;

    /** A distant client needs several polls for a busy queue, so that one waits while the others are in transit. */
    private static final int MAX_POLLS_PER_QUEUE = 4;

    private static final long BUSY_NANOS = TimeUnit.SECONDS.toNanos(8);

    /** A poll ends this long before its caller's wait, because cancelling it would cost a log entry. */
    private static final long MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** How long a cancelled poll tries to find out whether it leased. Its lease would expire anyway. */
    private static final long CANCEL_TIMEOUT_MILLIS = 3_000;

    private static final Result NOTHING = new Result.Leased(0, 0, 0, 0, 0, 0, 0, 0);

    /** The numbers of one poll. The next poll reuses the session with the next request number. */
    private record Numbers(long session, long request) {}

    private final Servers servers;
    private final Lifecycle lifecycle;
    private final Executor threads;
    private final ScheduledExecutorService timer;
    private final QueueStatsCache stats;
    private final Consumer<ServerReply> onResponse;

    @GuardedBy("this")
    private final Map<String, Integer> pollsByQueue = new HashMap<>();

    @GuardedBy("this")
    private final ArrayDeque<Numbers> unused = new ArrayDeque<>();

    @GuardedBy("this")
    private int polls;

    /** When the most recently busy queues last had a message, oldest first. */
    @GuardedBy("this")
    private final Map<String, Long> arrivals = new LinkedHashMap<>();

    /** @param onResponse receives each response before the caller does */
    WaitingLeases(
            Servers servers,
            Lifecycle lifecycle,
            Executor threads,
            ScheduledExecutorService timer,
            QueueStatsCache stats,
            Consumer<ServerReply> onResponse) {
        this.servers = servers;
        this.lifecycle = lifecycle;
        this.threads = threads;
        this.timer = timer;
        this.stats = stats;
        this.onResponse = onResponse;
    }

    synchronized boolean isPolling(String queue) {
        return pollsByQueue.containsKey(queue);
    }

    synchronized List<String> queues() {
        return List.copyOf(pollsByQueue.keySet());
    }

    /** Records that a queue had a message. */
    synchronized void onArrival(String queue) {
        arrivals.remove(queue);
        arrivals.put(queue, servers.clock.nanoTime());
        if (arrivals.size() > MAX_POLLS) {
            arrivals.remove(arrivals.keySet().iterator().next());
        }
    }

    /** See {@link io.raftqueue.internal.backend.ClientBackend#leaseOnArrival}. */
    @Nullable
    CompletableFuture<Result> start(
            DeliveryCommand.Lease lease, long maxWaitNanos, LongConsumer onLeased, Consumer<@Nullable Result> late) {
        if (maxWaitNanos < 2 * MARGIN_NANOS || !servers.protocol().leasesOnArrival() || lifecycle.isStopped()) {
            return null;
        }
        Numbers numbers = acquire(lease.queue());
        if (numbers == null) {
            return null;
        }
        long waitNanos = Math.min(maxWaitNanos - MARGIN_NANOS, TimeUnit.MILLISECONDS.toNanos(QueueWatcher.POLL_MILLIS));
        var poll = new Poll(numbers, lease, servers.clock.nanoTime() + waitNanos, onLeased, late);
        try {
            threads.execute(poll);
        } catch (ClosedException | OverloadedException e) {
            LOG.debug("a long poll was not started", e);
            release(lease.queue(), numbers);
            return null;
        }
        return poll.result;
    }

    private synchronized @Nullable Numbers acquire(String queue) {
        Long arrival = arrivals.get(queue);
        boolean busy = arrival != null && servers.clock.nanoTime() - arrival < BUSY_NANOS;
        int maxForQueue = busy && servers.roundTrips.isDistant() ? MAX_POLLS_PER_QUEUE : 1;
        if (polls >= (busy ? MAX_POLLS : MAX_POLLS_OF_IDLE_QUEUES)
                || pollsByQueue.getOrDefault(queue, 0) >= maxForQueue) {
            return null;
        }
        polls++;
        pollsByQueue.merge(queue, 1, Integer::sum);
        // The node opens the session with request 1.
        return unused.isEmpty() ? new Numbers(LaneSession.newId(), 2) : unused.pop();
    }

    private synchronized void release(String queue, Numbers numbers) {
        polls--;
        pollsByQueue.computeIfPresent(queue, (name, count) -> count == 1 ? null : count - 1);
        unused.push(new Numbers(numbers.session, numbers.request + 1));
    }

    private final class Poll implements Runnable {
        final CompletableFuture<Result> result = new CompletableFuture<>();
        private final Numbers numbers;
        private final DeliveryCommand.Lease lease;
        private final long deadline;
        private final LongConsumer onLeased;
        private final Consumer<@Nullable Result> late;
        private final Exchange exchange = new Exchange(servers.binding.epoch(), servers.clock);

        Poll(
                Numbers numbers,
                DeliveryCommand.Lease lease,
                long deadline,
                LongConsumer onLeased,
                Consumer<@Nullable Result> late) {
            this.numbers = numbers;
            this.lease = lease;
            this.deadline = deadline;
            this.onLeased = onLeased;
            this.late = late;
        }

        @Override
        public void run() {
            var unusedFuture = result.whenComplete((done, cancelled) -> exchange.abort());
            Result leased = NOTHING;
            RuntimeException failure = null;
            try {
                leased = lease();
            } catch (ClusterBinding.ClusterChangedException | UnsupportedOperationException | ClosedException e) {
                LOG.debug("a long poll for queue {} ended without a response", lease.queue(), e);
            } catch (RuntimeException | Error e) {
                failure = e instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(e);
            }
            release(lease.queue(), numbers);
            if (failure != null ? !result.completeExceptionally(failure) : !result.complete(leased)) {
                late.accept(failure == null ? leased : null);
            }
            stats.notifyListeners(lease.queue()); // other callers may have relied on this poll
        }

        /** Behind a proxy, a rejection is followed by a fence, which returns what another copy of the poll has leased. */
        private Result lease() {
            long startedAt = servers.clock.nanoTime();
            try {
                ServerReply reply = poll();
                return reply == null ? NOTHING : read(reply);
            } catch (NotAllowedException | OverloadedException | StorageFullException rejection) {
                Result recovered = servers.isProxied() ? read(recover(startedAt)) : NOTHING;
                if (recovered.equals(NOTHING)) {
                    throw rejection;
                }
                return recovered;
            }
        }

        /** @param sentAt a time before the lease began */
        private ServerReply recover(long sentAt) {
            ServerReply fenced = fence();
            return new ServerReply(fenced.response(), fenced.epoch(), sentAt);
        }

        /** Returns null if nothing was leased, and no server responded. */
        private @Nullable ServerReply poll() {
            for (long remaining = deadline - servers.clock.nanoTime();
                    remaining > 0 && !exchange.isAborted() && !lifecycle.isStopped();
                    remaining = deadline - servers.clock.nanoTime()) {
                long millis = Math.max(1, TimeUnit.NANOSECONDS.toMillis(remaining));
                long sentAt = servers.clock.nanoTime();
                try {
                    return servers.attempt(
                            exchange, new ClientRequest.AwaitLease(numbers.session, numbers.request, lease, millis));
                } catch (AttemptFailure e) {
                    if (exchange.maybeApplied) {
                        return recover(sentAt);
                    } else if (e.kind == AttemptFailure.Kind.UNSUPPORTED) {
                        break;
                    }
                    exchange.backOff(servers.backoffNanos(exchange.attempts));
                }
            }
            return null;
        }

        /** Stops the node from leasing for this poll, which may have outlived its connection, and gets its result. */
        private ServerReply fence() {
            var fence = new Exchange(exchange.epoch, servers.clock);
            var unusedFuture = result.whenComplete((done, cancelled) -> {
                if (cancelled != null) {
                    var unusedTask = timer.schedule(fence::abort, CANCEL_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
                }
            });
            fence.backOff(exchange.isAborted() ? 0 : servers.backoffNanos(exchange.attempts));
            return servers.send(
                    fence,
                    new ClientRequest.Fence(numbers.session, numbers.request, ClientRole.RECEIVE, lease.queue()),
                    () -> !lifecycle.isStopped());
        }

        private Result read(ServerReply reply) {
            ClientFailure rejection = reply.response().failures().get(0);
            if (rejection != null) {
                throw rejection.exception();
            }
            onResponse.accept(reply);
            List<@Nullable Result> results = reply.response().results();
            Result result = results.isEmpty() ? null : results.get(0);
            if (results.isEmpty()) {
                stats.acceptArrivals(reply).forEach(WaitingLeases.this::onArrival);
            } else if (result != null && result.parts().get(0) instanceof Result.Leased leased && leased.count() > 0) {
                onArrival(lease.queue());
                onLeased.accept(reply.requestedAt());
                return ClusterEpochs.tag(result, reply.epoch());
            }
            return NOTHING;
        }
    }
}
