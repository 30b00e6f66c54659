package io.raftqueue.internal.client;

import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.CommandChecks;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** One request of a lane, while it is in flight: either calls at consecutive positions, or a fence. */
final class LaneRequest {
    /** A fetch is given up only once it is clear that this request, and not the cluster, is the problem. */
    private static final int MAX_ISOLATED_FAILURES = 3;

    /** What is known about it. Accessed under the lock of {@link RequestSender}. */
    enum Stage {
        FIRST_ATTEMPT,
        /** No attempt has been or will be applied, so its calls can be queued again. */
        NOT_APPLIED,
        /** It has a final outcome, or may have been applied. */
        ATTEMPTED,
        /** Its calls were queued again. */
        ROLLED_BACK
    }

    final Exchange exchange;
    final int epoch;
    final long session;
    final long request;
    final LaneSession.@Nullable Grant grant;
    private final int firstPosition;

    /** Empty for a fence. */
    final List<CommandCall> calls;

    /** For a fence, the command whose role and queue authorize it. */
    final @Nullable Command fenceFor;

    final long bytes;

    /** See {@link ClientRequest.Apply#after}. */
    private final int after;

    Stage stage = Stage.FIRST_ATTEMPT;

    /** Whether a node rejected it because it had not seen the previous request. Used on the sending thread. */
    boolean outOfOrder;

    private LaneRequest(
            Clock clock,
            ClusterBinding.Epoch epoch,
            LaneSession numbers,
            List<CommandCall> calls,
            @Nullable Command fenceFor,
            int after) {
        this.exchange = new Exchange(epoch, clock);
        this.epoch = epoch.number();
        this.session = numbers.id();
        this.request = numbers.request();
        this.firstPosition = calls.isEmpty() ? 0 : calls.get(0).position;
        this.grant = numbers.grant;
        this.calls = calls;
        this.fenceFor = fenceFor;
        this.after = after;
        long sum = 0;
        for (CommandCall call : calls) {
            sum += call.size;
        }
        this.bytes = sum;
    }

    /** @param previous the request in flight before it, if any */
    static LaneRequest of(
            Clock clock,
            ClusterBinding.Epoch epoch,
            LaneSession numbers,
            List<CommandCall> calls,
            @Nullable LaneRequest previous) {
        return new LaneRequest(
                clock,
                epoch,
                numbers,
                calls,
                null,
                previous == null ? 0 : previous.firstPosition + previous.calls.size());
    }

    static LaneRequest fence(Clock clock, ClusterBinding.Epoch epoch, LaneSession numbers, Command fenceFor) {
        return new LaneRequest(clock, epoch, numbers, List.of(), fenceFor, 0);
    }

    /** Builds the next attempt. A retry starts only after the previous request has ended. */
    ClientRequest toClientRequest() {
        if (fenceFor != null) {
            return new ClientRequest.Fence(session, request, CommandChecks.role(fenceFor), fenceFor.queue());
        }
        List<Command> commands = new ArrayList<>(calls.size());
        calls.forEach(call -> commands.add(ClusterEpochs.untag(call.command, epoch)));
        return new ClientRequest.Apply(
                new CommandBatch(CommandCodec.level(commands), new UUID(0, session), 0, request, commands),
                firstPosition,
                exchange.attempts == 0 ? after : 0);
    }

    /** Whether nobody needs its result any more. */
    boolean isUnwanted() {
        return !calls.isEmpty() && calls.stream().allMatch(call -> call.caller.isDone() && !call.holdsMessages());
    }

    /** Whether to stop retrying. Called on the sending thread. */
    boolean shouldGiveUp() {
        return isUnwanted()
                || (exchange.isolatedFailures >= MAX_ISOLATED_FAILURES
                        && calls.stream().allMatch(call -> call.caller.isDone() || call.returnsMessages()));
    }

    /** Returns what a response reveals about the session, or null if nothing. */
    static LaneSession.@Nullable State sessionState(ServerReply reply) {
        LaneSession.State state = null;
        for (Result result : reply.response().results()) {
            if (result != null && !isRefusal(result, Result.Refusal.NO_SUCH_SESSION)) {
                return LaneSession.State.OPEN;
            }
            state = result == null ? state : LaneSession.State.EXPIRED;
        }
        return state;
    }

    static boolean isRefusal(Result result, Result.Refusal reason) {
        return result instanceof Result.Refused refused && refused.reason() == reason;
    }

    /** Whether the cluster no longer has the result of the position. */
    static boolean isForgotten(Result result) {
        return isRefusal(result, Result.Refusal.NO_SUCH_SESSION) || isRefusal(result, Result.Refusal.REQUEST_OVER);
    }

    /** @param results those of the response; empty if the request was rejected as a whole */
    void complete(List<@Nullable Result> results, Rejections rejections) {
        for (int i = 0; i < calls.size(); i++) {
            CommandCall call = calls.get(i);
            Result own = i < results.size() ? results.get(i) : null;
            Result result = own == null ? rejections.result(i) : own;
            RuntimeException failure = own == null ? rejections.failure(i) : null;
            if (failure != null) {
                call.failFinally(failure);
            } else if (result == null) {
                call.fail(new IllegalStateException("a server omitted a result"));
            } else if (isForgotten(result)) {
                call.failFinally(new OutcomeUnknownException("outcome unknown: it was sent " + exchange.attempts
                        + " times, and the cluster no longer has its result; it may have been applied"));
            } else if (isRefusal(result, Result.Refusal.PASSED_OVER)) {
                call.fail(CommandChecks.skippedException());
            } else {
                Result tagged = ClusterEpochs.tag(result, epoch);
                if (!call.caller.complete(tagged)) {
                    call.completeLate(tagged);
                }
            }
        }
    }

    /** Fails the calls of a request that has no response. */
    void fail(RuntimeException cause) {
        calls.forEach(call -> call.failFinally(cause));
    }

    /** Returns the exception for its calls when the client stops sending it. */
    RuntimeException abandoned(String reason) {
        return exchange.maybeApplied
                ? new OutcomeUnknownException("outcome unknown: " + reason + "; it may have been applied")
                : new NoLeaderException("not applied: " + reason + "; retry is safe");
    }
}
