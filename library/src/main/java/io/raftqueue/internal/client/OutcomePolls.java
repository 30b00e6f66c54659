package io.raftqueue.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.model.backend.OutcomeSource.Report;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.StoredOutcome;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Multiplexes a client's lookups of outcomes, or its waits for them, on a few requests. A response ends some calls of its
 * request, and the others are sent again, together with new ones. So an outcome costs the work of one request however many
 * callers wait, and the servers keep no state between requests. Thread-safe.
 *
 * <p>A new call cannot join a poll in flight, and aborting that poll would close its connection. So the fewer spare polls remain,
 * the sooner a poll ends. Each ends at a multiple of its duration, and those that end together continue as one longer poll.
 */
final class OutcomePolls {
    /** The epoch of a call that may go to whichever cluster the client uses. */
    static final int ANY_EPOCH = 0;

    /** The number of requests in flight, beside one for each {@link StoredOutcome#MAX_PER_REQUEST} calls. */
    private static final int SPARE_POLLS = 4;

    /** With one spare poll less, a poll lasts this many times shorter. */
    private static final int SHORTENING = 4;

    private record Call(OutcomeLookup lookup, int epoch, CompletableFuture<Report> caller) {}

    /** @param endsAt in milliseconds since {@link #startedAt} */
    private record Poll(Exchange exchange, List<Call> calls, long waitMillis, long endsAt) {
        long wanted() {
            return calls.stream().filter(call -> !call.caller.isDone()).count();
        }
    }

    private final Servers servers;
    private final Lifecycle lifecycle;
    private final long waitMillis;
    private final long startedAt;

    @GuardedBy("this")
    private final ArrayDeque<Call> pending = new ArrayDeque<>();

    @GuardedBy("this")
    private final List<Poll> polls = new ArrayList<>();

    /** @param waitMillis the longest duration of a poll; 0 for lookups, which are also answered by a pending outcome */
    OutcomePolls(Servers servers, Lifecycle lifecycle, long waitMillis) {
        this.servers = servers;
        this.lifecycle = lifecycle;
        this.startedAt = servers.clock.nanoTime();
        this.waitMillis = waitMillis;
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
                            poll.calls.stream().map(Call::lookup).toList(), poll.waitMillis),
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
        int free = SPARE_POLLS + all / StoredOutcome.MAX_PER_REQUEST - polls.size();
        if (free <= 0) {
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
        long now = elapsedMillis();
        long endsAt = waitMillis == 0 ? now : nextEnd(now, free);
        var poll = new Poll(
                new Exchange(epoch == ANY_EPOCH ? null : new ClusterBinding.Epoch(epoch, null), servers.clock),
                calls,
                endsAt - now,
                endsAt);
        polls.add(poll);
        return poll;
    }

    private long elapsedMillis() {
        return TimeUnit.NANOSECONDS.toMillis(servers.clock.nanoTime() - startedAt);
    }

    /** Returns the end of a poll that starts now, while {@code free} polls may still start. Each duration divides the longer ones. */
    private long nextEnd(long now, int free) {
        long shortest = waitMillis / (long) Math.pow(SHORTENING, SPARE_POLLS - 1);
        long duration = shortest * (long) Math.pow(SHORTENING, Math.min(free, SPARE_POLLS) - 1);
        return (now / duration + 1) * duration;
    }

    private void onEnded(Poll poll, @Nullable ServerReply reply, @Nullable Throwable failure) {
        try {
            if (reply != null) {
                complete(poll.calls, reply.response(), reply.epoch());
            } else if (failure instanceof ClusterBinding.ClusterChangedException) {
                poll.calls.forEach(call -> call.caller.complete(Report.unknown(call.lookup.id())));
            } else {
                poll.calls.forEach(call -> call.caller.completeExceptionally(Objects.requireNonNull(failure)));
            }
        } finally {
            if (requeue(poll, reply != null && hasTimedOut(reply.response()))) {
                startPolls();
            }
        }
    }

    private static boolean hasTimedOut(ProtocolResponse response) {
        return response.failures().isEmpty() && outcomesOf(response).isEmpty();
    }

    /**
     * Returns false if the calls of a poll that has ended should wait for those of another, whose response is under way. Over a
     * slow link, that includes the polls that have ended while this response travelled.
     */
    private synchronized boolean requeue(Poll poll, boolean timedOut) {
        polls.removeIf(other -> other.exchange.equals(poll.exchange));
        pending.addAll(poll.calls);
        long latest = Math.max(poll.endsAt, elapsedMillis());
        return !timedOut || polls.stream().noneMatch(other -> other.endsAt >= poll.endsAt && other.endsAt <= latest);
    }

    private static List<StoredOutcome> outcomesOf(ProtocolResponse response) {
        return !response.results().isEmpty() && response.results().get(0) instanceof Result.LookedUp found
                ? found.outcomes()
                : List.of();
    }

    private void complete(List<Call> calls, ProtocolResponse response, int epoch) {
        List<StoredOutcome> outcomes = outcomesOf(response);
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
