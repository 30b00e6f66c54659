package io.raftqueue.internal.client;

import io.raftqueue.NotAllowedException;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.ClientRequest.Resolve.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the cluster what became of the positions of rejected calls. Release 0.3.0 has no {@link ClientRequest.Resolve}, so it
 * gets ordinary commands that change nothing: any command returns the result that its position already has.
 */
final class OutcomeQuery {
    private static final Logger LOG = LoggerFactory.getLogger(OutcomeQuery.class);
    private static final int MAX_ATTEMPTS = 5;
    private static final long UID_OF_NO_QUEUE = Long.MAX_VALUE;

    private final Servers servers;
    private final LaneRequest request;
    private final BooleanSupplier wanted;

    /** Those with results, which carry the messages that another copy has fetched. */
    private final List<ServerReply> replies = new ArrayList<>(1);

    private boolean lacksRole;

    OutcomeQuery(Servers servers, LaneRequest request, BooleanSupplier wanted) {
        this.servers = servers;
        this.request = request;
        this.wanted = wanted;
    }

    /** Tells the rejections their outcomes, and returns the responses that had them. Blocks. */
    List<ServerReply> resolve(Rejections rejections) {
        List<Position> own = rejections.positions(true);
        List<Position> granted = rejections.positions(false);
        boolean older = !servers.canResolve();
        List<@Nullable Result> results = new ArrayList<>();
        while (results.size() < own.size()) {
            int from = results.size();
            int to = older ? endOfConsecutive(own, from) : own.size();
            ServerReply reply = send(toRequest(own.subList(from, to), older));
            if (reply == null && lacksRole) {
                reply = send(toRequest(granted.subList(from, to), older));
            }
            if (reply == null) {
                break;
            }
            replies.add(reply);
            for (int i = from; i < to; i++) {
                Result result =
                        Objects.requireNonNull(reply.response().results().get(i - from));
                results.add(older && changedNothing(result, own.get(i)) ? new Result.Done() : result);
            }
        }
        rejections.onResolved(results);
        return replies;
    }

    private static int endOfConsecutive(List<Position> positions, int from) {
        int to = from + 1;
        while (to < positions.size()
                && positions.get(to).index() == positions.get(to - 1).index() + 1) {
            to++;
        }
        return to;
    }

    private ClientRequest toRequest(List<Position> positions, boolean older) {
        if (!older) {
            return new ClientRequest.Resolve(request.session, request.request, positions);
        }
        List<Command> noOps = positions.stream().map(this::noOp).toList();
        var batch =
                new CommandBatch(CommandCodec.level(noOps), new UUID(0, request.session), 0, request.request, noOps);
        return new ClientRequest.Apply(batch, positions.get(0).index(), 0);
    }

    private Command noOp(Position position) {
        if (position.role() == ClientRole.SEND) {
            return new SendingCommand.Cancel(position.queue(), UUID.randomUUID().toString());
        }
        var deliveries = LongStream.rangeClosed(1, deliveriesAt(position))
                .mapToObj(id -> new DeliveryCommand.Delivery(id, 1))
                .toList();
        return new DeliveryCommand.Ack(position.queue(), UID_OF_NO_QUEUE, deliveries);
    }

    /** A no-op settles as many deliveries as the call, so their results are equal only if the call changed nothing either. */
    private int deliveriesAt(Position position) {
        Command command = request.calls.get(position.index() - request.calls.get(0).position).command;
        return command instanceof DeliveryCommand.SettleCommand settle
                ? settle.deliveries().size()
                : 1;
    }

    private boolean changedNothing(Result result, Position position) {
        return result.equals(new Result.Cancelled(0, 0))
                || (result instanceof Result.Settled settled && settled.stale().size() == deliveriesAt(position));
    }

    /** Tries a few times, because a node that had no capacity for the calls may have none for the question either. */
    private @Nullable ServerReply send(ClientRequest question) {
        var exchange = new Exchange(request.exchange.epoch, servers.clock);
        lacksRole = false;
        while (wanted.getAsBoolean()) {
            try {
                ServerReply reply = servers.attempt(exchange, question);
                var failures = reply.response().failures().values();
                if (failures.isEmpty()) {
                    return reply;
                }
                lacksRole = failures.stream().anyMatch(failure -> failure.exception() instanceof NotAllowedException);
            } catch (AttemptFailure e) {
                LOG.debug("a request for the outcome of rejected calls failed", e);
            } catch (RuntimeException e) {
                LOG.debug("the outcome of rejected calls remains unknown", e);
                break;
            }
            if (lacksRole || exchange.attempts >= MAX_ATTEMPTS) {
                break;
            }
            exchange.backOff(servers.backoffNanos(exchange.attempts));
        }
        return null;
    }
}
