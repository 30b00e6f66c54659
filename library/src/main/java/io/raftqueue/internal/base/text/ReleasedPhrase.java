package io.raftqueue.internal.base.text;

/**
 * The parts of error messages by which releases up to 0.5.0 make decisions, because they have no error codes. Their clients,
 * commands and nodes need these exact words in our messages. We look for them only in a message that came without a code.
 * The rest of every message may be reworded.
 */
public enum ReleasedPhrase {
    /** The outbox goes on with the rows of other tenants. */
    TENANT_HEAP_FULL("used up the share of one tenant"),
    /** The outbox goes on with the rows that have a tenant. */
    NO_TENANT_FULL("also for those without a tenant"),
    /** The import of 0.2.0 finds where to resume. */
    EXPIRES_BEFORE_DELIVERY(" would expire "),
    /** The commands of 0.2.0 recognize a full queue. */
    QUEUE_FULL(" is full: "),
    /** A joining server retries. */
    CHANGE_IN_PROGRESS("change is still running"),
    /** A joining node stops retrying. */
    JOIN_CANCELLED("its removal was asked for after this join"),
    /** A command tells a missing queue from a server that lacks the route. The message must begin with it. */
    NO_SUCH_QUEUE("there is no queue"),
    /** A command asks for an upgrade of the server. */
    NO_SUCH_ROUTE("nothing is served"),
    /** A command asks for an upgrade of the server. The message must begin with {@link #unknownParameter}. */
    UNKNOWN_PARAMETER("is not known");

    private final String text;

    ReleasedPhrase(String text) {
        this.text = text;
    }

    /** Returns the beginning of the message that refuses a query parameter, whose name is given in double quotes. */
    public static String unknownParameter(String quotedName) {
        return "parameter " + quotedName + " " + UNKNOWN_PARAMETER;
    }

    public boolean isIn(String message) {
        return message.contains(text);
    }

    /** Returns the phrase, to build a message with. */
    @Override
    public String toString() {
        return text;
    }
}
