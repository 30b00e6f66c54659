package io.raftqueue.internal.model.protocol;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NodeOptions;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.model.backend.HeaderSizes;
import io.raftqueue.internal.model.command.CancelMessage;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MetadataLimits;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Unsubscribe;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The permissions and limits that apply to a client's commands. Clients use them too, to build acceptable requests. */
public final class CommandChecks {
    /** The maximum bytes that one command may fetch, unless its first message is larger. */
    public static final long MAX_FETCH_BYTES = 4 << 20;

    private CommandChecks() {}

    public static void check(ClientPermissions permissions, ClientRole role, String queue) {
        if (!permissions.admits(queue, role)) {
            throw notAllowed(role, queue);
        }
    }

    /** Stats are visible with either the receive or the browse role. */
    public static void checkStatsAccess(ClientPermissions permissions, String queue) {
        if (!permissions.admits(queue, ClientRole.RECEIVE, ClientRole.BROWSE)) {
            throw notAllowed(ClientRole.BROWSE, queue);
        }
    }

    private static NotAllowedException notAllowed(ClientRole role, String queue) {
        return new NotAllowedException(
                ErrorCause.of(ErrorCode.NOT_ALLOWED, queue),
                "not applied: this needs role " + role.word() + " for queue " + queue
                        + ", which the client's token does not have; grant it in the access file");
    }

    /**
     * Checks that the client is authorized for the command, and that it is within the limits that a member would
     * enforce.
     */
    public static void check(Command command, ClientPermissions permissions, NodeOptions options) {
        Operation operation = operation(command);
        Operation.Caller caller = (role, queue) -> check(permissions, role, queue);
        operation.authorize(caller, command.queue(), null);
        command.forEachOtherQueue(other -> operation.authorize(caller, command.queue(), other));
        if (command instanceof Command.PutBack) {
            return; // size limits are for new messages: these may be older than a lowered limit
        }
        String violation = MetadataLimits.violation(command);
        if (violation != null) {
            throw new MessageTooLargeException(
                    ErrorCause.of(ErrorCode.TOO_LARGE, command.queue()), "not applied: " + violation);
        }
        long all = 0;
        for (int i = 0; i < command.bodies() && MetadataLimits.hasPayloads(command); i++) {
            int size = command.body(i).size();
            all += size;
            if (size > options.maxMessageBytes() && i >= command.unwrap().bodies()) {
                throw new MessageTooLargeException(
                        ErrorCause.of(ErrorCode.TOO_LARGE, command.queue()),
                        "nothing was acknowledged in queue " + command.queue()
                                + ": a result has " + size + " bytes, more than the " + options.maxMessageBytes()
                                + " that the server accepts; return a reference, or raise its limit");
            } else if (size > options.maxMessageBytes() || all > options.maxBatchBytes()) {
                throw new MessageTooLargeException(
                        ErrorCause.of(ErrorCode.TOO_LARGE, command.queue()),
                        "nothing was sent to queue " + command.queue() + ": "
                                + (size > options.maxMessageBytes()
                                        ? "message " + (i + 1) + " has " + size + " bytes, more than the "
                                                + options.maxMessageBytes()
                                        : "its messages have more than the " + options.maxBatchBytes()
                                                + " bytes together")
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

    /** Estimates the message bytes that this command fetches. */
    public static long estimateBytes(
            Command command, Function<String, @Nullable ReplicatedQueueStats> known, HeaderSizes headers) {
        long max = maxFetchMessages(command);
        ReplicatedQueueStats stats = max == 0 ? null : known.apply(command.queue());
        if (stats == null || stats.depth() == 0) {
            return 0;
        }
        long messages = Math.min(max, stats.depth());
        long one = stats.bytes() / stats.liveMessages();
        long payloads = Math.max(one, Math.min(one * messages, maxFetchBytes(command)));
        return payloads + headers.estimate(command.queue(), messages);
    }

    /** Returns the command, or a copy that fetches fewer messages if their headers may be large. */
    public static Command limited(Command command, HeaderSizes headers) {
        int wanted = (int) maxFetchMessages(command);
        return wanted == 0
                ? command
                : limited(command, headers.limit(command.queue(), wanted, command instanceof DeliveryCommand.Lease));
    }

    /** Returns the command, or a copy that fetches no more than {@code max} messages. */
    public static Command limited(Command command, int max) {
        if (command instanceof Command.Take take && take.max() > max) {
            return new Command.Take(take.queue(), max, take.maxBytes(), take.multiRun());
        }
        return command instanceof DeliveryCommand.Lease lease && lease.max() > max ? lease.withMax(max) : command;
    }

    /** Returns the maximum number of messages that this command fetches. */
    public static long maxFetchMessages(Command command) {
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

    /**
     * Returns the result of a client's command. An administrative command is first written to the audit log with its outcome,
     * unless the client lacked a role, which {@link ClientPermissions#admits} has recorded.
     */
    public static CompletableFuture<Result> audited(
            Command command, CompletableFuture<Result> result, ClientPermissions permissions) {
        if (command.isInternal() || !operation(command).isAdministrative()) {
            return result;
        }
        return result.whenComplete((applied, failure) -> {
            if (!(failure instanceof NotAllowedException)) {
                permissions.audit(describe(command) + describeOutcome(applied, failure));
            }
        });
    }

    private static String describeOutcome(@Nullable Result applied, @Nullable Throwable failure) {
        if (failure != null && ClientFailure.of(Causes.unwrap(failure)).kind() == ClientFailure.Kind.UNKNOWN) {
            return " outcome unknown";
        }
        return failure != null || applied instanceof Result.Refused ? " failed" : "";
    }

    private static String describe(Command command) {
        var text = new StringBuilder(command.getClass().getSimpleName() + " " + command.queue());
        if (command instanceof Subscribe || command instanceof Unsubscribe) {
            command.forEachOtherQueue(subscriber -> text.append(' ').append(subscriber));
        } else if (command instanceof CancelMessage cancel) {
            text.append(' ').append(cancel.id());
        }
        return text.toString();
    }

    /** Returns the role that a client needs for the command's queue. */
    public static ClientRole role(Command command) {
        return operation(command).role();
    }

    private static Operation operation(Command command) {
        if (command.isInternal()) {
            throw new IllegalArgumentException("only members may submit this command");
        } else if (command instanceof Command.Take
                || command instanceof Command.PutBack
                || command instanceof DeliveryCommand.Lease
                || command instanceof DeliveryCommand.SettleCommand) {
            return Operation.RECEIVE;
        } else if (command instanceof CancelMessage) {
            return Operation.CANCEL;
        } else if (command instanceof Command.Configure) {
            return Operation.CONFIGURE;
        } else if (command instanceof Subscribe subscribe) {
            return subscribe.converts() ? Operation.CONVERT : Operation.SUBSCRIBE;
        } else if (command instanceof Unsubscribe) {
            return Operation.SUBSCRIBE;
        }
        return command instanceof Command.Send
                        || command instanceof Command.SendAll
                        || command instanceof SendingCommand
                ? Operation.SEND
                : Operation.MANAGE;
    }
}
