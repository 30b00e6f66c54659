package io.raftqueue.internal.client;

import io.raftqueue.internal.client.http.Standby;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.protocol.CommandChecks;
import io.raftqueue.internal.model.protocol.Protocol;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A sequence of calls that are applied in order, through one session. Queued calls are batched into requests. If the
 * cluster is far away or the requests are large, several are in flight at once. Not thread-safe, except for
 * {@link #resolved}.
 */
final class Lane {
    static final long NEVER = Long.MAX_VALUE;

    private static final long MAX_LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private static final int MAX_LIGHT_CALLS = 3;
    private static final int MAX_REQUESTS_OF_SLOW_HANDLERS = 3;

    final ArrayDeque<CommandCall> waiting = new ArrayDeque<>();
    final ArrayDeque<LaneRequest> inFlight = new ArrayDeque<>();
    final LaneSession session = new LaneSession();
    final RequestSize size = new RequestSize();

    /** Signalled when a request may be ready to send. */
    final Condition ready;

    /** Signalled when a request in flight changes its stage, or ends. */
    final Condition progress;

    /** The threads that serve this lane. Those without a request in flight are waiting for the next one. */
    int senders;

    /** The threads that wait for the next response, newest first. One counts as a sender once it has a request. */
    final ArrayDeque<LaneReader> readers = new ArrayDeque<>();

    private final Servers servers;
    private long waitingBytes;
    private long lastSequence;
    private volatile long resolved;

    /** The first call that was given up and could still be applied, until a fence rules that out. */
    private @Nullable CommandCall unfenced;

    /** Whether a request in flight has failed. No other starts until all have ended. */
    private boolean failing;

    private int consecutiveRollbacks;
    private long retryAt;
    private long lastSentAt;

    /** The number of calls to wait for, until {@link #lingerDeadline}. */
    private int expected = 1;

    /** The number of calls that the latest caller submitted together. */
    private int submitted = 1;

    private long lingerDeadline;
    private long respondedAt;

    /** For how many more responses the lane serves slow handlers; see {@link #onSubmitted}. */
    private int slowResponses;

    Lane(Servers servers, Condition ready, Condition progress) {
        this.servers = servers;
        this.ready = ready;
        this.progress = progress;
        this.retryAt = servers.clock.nanoTime();
        this.lingerDeadline = retryAt;
        this.respondedAt = retryAt;
    }

    /** The calls up to this sequence number have been applied, or never will be. */
    long resolved() {
        return resolved;
    }

    /** A measure of how long a new call would wait. */
    long load() {
        return waitingBytes + inFlight.size() * size.limit() + (unfenced == null ? 0 : 1);
    }

    boolean isIdle() {
        return waiting.isEmpty() && inFlight.isEmpty();
    }

    boolean isFailing() {
        return failing;
    }

    boolean needsFence() {
        return unfenced != null;
    }

    void add(CommandCall call) {
        call.sequence = ++lastSequence;
        waiting.add(call);
        waitingBytes += call.size;
    }

    /**
     * Records a call that was submitted as one of this many. A worker that submits its acks with its next lease is idle until the
     * response. If it has missed the linger, its kind gains nothing from one, and would wait for the request in flight as well.
     */
    void onSubmitted(CommandCall call, int together, long now) {
        submitted = together;
        if (together > 1
                && call.command instanceof DeliveryCommand.Lease lease
                && lease.max() == 1
                && !inFlight.isEmpty()
                && now - respondedAt > MAX_LINGER_NANOS) {
            slowResponses = MAX_REQUESTS_OF_SLOW_HANDLERS;
        }
    }

    /** Whether the call that was just added can change {@link #nanosUntilReady}. Saves a wake-up for each call. */
    boolean isAffectedBy(CommandCall added) {
        return waiting.size() == expected
                || (waiting.size() == 1 && (senders == 0 || !inFlight.isEmpty()))
                || (isFull() && waitingBytes - added.size < size.limit());
    }

    private boolean isFull() {
        return waitingBytes >= size.limit();
    }

    /**
     * Returns the time until the next request should be sent, or {@link #NEVER} if that depends on another event.
     *
     * @param othersWait whether calls are waiting in any lane; they may depend on a fence of this one
     */
    long nanosUntilReady(CallOrder order, boolean othersWait, long now) {
        CommandCall first = waiting.peek();
        if (unfenced != null) {
            return inFlight.isEmpty() && othersWait ? Math.max(0, retryAt - now) : NEVER;
        } else if (first == null || !order.maySend(first)) {
            return NEVER;
        } else if (!inFlight.isEmpty()) {
            return nanosUntilPipelined(first, now);
        } else if (retryAt - now > 0) {
            return retryAt - now;
        }
        return waiting.size() >= expected || isFull() ? 0 : Math.max(0, lingerDeadline - now);
    }

    private long nanosUntilPipelined(CommandCall first, long now) {
        boolean full = isFull();
        LaneRequest previous = inFlight.getLast();
        boolean light = first.isSend() && previous.calls.size() <= MAX_LIGHT_CALLS;
        int max = servers.roundTrips.maxInFlight(full, light, now);
        if (slowResponses > 0) {
            max = Math.max(
                    max, Math.min(MAX_REQUESTS_OF_SLOW_HANDLERS, servers.roundTrips.maxInFlight(full, true, now)));
        }
        if (inFlight.size() >= max
                || failing
                || previous.calls.isEmpty()
                || previous.exchange.server != servers.current()
                || !servers.protocol().canStartAt(session.positionOf(first))
                || !session.isOpen(servers.binding.epoch().number())
                || session.positionOf(first) >= ClientCommand.MAX_COMMANDS_PER_REQUEST) {
            return NEVER;
        }
        return full ? 0 : Math.max(0, lastSentAt + servers.roundTrips.nanos() / max - now);
    }

    /**
     * Whether only the latest caller's calls wait, are small and need no fence, so that it can write them for the newest reader.
     * A lone ack would leave without the lease that usually follows it, and an interrupted caller would close the connection.
     */
    boolean isWritableByCaller(CallOrder order, long now) {
        return hasReader(servers.current())
                && inFlight.isEmpty()
                && waiting.size() == submitted
                && (submitted > 1 || waiting.element().isSend())
                && !Thread.currentThread().isInterrupted()
                && waitingBytes <= Standby.MAX_BODY_BYTES
                && session.isOpen(servers.binding.epoch().number())
                && nanosUntilReady(order, false, now) == 0;
    }

    private boolean hasReader(int server) {
        return !readers.isEmpty() && readers.element().server == server;
    }

    /**
     * A caller often calls again before its reader has returned from the callback, which may also block. So two readers take
     * turns. Only a thread whose last request came from a caller's write stays as the second, because it costs a connection.
     */
    boolean needsReader(int server, boolean wasReader) {
        return !hasReader(server) || (wasReader && readers.size() == 1);
    }

    /** Whether nothing is queued or in flight, and the next caller need not wait for others. */
    boolean expectsLoneCall() {
        return isIdle() && expected <= submitted && unfenced == null;
    }

    /** Whether a sender should stay although nothing is ready, because callers are about to call again. */
    long nanosToLinger(long now) {
        long remaining = inFlight.isEmpty() ? lingerDeadline - now : 0;
        expected = remaining > 0 ? expected : 1;
        return remaining;
    }

    /** Removes the first waiting call if its caller has gone and it may leave the order; otherwise returns null. */
    @Nullable
    CommandCall pollDone(CallOrder order) {
        return pollIf(order, CommandCall::isDone);
    }

    /** Like {@link #pollDone}, for a call that the server is too old for. */
    @Nullable
    CommandCall pollUnsupported(CallOrder order) {
        return pollIf(order, call -> servers.cannotDecode(call.command));
    }

    private @Nullable CommandCall pollIf(CallOrder order, Predicate<CommandCall> unsendable) {
        CommandCall first = waiting.peek();
        if (first == null || !unsendable.test(first) || !order.maySend(first)) {
            return null;
        }
        removeFirst();
        updateResolved();
        return first;
    }

    private CommandCall removeFirst() {
        CommandCall first = waiting.remove();
        waitingBytes -= first.size;
        return first;
    }

    /**
     * Starts the next request, when {@link #nanosUntilReady} is 0. Returns null if the first caller has just gone.
     *
     * <p>A new session is opened by a fence, because the cluster cannot tell a retry of request 1 from a new session
     * once it has evicted the old one.
     */
    @Nullable
    LaneRequest start(CallOrder order, long now) {
        ClusterBinding.Epoch epoch = servers.binding.epoch();
        Protocol protocol = servers.protocol();
        boolean opens = protocol.opensSessionsWithFence() && !session.isOpen(epoch.number());
        LaneRequest previous = inFlight.peekLast();
        LaneRequest next;
        if (previous != null && previous.epoch != epoch.number()) {
            return null;
        } else if (previous == null && (unfenced != null || opens)) {
            session.nextRequest(epoch.number());
            next = LaneRequest.fence(
                    servers.clock, epoch, session, (unfenced == null ? waiting.element() : unfenced).command);
        } else {
            CommandCall first = waiting.element();
            boolean resumes = session.hasNumbered(first, epoch.number()) && protocol.canStartAt(first.position);
            if (previous == null && !resumes) {
                session.nextRequest(epoch.number());
            }
            List<CommandCall> calls = pack(order);
            if (calls.isEmpty()) {
                return null;
            }
            next = LaneRequest.of(servers.clock, epoch, session, calls, previous);
        }
        next.exchange.server = previous == null ? servers.current() : previous.exchange.server;
        inFlight.add(next);
        lastSentAt = now;
        expected = 1;
        return next;
    }

    private List<CommandCall> pack(CallOrder order) {
        List<CommandCall> packed = new ArrayList<>(Math.min(waiting.size(), ClientCommand.MAX_COMMANDS_PER_REQUEST));
        long bytes = 0;
        long responseBytes = 0;
        for (CommandCall call = waiting.peek(); call != null; call = waiting.peek()) {
            int position = session.positionOf(call);
            bytes += call.size;
            responseBytes += call.responseBytes;
            boolean fits = packed.isEmpty()
                    || (position == packed.get(0).position + packed.size()
                            && bytes <= size.limit()
                            && responseBytes <= CommandChecks.MAX_FETCH_BYTES);
            if (!fits
                    || position >= ClientCommand.MAX_COMMANDS_PER_REQUEST
                    || !order.maySend(call)
                    || servers.cannotDecode(call.command)
                    || !call.tryBegin()) {
                break;
            }
            session.number(call);
            packed.add(removeFirst());
        }
        return packed;
    }

    void onAttemptFailed() {
        failing = true;
    }

    /** Queues the calls of all requests in flight again. None of them was applied. */
    void rollBack(boolean backOff, long now) {
        for (LaneRequest last = inFlight.pollLast(); last != null; last = inFlight.pollLast()) {
            last.stage = LaneRequest.Stage.ROLLED_BACK;
            for (int i = last.calls.size() - 1; i >= 0; i--) {
                CommandCall call = last.calls.get(i);
                if (call.requeue()) {
                    waiting.addFirst(call);
                    waitingBytes += call.size;
                }
            }
        }
        failing = false;
        retryAt = backOff ? now + servers.backoffNanos(++consecutiveRollbacks) : now;
        updateResolved();
    }

    /** Records the outcome of the oldest request in flight, before its callers learn it. */
    void resolve(LaneRequest oldest, boolean mayStillBeApplied) {
        if (mayStillBeApplied) {
            unfenced = unfenced == null ? oldest.calls.get(0) : unfenced;
            size.onTrouble(oldest.bytes);
        } else if (unfenced == null) {
            resolved = oldest.calls.get(oldest.calls.size() - 1).sequence;
        }
    }

    void onFenced() {
        unfenced = null;
    }

    /** Removes the waiting calls at the head that a server would reject like this command. */
    List<CommandCall> removeLike(Command rejected, CallOrder order) {
        List<CommandCall> removed = new ArrayList<>();
        for (CommandCall call = waiting.peek();
                call != null
                        && order.maySend(call)
                        && call.command.queue().equals(rejected.queue())
                        && CommandChecks.role(call.command) == CommandChecks.role(rejected);
                call = waiting.peek()) {
            removed.add(removeFirst());
        }
        return removed;
    }

    /**
     * Ends the oldest request in flight, and sets the linger time. A request costs far more than a command, and callers
     * often call again right after a response, so the next request waits for them for up to half the last round trip.
     * Otherwise they would alternate with the callers that are already queued.
     *
     * @param queuedBefore the number of waiting calls before its callers were completed
     */
    void end(LaneRequest oldest, int queuedBefore, long tookNanos, long now) {
        inFlight.remove();
        failing &= !inFlight.isEmpty();
        consecutiveRollbacks = 0;
        expected = Math.max(1, Math.min(ClientCommand.MAX_COMMANDS_PER_REQUEST, queuedBefore + oldest.calls.size()));

        respondedAt = now;
        lingerDeadline = slowResponses > 0 ? now : now + Math.min(MAX_LINGER_NANOS, tookNanos / 2);
        slowResponses = Math.max(0, slowResponses - 1);
        updateResolved();
    }

    private void updateResolved() {
        if (unfenced == null && inFlight.isEmpty()) {
            resolved = waiting.isEmpty() ? lastSequence : waiting.element().sequence - 1;
        }
    }
}
