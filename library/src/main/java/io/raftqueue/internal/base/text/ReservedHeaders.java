package io.raftqueue.internal.base.text;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The message headers that RaftQueue sets itself. Users cannot set those whose names start with a colon. They are stored
 * data, so their names and formats must not change. An import or a codec can store any text in them.
 *
 * <p>Released clients refuse to copy a message that has a colon header unknown to them, so a new header that the server
 * adds unasked has no colon. The prefix {@code aws.} keeps it out of the SQS attributes, which cannot have such a name.
 */
public final class ReservedHeaders {
    /** The message group. */
    public static final String GROUP = ":group";

    /** The priority, as one digit, unless it is 0. */
    public static final String PRIORITY = ":priority";

    /** The name with which the message was sent. */
    public static final String NAME = ":name";

    /** The tenant. It has no colon, so that a released client can copy the headers of such a message. */
    public static final String TENANT = "raftqueue.tenant";

    /** The headers that store a send option: see {@link #optionIn}. A new one goes last. */
    public static final List<String> OPTIONS = List.of(GROUP, PRIORITY, NAME, TENANT);

    /** Where a message in a dead-letter queue came from. */
    public static final String ORIGIN = ":origin";

    /** The last error of a dead letter that was moved or imported to another queue. */
    public static final String ERROR = ":error";

    /** The types of the SQS attributes that are not plain strings, as a form: {@code count=Number&logo=Binary.png}. */
    public static final String TYPES = ":types";

    /** The SQS {@code MessageGroupId} in a standard queue, where it must not hold other messages back. It has no effect. */
    public static final String SQS_GROUP = ":tenant";

    /** The SQS {@code MessageDeduplicationId}, if the idempotency key is a hash of it and the group. */
    public static final String DEDUPLICATION_ID = ":dedup";

    /** The SQS {@code AWSTraceHeader}. */
    public static final String TRACE = ":trace";

    /** The {@code X-Amzn-Trace-Id} of the request that sent the message. Unlike {@link #TRACE}, it may differ in a retry. */
    public static final String REQUEST_TRACE = "aws.sqs.requestTrace";

    /** Says that the W3C trace headers are those of an SQS request, and so are no attributes. It may differ in a retry. */
    public static final String TRACE_OF_REQUEST = "aws.sqs.traceOfRequest";

    /** The salt of the SQS {@code MessageId} in the queue of {@link #ORIGIN}, if the message's queue has another. */
    public static final String ID_SALT = "aws.sqs.idSalt";

    /** What a move to a dead-letter queue, an export or an import adds to a dead letter. */
    public static final List<String> HISTORY = List.of(ORIGIN, ERROR, ID_SALT);

    /** Tells a send that the TTL of an imported message is what remains of a queue's. It is neither transmitted nor stored. */
    public static final String TTL_FROM_QUEUE = ":ttlFromQueue";

    /** These only describe a message, so a copy keeps them. */
    private static final Set<String> DESCRIPTIVE = Set.of(ORIGIN, ERROR, TYPES, SQS_GROUP, DEDUPLICATION_ID, TRACE);

    private ReservedHeaders() {}

    public static boolean isReserved(String header) {
        return header.startsWith(":");
    }

    /** Returns the name of the send option that one of {@link #OPTIONS} stores. */
    public static String optionIn(String header) {
        return header.substring(Math.max(header.lastIndexOf(':'), header.lastIndexOf('.')) + 1);
    }

    /**
     * Whether {@code SendOptions} keeps this option among its headers. That holds for every option after {@link #NAME},
     * because the record is released and gains no components.
     */
    public static boolean isOptionWithoutComponent(String header) {
        return OPTIONS.indexOf(header) > OPTIONS.indexOf(NAME);
    }

    /** Whether {@code SendOptions} ignores this header, so that all headers of a received message can be copied. */
    public static boolean isIgnoredInOptions(String header) {
        return header.equals(PRIORITY) || header.equals(NAME) || DESCRIPTIVE.contains(header);
    }

    /** Returns the name, or throws IllegalArgumentException if it is reserved. */
    public static String checkedNotReserved(String header) {
        if (isReserved(header)) {
            throw new IllegalArgumentException("header \"" + header
                    + "\" is not usable: names that start with a colon are reserved; omit it, and set a"
                    + " group with group(message.group())");
        }
        return header;
    }

    /** Returns the priority in a value of {@link #PRIORITY}; 0 if it is missing or malformed. */
    public static int priority(@Nullable String digit) {
        return digit == null || digit.length() != 1 ? 0 : Math.max(0, "0123456789".indexOf(digit.charAt(0)));
    }

    /** Returns the tenant in these headers; null if it is missing or malformed. */
    public static @Nullable String tenant(Map<String, String> headers) {
        String name = headers.get(TENANT);
        return name != null && TenantName.isValid(name) ? name : null;
    }

    /**
     * Removes the reserved headers that a copy of a message keeps, and returns them. They are sent as headers of the
     * payload, through the raw codec.
     */
    public static Map<String, String> extractDescriptive(Map<String, String> headers) {
        var descriptive = new HashMap<>(headers);
        descriptive.keySet().retainAll(DESCRIPTIVE);
        headers.keySet().removeAll(descriptive.keySet());
        return descriptive;
    }
}
