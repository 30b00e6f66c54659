package io.raftqueue.internal.http.sqs;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The fields of SQS requests and results, with their shapes and their names in both wire formats. */
enum Field {
    ID("Id"),
    QUEUE_URL("QueueUrl"),
    QUEUE_NAME("QueueName"),
    QUEUE_NAME_PREFIX("QueueNamePrefix"),
    MAX_RESULTS("MaxResults"),
    NEXT_TOKEN("NextToken"),
    MESSAGE_BODY("MessageBody"),
    DELAY_SECONDS("DelaySeconds"),
    MESSAGE_DEDUPLICATION_ID("MessageDeduplicationId"),
    MESSAGE_GROUP_ID("MessageGroupId"),
    MAX_NUMBER_OF_MESSAGES("MaxNumberOfMessages"),
    VISIBILITY_TIMEOUT("VisibilityTimeout"),
    WAIT_TIME_SECONDS("WaitTimeSeconds"),
    MESSAGE_ID("MessageId"),
    RECEIPT_HANDLE("ReceiptHandle"),
    MD5_OF_BODY("MD5OfBody"),
    BODY("Body"),
    MD5_OF_MESSAGE_BODY("MD5OfMessageBody"),
    MD5_OF_MESSAGE_ATTRIBUTES("MD5OfMessageAttributes"),
    MD5_OF_MESSAGE_SYSTEM_ATTRIBUTES("MD5OfMessageSystemAttributes"),
    SEQUENCE_NUMBER("SequenceNumber"),
    STRING_VALUE("StringValue"),
    BINARY_VALUE("BinaryValue"),
    DATA_TYPE("DataType"),
    SENDER_FAULT("SenderFault"),
    CODE("Code"),
    MESSAGE("Message"),
    ACCOUNT("Account"),
    ARN("Arn"),
    USER_ID("UserId"),
    SOURCE_ARN("SourceArn"),
    DESTINATION_ARN("DestinationArn"),
    TASK_HANDLE("TaskHandle"),
    STATUS("Status"),
    FAILURE_REASON("FailureReason"),
    STARTED_TIMESTAMP("StartedTimestamp"),
    MAX_NUMBER_OF_MESSAGES_PER_SECOND("MaxNumberOfMessagesPerSecond"),
    APPROXIMATE_NUMBER_OF_MESSAGES_MOVED("ApproximateNumberOfMessagesMoved"),
    APPROXIMATE_NUMBER_OF_MESSAGES_TO_MOVE("ApproximateNumberOfMessagesToMove"),
    ATTRIBUTE_NAMES("AttributeNames", Shape.TEXT_LIST, "AttributeName"),
    MESSAGE_ATTRIBUTE_NAMES("MessageAttributeNames", Shape.TEXT_LIST, "MessageAttributeName"),
    MESSAGE_SYSTEM_ATTRIBUTE_NAMES("MessageSystemAttributeNames", Shape.TEXT_LIST, "MessageSystemAttributeName"),
    STRING_LIST_VALUES("StringListValues", Shape.TEXT_LIST, "StringListValue"),
    BINARY_LIST_VALUES("BinaryListValues", Shape.TEXT_LIST, "BinaryListValue"),
    TAG_KEYS("TagKeys", Shape.TEXT_LIST, "TagKey"),
    QUEUE_URLS("QueueUrls", Shape.TEXT_LIST, "QueueUrl"),
    SOURCE_QUEUE_URLS("queueUrls", Shape.TEXT_LIST, "QueueUrl"),
    ATTRIBUTES("Attributes", Shape.TEXT_MAP, "Attribute"),
    TAGS("Tags", Shape.TEXT_MAP, "Tag"),
    MESSAGE_ATTRIBUTES("MessageAttributes", Shape.STRUCT_MAP, "MessageAttribute"),
    MESSAGE_SYSTEM_ATTRIBUTES("MessageSystemAttributes", Shape.STRUCT_MAP, "MessageSystemAttribute"),
    ENTRIES("Entries", Shape.STRUCT_LIST, "RequestEntry"),
    SUCCESSFUL("Successful", Shape.STRUCT_LIST, "ResultEntry"),
    FAILED("Failed", Shape.STRUCT_LIST, "BatchResultErrorEntry"),
    RESULTS("Results", Shape.STRUCT_LIST, "ListMessageMoveTasksResultEntry"),
    MESSAGES("Messages", Shape.STRUCT_LIST, "Message");

    /** The type of a field's value. Numbers and Base64 are text. */
    enum Shape {
        TEXT,
        TEXT_LIST,
        TEXT_MAP,
        STRUCT_LIST,
        STRUCT_MAP
    }

    /** The deepest structure of a request is an attribute in an entry of a batch. */
    private static final int MAX_DEPTH = 2;

    /**
     * More values than a batch of ten messages with ten attributes each needs. It bounds the memory that a request takes
     * once it is parsed.
     */
    static final int MAX_VALUES = 1_000;

    /** More than any valid list or map has. */
    private static final int MAX_ELEMENTS = 100;

    private static final Map<String, Field> BY_JSON_NAME = new HashMap<>();
    private static final Map<String, Field> BY_QUERY_NAME = new HashMap<>();

    static {
        for (Field field : values()) {
            BY_JSON_NAME.put(field.jsonName, field);
            BY_QUERY_NAME.putIfAbsent(field.queryName, field);
        }
        BY_JSON_NAME.put("tags", TAGS); // as CreateQueue spells it
    }

    final String jsonName;
    final Shape shape;
    private final String queryName;

    Field(String name) {
        this(name, Shape.TEXT, name);
    }

    Field(String jsonName, Shape shape, String queryName) {
        this.jsonName = jsonName;
        this.shape = shape;
        this.queryName = queryName;
    }

    static @Nullable Field ofJson(String name) {
        return BY_JSON_NAME.get(name);
    }

    static @Nullable Field ofQuery(String name, Action action) {
        return name.endsWith(ENTRIES.queryName) && name.equals(ENTRIES.queryName(action))
                ? ENTRIES
                : BY_QUERY_NAME.get(name);
    }

    /** Returns the name in a form and in XML; for a list or map, that of each element. */
    String queryName(Action action) {
        return this == ENTRIES || this == SUCCESSFUL ? action.wireName + queryName : queryName;
    }

    /** Returns what a form and XML call the keys of this map. */
    String keyName() {
        return this == TAGS ? "Key" : "Name";
    }

    /** Whether a request can have this field in a structure at this depth; the request itself has depth 0. */
    boolean occursAt(Action action, int depth) {
        if (action == Action.RECEIVE_MESSAGE) {
            // Thousands of long polls may wait, each with its parameters.
            return shape == Shape.TEXT
                    || this == ATTRIBUTE_NAMES
                    || this == MESSAGE_ATTRIBUTE_NAMES
                    || this == MESSAGE_SYSTEM_ATTRIBUTE_NAMES;
        }
        return switch (shape) {
            case TEXT, TEXT_LIST -> true;
            case TEXT_MAP -> depth == 0;
            case STRUCT_LIST -> depth == 0 && this == ENTRIES;
            case STRUCT_MAP -> depth < MAX_DEPTH;
        };
    }

    /** Rejects the request if this list or map has too many elements. */
    void checkSize(int size) {
        if (this == ENTRIES && size > MAX_ELEMENTS) {
            throw Batch.tooManyEntries("more than " + MAX_ELEMENTS);
        } else if (size > MAX_ELEMENTS) {
            throw SqsError.INVALID_PARAMETER_VALUE.exception(jsonName + " has too many elements");
        }
    }
}
