package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.access.ClientRole;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The actions of SQS, and the role that each requires for its queue. */
enum Action {
    SEND_MESSAGE("SendMessage", ClientRole.SEND),
    SEND_MESSAGE_BATCH("SendMessageBatch", ClientRole.SEND),
    RECEIVE_MESSAGE("ReceiveMessage", ClientRole.RECEIVE),
    DELETE_MESSAGE("DeleteMessage", ClientRole.RECEIVE),
    DELETE_MESSAGE_BATCH("DeleteMessageBatch", ClientRole.RECEIVE),
    CHANGE_MESSAGE_VISIBILITY("ChangeMessageVisibility", ClientRole.RECEIVE),
    CHANGE_MESSAGE_VISIBILITY_BATCH("ChangeMessageVisibilityBatch", ClientRole.RECEIVE),
    GET_QUEUE_URL("GetQueueUrl", null),
    GET_QUEUE_ATTRIBUTES("GetQueueAttributes", null),
    LIST_QUEUES("ListQueues", null),
    LIST_QUEUE_TAGS("ListQueueTags", null),
    LIST_DEAD_LETTER_SOURCE_QUEUES("ListDeadLetterSourceQueues", null),
    CREATE_QUEUE("CreateQueue", null),
    SET_QUEUE_ATTRIBUTES("SetQueueAttributes", ClientRole.ADMIN),
    TAG_QUEUE("TagQueue", ClientRole.ADMIN),
    UNTAG_QUEUE("UntagQueue", ClientRole.ADMIN),
    PURGE_QUEUE("PurgeQueue", ClientRole.ADMIN),
    DELETE_QUEUE("DeleteQueue", ClientRole.ADMIN),
    ADD_PERMISSION("AddPermission", null),
    REMOVE_PERMISSION("RemovePermission", null),
    START_MESSAGE_MOVE_TASK("StartMessageMoveTask", null),
    CANCEL_MESSAGE_MOVE_TASK("CancelMessageMoveTask", null),
    LIST_MESSAGE_MOVE_TASKS("ListMessageMoveTasks", null),

    /** An action of STS. */
    GET_CALLER_IDENTITY("GetCallerIdentity", null);

    private static final Map<String, Action> BY_NAME =
            Stream.of(values()).collect(Collectors.toUnmodifiableMap(action -> action.wireName, Function.identity()));

    final String wireName;

    /** Null if any role is enough. */
    final @Nullable ClientRole role;

    Action(String wireName, @Nullable ClientRole role) {
        this.wireName = wireName;
        this.role = role;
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
        return role != ClientRole.ADMIN && this != DELETE_MESSAGE && this != CHANGE_MESSAGE_VISIBILITY;
    }
}
