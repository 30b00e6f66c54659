package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.base.access.Operation;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The actions of SQS, and the operation that each performs on its queue. */
enum Action {
    SEND_MESSAGE("SendMessage", Operation.SEND),
    SEND_MESSAGE_BATCH("SendMessageBatch", Operation.SEND),
    RECEIVE_MESSAGE("ReceiveMessage", Operation.RECEIVE),
    DELETE_MESSAGE("DeleteMessage", Operation.RECEIVE),
    DELETE_MESSAGE_BATCH("DeleteMessageBatch", Operation.RECEIVE),
    CHANGE_MESSAGE_VISIBILITY("ChangeMessageVisibility", Operation.RECEIVE),
    CHANGE_MESSAGE_VISIBILITY_BATCH("ChangeMessageVisibilityBatch", Operation.RECEIVE),
    GET_QUEUE_URL("GetQueueUrl", null),
    GET_QUEUE_ATTRIBUTES("GetQueueAttributes", null),
    LIST_QUEUES("ListQueues", null),
    LIST_QUEUE_TAGS("ListQueueTags", null),
    LIST_DEAD_LETTER_SOURCE_QUEUES("ListDeadLetterSourceQueues", null),
    CREATE_QUEUE("CreateQueue", null),
    SET_QUEUE_ATTRIBUTES("SetQueueAttributes", Operation.CONFIGURE),
    TAG_QUEUE("TagQueue", Operation.CONFIGURE),
    UNTAG_QUEUE("UntagQueue", Operation.CONFIGURE),
    PURGE_QUEUE("PurgeQueue", Operation.MANAGE),
    DELETE_QUEUE("DeleteQueue", Operation.MANAGE),
    ADD_PERMISSION("AddPermission", null),
    REMOVE_PERMISSION("RemovePermission", null),
    START_MESSAGE_MOVE_TASK("StartMessageMoveTask", Operation.MANAGE),
    CANCEL_MESSAGE_MOVE_TASK("CancelMessageMoveTask", Operation.MANAGE),
    LIST_MESSAGE_MOVE_TASKS("ListMessageMoveTasks", Operation.BROWSE),

    /** An action of STS. */
    GET_CALLER_IDENTITY("GetCallerIdentity", null);

    private static final Map<String, Action> BY_NAME =
            Stream.of(values()).collect(Collectors.toUnmodifiableMap(action -> action.wireName, Function.identity()));

    final String wireName;

    /** Null if any role is enough. */
    final @Nullable Operation operation;

    Action(String wireName, @Nullable Operation operation) {
        this.wireName = wireName;
        this.operation = operation;
    }

    static Action named(String name) {
        Action action = BY_NAME.get(name);
        if (action == null) {
            throw invalid(name);
        }
        return action;
    }

    static SqsException invalid(String name) {
        return SqsError.INVALID_ACTION.exception(
                "The action " + Text.excerpt(name) + " is not valid for this endpoint.");
    }

    /** Whether the action cannot be appended to a queue URL. */
    boolean isForEndpointOnly() {
        return this == CREATE_QUEUE || this == LIST_QUEUES;
    }

    /** Whether the XML response has a result element. */
    boolean hasResult() {
        return switch (this) {
            case DELETE_MESSAGE,
                    CHANGE_MESSAGE_VISIBILITY,
                    SET_QUEUE_ATTRIBUTES,
                    TAG_QUEUE,
                    UNTAG_QUEUE,
                    PURGE_QUEUE,
                    DELETE_QUEUE -> false;
            default -> true;
        };
    }
}
