package io.raftqueue.internal.node;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.InvalidRequestException;
import io.raftqueue.RedriveOptions;
import io.raftqueue.RedriveStatus;
import io.raftqueue.internal.model.backend.QueueBackend;
import io.raftqueue.internal.model.command.CancelRedrive;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Redrive;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Rewritten;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.node.async.Calls;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Submits the commands that redrive the dead letters of one queue, and explains their refusals. */
record Redriver(ReplicatedNode node, ReplicatedQueue<?> queue) {
    private static final Set<StoredState> WAITING = Set.of(StoredState.READY, StoredState.DELAYED);

    /** @param authorize gets each queue that the redrive may change, and throws to prevent it */
    RedriveStatus start(RedriveOptions options, Consumer<String> authorize) {
        queue.awaitReadBarrier();
        String name = queue.name();
        String holder = options.includesMoved() ? node.settingValues(name).deadLetterQueue() : null;
        if (holder == null && !options.includesOwn()) {
            throw new IllegalArgumentException(
                    "queue " + name + " has no deadLetterQueue: its dead letters stay in it");
        }
        String target = Objects.requireNonNullElse(options.target(), name);
        var start = new StartRedrive(
                name,
                options.includesOwn(),
                holder,
                target.equals(name),
                List.of(target),
                options.ids(),
                options.error(),
                options.rate(),
                node.clock.currentTimeMillis());
        start.forEachOtherQueue(authorize);
        Result result = Calls.await(queue.propose(start));
        if (result instanceof Result.Redrives started) {
            return new ReportedRedrive(started.redrives().get(0));
        }
        throw refusal(target, result);
    }

    List<RedriveStatus> list() {
        queue.checkOpen();
        return Calls.await(node.backend.redrives(queue.name(), queue.deadline())).stream()
                .<RedriveStatus>map(ReportedRedrive::new)
                .toList();
    }

    @Nullable
    RedriveStatus cancel(long id) {
        queue.checkOpen();
        return id > 0
                        && Calls.await(queue.propose(new CancelRedrive(queue.name(), id)))
                                instanceof Result.Redrives found
                        && !found.redrives().isEmpty()
                ? new ReportedRedrive(found.redrives().get(0))
                : null;
    }

    /** Moves one message back from the dead-letter queue, with another body. Returns false if it does not wait there. */
    boolean returnEdited(String holder, long id, UnaryOperator<MessageBody> edit) {
        queue.checkOpen();
        while (true) { // until the message has moved or is gone: the log may rewrite its body in between
            QueueBackend.Messages found = Calls.await(node.backend.messages(holder, WAITING, id, 1));
            StoredBody stored =
                    found.messages().isEmpty() || found.messages().get(0).id() != id
                            ? null
                            : StoredBody.read(
                                    node.backend,
                                    holder,
                                    found.queueUid(),
                                    WAITING,
                                    found.messages().get(0));
            if (stored == null) {
                return false;
            }
            var edited = new Rewritten(
                    id,
                    stored.message().bodyQueue(),
                    stored.message().body(),
                    edit.apply(Redrive.withoutHistory(stored.body())));
            Result result = Calls.await(
                    queue.propose(new Redrive(holder, found.queueUid(), false, queue.name(), List.of(edited))));
            if (!(result instanceof Result.Requeued requeued)) {
                throw refusal(queue.name(), result);
            } else if (requeued.count() == 1) {
                return true;
            }
        }
    }

    private RuntimeException refusal(String target, Result result) {
        if (!(result instanceof Result.Refused refused)) {
            return node.refusals.of(queue.name(), result);
        }
        return switch (refused.reason()) {
            case NO_SUCH_QUEUE ->
                notRedriven(ErrorCode.NO_SUCH_QUEUE, queue.name(), "there is no queue " + queue.name());
            case QUEUE_REQUIRED ->
                notRedriven(
                        ErrorCode.NO_SUCH_QUEUE,
                        target,
                        "there is no queue " + target + "; create it first, by configuring it");
            case DEAD_LETTER_KIND ->
                notRedriven(
                        ErrorCode.MALFORMED,
                        target,
                        "either both or neither of the source and queue " + target + " must be an SQS FIFO queue");
            default -> node.refusals.of(queue.name(), result);
        };
    }

    private static InvalidRequestException notRedriven(ErrorCode code, @Nullable String queue, String reason) {
        return new InvalidRequestException(ErrorCause.of(code, queue), "nothing was redriven: " + reason);
    }
}
