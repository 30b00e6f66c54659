package io.raftqueue.internal.httpclient;

import io.raftqueue.internal.text.Causes;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;

/** No connection could be made, so the server has nothing of the request. Its message is for people, unless its cause is of TLS. */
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
