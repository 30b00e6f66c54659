package io.raftqueue.internal.client;

import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.client.LaneSession.Grant;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The rejected calls of a request, by their index in it. A rejection describes one copy of the request, and a proxy may have
 * sent several. Behind a proxy, or when a full node refuses a retry, the client therefore asks
 * the cluster what became of their positions.
 */
final class Rejections {
    private final LaneRequest request;
    private final Map<Integer, RuntimeException> failures = new TreeMap<>();
    private final Map<Integer, Result> appliedElsewhere = new HashMap<>();
    private boolean inDoubt;

    /** Collects the calls that a node has rejected in its response. */
    Rejections(LaneRequest request, ProtocolResponse response) {
        this.request = request;
        for (int i = 0; i < request.calls.size() && !response.failures().isEmpty(); i++) {
            ClientFailure failure = response.failures().get(response.results().isEmpty() ? 0 : i);
            if (failure != null) {
                failures.put(i, failure.exception());
            }
        }
    }

    /** Collects all calls of a request that was rejected with an HTTP status. */
    Rejections(LaneRequest request, RuntimeException failure) {
        this.request = request;
        for (int i = 0; i < request.calls.size(); i++) {
            failures.put(i, failure);
        }
    }

    boolean isEmpty() {
        return failures.isEmpty();
    }

    /** Whether another copy of a rejected call may have been applied, or still be on its way. */
    boolean isInDoubt() {
        return inDoubt;
    }

    /** Returns the exception for this call, or null if it has a result. */
    @Nullable
    RuntimeException failure(int call) {
        return failures.get(call);
    }

    /** Returns the result of another copy of this call, or null. */
    @Nullable
    Result result(int call) {
        return appliedElsewhere.get(call);
    }

    /**
     * @param ownRoles whether the client has the role for each call, as far as it knows. Otherwise it asks about a forbidden
     *     call with the role that opened the session
     */
    List<ClientRequest.Resolve.Position> positions(boolean ownRoles) {
        List<ClientRequest.Resolve.Position> positions = new ArrayList<>();
        failures.forEach((index, failure) -> {
            CommandCall call = request.calls.get(index);
            Grant grant = ownRoles || request.grant == null || !(failure instanceof NotAllowedException)
                    ? Grant.neededFor(call.command)
                    : request.grant;
            positions.add(new ClientRequest.Resolve.Position(call.position, grant.role(), grant.queue()));
        });
        return positions;
    }

    /** Whether a retry was refused for capacity, which its own first attempt may have used up. */
    boolean isRetryWithoutCapacity() {
        return request.exchange.maybeApplied
                && failures.values().stream()
                        .allMatch(each -> each instanceof OverloadedException || each instanceof StorageFullException);
    }

    /** Without a proxy, only the client's own earlier attempts can have been applied. */
    void onDirectConnection() {
        if (request.exchange.maybeApplied) {
            failures.replaceAll((index, failure) -> Server.rejectedOnRetry(String.valueOf(failure.getMessage())));
        }
    }

    /** @param resolved the results of the {@link #positions}, as far as they are known */
    void onResolved(List<@Nullable Result> resolved) {
        Iterator<@Nullable Result> results = resolved.iterator();
        for (var each = failures.entrySet().iterator(); each.hasNext(); ) {
            Map.Entry<Integer, RuntimeException> call = each.next();
            Result result = results.hasNext() ? results.next() : null;
            if (result == null || LaneRequest.isForgotten(result)) {
                if (request.exchange.maybeApplied
                        || !needsNoProof(request.calls.get(call.getKey()).command, call.getValue())) {
                    inDoubt = true;
                    call.setValue(new OutcomeUnknownException(
                            "outcome unknown: it was rejected, but an earlier attempt or the copy of a proxy may have been applied ("
                                    + String.valueOf(call.getValue().getMessage())
                                            .replace("not applied: ", "") + ")"));
                }
            } else if (!showsNeverApplied(result)) {
                appliedElsewhere.put(call.getKey(), result);
                each.remove();
            }
        }
    }

    /**
     * Whether the client itself reacts to the rejection, in a way that is safe after another copy: it repeats a put-back, and a
     * nack without its error text. A size limit is the same for every copy.
     */
    private static boolean needsNoProof(Command command, RuntimeException failure) {
        return command instanceof Command.PutBack
                || (command instanceof DeliveryCommand.Nack
                        && command.bodies() > 0
                        && failure instanceof StorageFullException)
                || failure instanceof MessageTooLargeException;
    }

    /** Whether the position was skipped or holds a no-op, whose result depends on whether its queue exists. */
    private static boolean showsNeverApplied(Result resolved) {
        return resolved instanceof Result.Done
                || LaneRequest.isRefusal(resolved, Result.Refusal.NO_SUCH_QUEUE)
                || LaneRequest.isRefusal(resolved, Result.Refusal.PASSED_OVER);
    }
}
