package io.raftqueue.internal.httpclient;

/** What an error answer says about the request. */
public final class ErrorAnswers {
    private static final int SERVER_ERROR = 500;

    /** Who does not know the method, as a server of files, passes nothing on. */
    private static final int NOT_IMPLEMENTED = 501;

    private static final String NOT_APPLIED = "urn:raftqueue:not-applied:";
    private static final String MAY_HAVE_BEEN_APPLIED = "urn:raftqueue:may-have-been-applied:";

    private ErrorAnswers() {}

    /**
     * Whether the request may have been applied. Only a node knows: a proxy also says 503 when it has passed the request on, and
     * lost the answer.
     *
     * @param type of the problem in the body; empty if there is none
     */
    public static boolean leavesOutcomeOpen(int status, String type) {
        return type.startsWith(MAY_HAVE_BEEN_APPLIED)
                || (status >= SERVER_ERROR && status != NOT_IMPLEMENTED && !type.startsWith(NOT_APPLIED));
    }
}
