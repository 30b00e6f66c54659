package io.raftqueue.internal.client.http;

import io.raftqueue.internal.base.text.Causes;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;

/**
 * Thrown if no connection could be established, so the server did not receive the request. The message is suitable for
 * users, unless the cause is a TLS error.
 */
public final class NotSentException extends ConnectException {
    private static final long serialVersionUID = 1L;

    NotSentException(Exception cause) {
        super(reason(cause));
        initCause(cause);
    }

    private static String reason(Exception cause) {
        if (cause instanceof SocketTimeoutException) {
            return "no connection in time";
        } else if (cause instanceof UnknownHostException) {
            return "the name of this host is not known: correct it, or add it to the DNS";
        }
        return Causes.oneLine(cause).replace("Connection refused", "connection refused");
    }
}
