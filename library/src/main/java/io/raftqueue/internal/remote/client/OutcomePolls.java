package io.raftqueue.internal.remote.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.backend.OutcomeSource.Report;
import io.raftqueue.internal.command.MessageBody;
import io.raftqueue.internal.command.MessageCodec;
import io.raftqueue.internal.command.OutcomeLookup;
import io.raftqueue.internal.command.Result;
import io.raftqueue.internal.command.StoredOutcome;
import io.raftqueue.internal.lifecycle.Lifecycle;
import io.raftqueue.internal.remote.ClientFailure;
import io.raftqueue.internal.remote.ClientRequest;
import io.raftqueue.internal.remote.ProtocolResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Multiplexes a client's lookups of outcomes, or its waits for them, on a few requests. A response ends some calls of its
 * request, and the others are sent again, together with new ones. So an outcome costs the work of one request however many
 * callers wait, and the servers keep no state between requests. Thread-safe.
 */
final class OutcomePolls {
    /** The epoch of a call that may go to whichever cluster the client uses. */
    static final int ANY_EPOCH = 0;

    /** The number of requests in flight, beside one for each {@link StoredOutcome#MAX_PER_REQUEST} calls. */
    private static final int SPARE_POLLS = 4;

    /** How long a new call waits for a poll to end, before one is aborted for it. Aborting closes the connection. */
    private static final long MERGE_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** Added to that delay, so that a poll on a new connection has time to respond before it is aborted again. */
    private static final int MERGE_DELAY_ROUND_TRIPS = 4;

    private record Call(OutcomeLookup lookup, int epoch, CompletableFuture<Report> caller) {}

    private record Poll(Exchange exchange, List<Call> calls) {
        long wanted() {
            return calls.stream().filter(call -> !call.caller.isDone()).count();
        }
    }

    private final Servers servers;
    private final Lifecycle lifecycle;
    private final ScheduledExecutorService timer;
    private final long waitMillis;

    @GuardedBy("this")
    private final ArrayDeque<Call> pending = new ArrayDeque<>();

    @GuardedBy("this")
    private final List<Poll> polls = new ArrayList<>();

    @GuardedBy("this")
    private boolean mergeScheduled;

    /** @param waitMillis the duration of a long poll; 0 for lookups, which are also answered by a pending outcome */
    OutcomePolls(Servers servers, Lifecycle lifecycle, ScheduledExecutorService timer, long waitMillis) {
        this.servers = servers;
        this.lifecycle = lifecycle;
        this.timer = timer;
        this.waitMillis = waitMillis;
    }

    synchronized boolean isIdle() {
        return polls.isEmpty();
    }

    /**
     * Adds a call. Whoever else completes its future withdraws it.
     *
     * @param epoch the epoch in which the message was found. A new cluster reuses ids, so a wait must not continue there
     */
    void add(OutcomeLookup lookup, int epoch, CompletableFuture<Report> caller) {
        synchronized (this) {
            pending.add(new Call(lookup, epoch, caller));
        }
        startPolls();
    }

    private void startPolls() {
        for (Poll poll = nextPoll(); poll != null; poll = nextPoll()) {
            Poll started = poll;
            servers.sendAsync(
                    poll.exchange,
                    new ClientRequest.GetOutcomes(
                            poll.calls.stream().map(Call::lookup).toList(), waitMillis),
                    () -> !lifecycle.isStopped() && started.wanted() > 0,
                    (reply, failure) -> onEnded(started, reply, failure));
        }
    }

    private synchronized @Nullable Poll nextPoll() {
        if (pending.isEmpty() || lifecycle.isStopped()) {
            return null;
        }
        int all = pending.size()
                + polls.stream().mapToInt(poll -> poll.calls.size()).sum();
        if (polls.size() >= SPARE_POLLS + all / StoredOutcome.MAX_PER_REQUEST) {
            if (waitMillis > 0 && !mergeScheduled) {
                mergeScheduled = true;
                Call first = pending.element();
                long delay = MERGE_DELAY_NANOS + MERGE_DELAY_ROUND_TRIPS * servers.roundTrips.nanos();
                var unused = timer.schedule(() -> merge(first), delay, TimeUnit.NANOSECONDS);
            }
            return null;
        }
        List<Call> calls = new ArrayList<>();
        while (!pending.isEmpty()
                && calls.size() < StoredOutcome.MAX_PER_REQUEST
                && (calls.isEmpty() || pending.element().epoch == calls.get(0).epoch)) {
            Call next = pending.remove();
            if (!next.caller.isDone()) {
                calls.add(next);
            }
        }
        if (calls.isEmpty()) {
            return null;
        }
        int epoch = calls.get(0).epoch;
        var poll = new Poll(
                new Exchange(epoch == ANY_EPOCH ? null : new ClusterBinding.Epoch(epoch, null), servers.clock), calls);
        polls.add(poll);
        return poll;
    }

    /** Aborts the smallest poll if that call is still pending. Its calls then restart together with the pending ones. */
    private void merge(Call first) {
        synchronized (this) {
            mergeScheduled = false;
            if (first.equals(pending.peek())) {
                polls.stream().min(Comparator.comparingLong(Poll::wanted)).ifPresent(poll -> poll.exchange.abort());
            }
        }
        startPolls();
    }

    private void onEnded(Poll poll, @Nullable ServerReply reply, @Nullable Throwable failure) {
        try {
            if (reply != null) {
                complete(poll.calls, reply.response(), reply.epoch());
            } else if (failure instanceof ClusterBinding.ClusterChangedException) {
                poll.calls.forEach(call -> call.caller.complete(Report.unknown(call.lookup.id())));
            } else if (!poll.exchange.isAborted()) {
                poll.calls.forEach(call -> call.caller.completeExceptionally(Objects.requireNonNull(failure)));
            }
        } finally {
            synchronized (this) {
                polls.removeIf(other -> other.exchange.equals(poll.exchange));
                pending.addAll(poll.calls);
            }
            startPolls();
        }
    }

    private void complete(List<Call> calls, ProtocolResponse response, int epoch) {
        List<StoredOutcome> outcomes =
                !response.results().isEmpty() && response.results().get(0) instanceof Result.LookedUp found
                        ? found.outcomes()
                        : List.of();
        Map<List<Long>, byte[]> bodies = new HashMap<>();
        response.bodies().forEach(body -> bodies.put(List.of(body.queue(), body.body()), body.bytes()));
        for (int i = 0; i < calls.size(); i++) {
            ClientFailure rejection =
                    response.failures().getOrDefault(0, response.failures().get(i + 1));
            StoredOutcome outcome = i < outcomes.size() ? outcomes.get(i) : null;
            if (rejection != null) {
                calls.get(i).caller.completeExceptionally(rejection.exception());
            } else if (outcome != null && (waitMillis == 0 || !outcome.kind().isPending())) {
                byte[] body = bodies.get(List.of(outcome.bodyQueue(), outcome.body()));
                byte[] progress = bodies.get(List.of(outcome.bodyQueue(), outcome.progressBody()));
                boolean hadRoom =
                        (body != null || !outcome.hasBody()) && (progress != null || outcome.progressBody() == 0);
                if (hadRoom) {
                    calls.get(i).caller.complete(new Report(outcome, decode(body), decode(progress), epoch));
                }
            }
        }
    }

    private static @Nullable MessageBody decode(byte @Nullable [] body) {
        return body == null ? null : MessageCodec.decode(body);
    }
}
