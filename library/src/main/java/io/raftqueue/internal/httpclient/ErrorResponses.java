package io.raftqueue.internal.httpclient;

/** Classifies error responses. */
public final class ErrorResponses {
    private static final int SERVER_ERROR = 500;

    /** A server that does not implement the method, such as a static file server, has forwarded nothing. */
    private static final int NOT_IMPLEMENTED = 501;

    private static final String NOT_APPLIED = "urn:raftqueue:not-applied:";
    private static final String MAY_HAVE_BEEN_APPLIED = "urn:raftqueue:may-have-been-applied:";

    private ErrorResponses() {}

    /**
     * Whether the request may have been applied. Only a node can rule that out: a proxy also returns 503 when it
     * forwarded the request and lost the response.
     *
     * @param type the problem type in the body; empty if there is none
     */
    public static boolean isOutcomeUnknown(int status, String type) {
        return type.startsWith(MAY_HAVE_BEEN_APPLIED)
                || (status >= SERVER_ERROR && status != NOT_IMPLEMENTED && !type.startsWith(NOT_APPLIED));
    }
}
