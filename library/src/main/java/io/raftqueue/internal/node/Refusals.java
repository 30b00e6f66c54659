package io.raftqueue.internal.node;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.InvalidRequestException;
import io.raftqueue.KeyReusedException;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NodeListener;
import io.raftqueue.OverloadedException;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueSettings;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.text.ReleasedPhrase;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.StartRedrive;
import io.raftqueue.internal.model.command.TopicRefusals;
import java.util.List;

/** Turns the state machine's refusals into exceptions that state the cause and the remedy. */
final class Refusals {
    private final ReplicatedNode node;
    private final NodeListener listeners;

    /** @param listeners are told when a queue is full */
    Refusals(ReplicatedNode node, NodeListener listeners) {
        this.node = node;
        this.listeners = listeners;
    }

    /**
     * @param number see {@link Payloads#describe}
     */
    IllegalArgumentException expiresBeforeDelivery(String queue, int number) {
        QueueSettings defaults = node.settings(queue);
        return new InvalidRequestException(
                ErrorCause.of(ErrorCode.EXPIRES_BEFORE_DELIVERY, queue),
                "nothing was sent to queue " + queue
                        + ": " + Payloads.describe(number, "a message")
                        + ReleasedPhrase.EXPIRES_BEFORE_DELIVERY
                        + "after its time to live, before it can be received after its delay; both"
                        + " count from the send, and are the queue's (" + TimeText.of(defaults.timeToLive()) + " and "
                        + TimeText.of(defaults.delay())
                        + ") unless the send sets them: use a longer time to live or a shorter delay");
    }

    /** Returns the exception for a command that the state machine rejected. */
    RaftQueueException of(String queue, Result result) {
        if (!(result instanceof Result.Refused refused)) {
            throw new IllegalStateException("queue " + queue + " returned an unexpected result: " + result);
        }
        if (refused.queue() != null) {
            return ofTopic(queue, refused.queue(), refused);
        }
        int number = refused.at() + 1;
        return switch (refused.reason()) {
            case QUEUE_FULL -> {
                ErrorCause cause = whatIsFull(queue, refused);
                yield cause.tenant() == null ? queueFull(queue, cause) : tenantFull(queue, cause);
            }
            case TOO_MANY_QUEUES ->
                new QueueFullException(
                        ErrorCause.of(ErrorCode.TOO_MANY_QUEUES, queue),
                        "queue " + queue + " was not created: the maximum is "
                                + ReplicatedQueueStats.MAX_QUEUES + " queues, or "
                                + ReplicatedQueueStats.DEFAULT_MAX_QUEUES
                                + " while a member runs an older release; delete one");
            case KEY_REUSED ->
                new KeyReusedException(
                        ErrorCause.of(ErrorCode.KEY_REUSED, queue),
                        "nothing was sent to queue " + queue
                                + ": " + (number == 0 ? "its key" : "the key of " + Payloads.describe(number, ""))
                                + " belongs to a message with different content, sent within the deduplication window of "
                                + TimeText.of(node.settings(queue).deduplicationWindow()));
            case TOO_MANY_KEYS ->
                new OverloadedException(
                        ErrorCause.of(ErrorCode.TOO_MANY_KEYS, queue),
                        "not applied: nothing was sent to queue " + queue
                                + ": the limit on idempotency keys is reached, and this queue has used up its share of them; send without a key, shorten its deduplicationWindow, or retry when older keys have expired");
            case TOO_MANY_REDRIVES ->
                new OverloadedException(
                        ErrorCause.of(ErrorCode.TOO_MANY_REDRIVES, queue),
                        "not applied: queue " + queue + " already has " + StartRedrive.MAX_RUNNING
                                + " running redrives; wait for the end of one, or cancel one");
            case EXPIRES_FIRST -> throw expiresBeforeDelivery(queue, number);
            case TOO_LARGE ->
                new MessageTooLargeException(
                        ErrorCause.of(ErrorCode.TOO_LARGE, queue),
                        "nothing was sent: " + Payloads.describe(number, "the message")
                                + " is larger than the " + node.settings(queue).maxMessageBytes() + " bytes that queue "
                                + queue
                                + " accepts (its setting maxMessageBytes); send a reference, or raise the limit");
            case NO_SUCH_QUEUE,
                    LEASED,
                    NO_SUCH_SESSION,
                    IS_DEAD_LETTER,
                    REQUEST_OVER,
                    PASSED_OVER,
                    QUEUE_REQUIRED,
                    QUEUE_EXISTS,
                    FIFO_FIXED,
                    TOO_MANY_LABELS,
                    NO_DEAD_LETTER_QUEUE,
                    DEAD_LETTER_KIND,
                    DEAD_LETTER_CYCLE,
                    IS_TOPIC,
                    IS_SUBSCRIBER,
                    GETS_DEAD_LETTERS,
                    IN_USE,
                    TOO_MANY_SUBSCRIBERS,
                    TOO_MANY_COPIES ->
                throw new IllegalStateException(
                        "the caller must handle " + refused.reason() + " of queue " + queue + " itself");
        };
    }

    private RaftQueueException ofTopic(String topic, String other, Result.Refused refused) {
        String text = TopicRefusals.describe(topic, refused);
        return switch (refused.reason()) {
            case QUEUE_FULL -> {
                listeners.queueFull(other);
                yield QueueFullException.ofSubscriber(whatIsFull(other, refused), text);
            }
            case TOO_LARGE, TOO_MANY_COPIES ->
                new MessageTooLargeException(ErrorCause.of(ErrorCode.TOO_LARGE, other), text);
            case EXPIRES_FIRST ->
                throw new InvalidRequestException(ErrorCause.of(ErrorCode.EXPIRES_BEFORE_DELIVERY, other), text);
            case IN_USE -> throw new InvalidRequestException(ErrorCause.of(ErrorCode.QUEUE_IN_USE, other), text);
            case TOO_MANY_SUBSCRIBERS ->
                throw new InvalidRequestException(ErrorCause.of(ErrorCode.TOO_MANY_SUBSCRIBERS, other), text);
            case IS_TOPIC, IS_SUBSCRIBER, GETS_DEAD_LETTERS ->
                throw new InvalidRequestException(ErrorCause.of(ErrorCode.QUEUE_CYCLE, other), text);
            default -> throw new InvalidRequestException(ErrorCause.of(ErrorCode.MALFORMED, other), text);
        };
    }

    /** Returns the exception for an ack whose sends the state machine rejected. */
    RaftQueueException ofAck(String queue, long id, List<SendingCommand.TargetedSend> sends, Result.Refused refused) {
        String acked = "message " + id + " of queue " + queue;
        if (refused.reason() == Result.Refusal.KEY_REUSED) {
            return new KeyReusedException(
                    ErrorCause.of(ErrorCode.KEY_REUSED, queue),
                    acked + " was already acknowledged with different sends: only those were sent");
        }
        String target = sends.get(Math.max(0, refused.at())).queue();
        boolean full = refused.reason() == Result.Refusal.QUEUE_FULL;
        if (refused.namesCause() || !(full || refused.reason() == Result.Refusal.TOO_MANY_QUEUES)) {
            return of(target, refused);
        }
        // While a member runs an older release, the result does not say which of the sends was refused.
        boolean known = refused.at() >= 0
                || sends.stream().allMatch(send -> send.queue().equals(target));
        return new QueueFullException(
                ErrorCause.of(full ? ErrorCode.QUEUE_FULL : ErrorCode.TOO_MANY_QUEUES, known ? target : null),
                acked
                        + " was not acknowledged, and nothing was sent: one of the target queues is full, or there are too many queues");
    }

    private ErrorCause whatIsFull(String queue, Result.Refused refused) {
        String tenant = refused.tenant();
        if (tenant != null) {
            return ErrorCause.of(ErrorCode.TENANT_FULL, queue, tenant.equals(Result.Refused.NO_TENANT) ? null : tenant);
        }
        // Older rules refuse the messages without a tenant as if the queue were full, so only the stats can tell.
        boolean ambiguous = refused.queue() == null && !node.supports(Feature.ERROR_CAUSES);
        return ErrorCause.of(
                ambiguous && node.hasRoomButLimitsTenants(queue) ? ErrorCode.TENANT_FULL : ErrorCode.QUEUE_FULL, queue);
    }

    private QueueFullException tenantFull(String queue, ErrorCause cause) {
        listeners.queueFull(queue);
        return new QueueFullException(
                cause,
                "tenant " + cause.tenant() + " of queue " + queue
                        + " is full: it would have more ready, leased and delayed"
                        + " messages than the setting tenantMaxMessages allows; nothing was stored, and other tenants"
                        + " can still send: consume or purge its messages, or raise the limit");
    }

    private QueueFullException queueFull(String queue, ErrorCause cause) {
        ReplicatedQueueStats stats = node.backend.queueStats(queue);
        listeners.queueFull(queue);
        // A batch may exceed the limit of a queue that has room. A client has no stats if its server has sent none.
        String usage = stats == null
                ? "this send did not fit"
                : (stats.isFull() ? "" : "this send did not fit, and ") + stats.describeUsage();
        return new QueueFullException(
                cause,
                "queue " + queue + ReleasedPhrase.QUEUE_FULL + usage
                        + "; nothing was stored: consume or purge messages, or raise the limit. "
                        + node.backend.describeState());
    }
}
