package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.http.Problem;

/** The errors of SQS. Each has a name for JSON and an older code for Query, which SDKs report in both formats. */
enum SqsError {
    QUEUE_DOES_NOT_EXIST(400, "QueueDoesNotExist", SqsError.LEGACY + "NonExistentQueue"),
    QUEUE_NAME_EXISTS(400, "QueueNameExists", "QueueAlreadyExists"),
    EMPTY_BATCH("EmptyBatchRequest"),
    TOO_MANY_ENTRIES("TooManyEntriesInBatchRequest"),
    ENTRY_IDS_NOT_DISTINCT("BatchEntryIdsNotDistinct"),
    INVALID_ENTRY_ID("InvalidBatchEntryId"),
    BATCH_TOO_LONG("BatchRequestTooLong"),
    UNSUPPORTED_OPERATION("UnsupportedOperation"),
    INVALID_PARAMETER_VALUE(400, "InvalidParameterValueException", "InvalidParameterValue"),
    MISSING_PARAMETER(400, "MissingRequiredParameterException", "MissingParameter"),
    INVALID_MESSAGE_CONTENTS(400, "InvalidMessageContents"),
    INVALID_ACTION(400, "InvalidAction"),
    INVALID_ATTRIBUTE_NAME(400, "InvalidAttributeName"),
    INVALID_ATTRIBUTE_VALUE(400, "InvalidAttributeValue"),
    RECEIPT_HANDLE_IS_INVALID(404, "ReceiptHandleIsInvalid"),
    RESOURCE_NOT_FOUND(404, "ResourceNotFoundException"),
    MISSING_AUTHENTICATION_TOKEN(403, "MissingAuthenticationToken"),
    INVALID_CLIENT_TOKEN_ID(403, "InvalidClientTokenId"),
    SIGNATURE_DOES_NOT_MATCH(403, "SignatureDoesNotMatch"),
    REQUEST_EXPIRED(403, "RequestExpired"),
    ACCESS_DENIED(403, "AccessDenied"),
    REQUEST_THROTTLED(403, "RequestThrottled"),
    /** A receive beyond the node's capacity or the token's rate. A Celery worker polls again after a 503, but exits after a 403. */
    RECEIVE_THROTTLED(503, "RequestThrottled"),
    OVER_LIMIT(403, "OverLimit"),
    REQUEST_TIMEOUT(408, "RequestTimeout"),
    INTERNAL_FAILURE(500, "InternalFailure"),
    SERVICE_UNAVAILABLE(503, "ServiceUnavailable");

    private static final String LEGACY = "AWS.SimpleQueueService.";

    final int status;
    final String jsonName;
    final String code;

    SqsError(String name) {
        this(400, name, LEGACY + name);
    }

    SqsError(int status, String name) {
        this(status, name, name);
    }

    SqsError(int status, String jsonName, String code) {
        this.status = status;
        this.jsonName = jsonName;
        this.code = code;
    }

    /** Returns the equivalent of one of the server's own errors. SDKs retry throttling, timeouts and 5xx. */
    static SqsError of(Problem problem) {
        return switch (problem) {
            case NOT_FOUND -> QUEUE_DOES_NOT_EXIST;
            case NO_TOKEN -> INVALID_CLIENT_TOKEN_ID;
            case NOT_ALLOWED, CROSS_SITE_REQUEST, USE_HTTPS -> ACCESS_DENIED;
            case RATE_LIMITED, OVERLOADED -> REQUEST_THROTTLED;
            case QUEUE_FULL, STORAGE_FULL -> OVER_LIMIT;
            case TOO_SLOW, CLIENT_DISCONNECTED -> REQUEST_TIMEOUT;
            case NO_LEADER, NODE_FAILED, CLOSING -> SERVICE_UNAVAILABLE;
            case OUTCOME_UNKNOWN, INTERNAL -> INTERNAL_FAILURE;
            default -> INVALID_PARAMETER_VALUE;
        };
    }

    boolean isSenderFault() {
        return status < 500;
    }

    String fault() {
        return isSenderFault() ? "Sender" : "Receiver";
    }

    SqsException exception(String message) {
        return new SqsException(this, message);
    }
}
