package io.raftqueue.internal.client;

import io.raftqueue.internal.client.http.Standby;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A thread that waits for the response to an idle lane's next request, which its caller will write. */
final class LaneReader {
    private final Thread thread = Thread.currentThread();
    final Standby connection;

    /** The index of the connection's server. */
    final int server;

    /** The request that this thread has been given. Set under the lock of {@link RequestSender}. */
    private @Nullable LaneRequest request;

    LaneReader(Standby connection, int server) {
        this.connection = connection;
        this.server = server;
    }

    /** Gives this thread a request. {@link #write} must follow. */
    void assign(LaneRequest given) {
        request = given;
        given.exchange.server = server; // the current one may have just changed
        boolean unused = given.exchange.beginIo(thread); // nobody has aborted a new request
    }

    /** Writes the request on the caller's thread. If that is impossible, wakes this thread to send it. */
    void write(Servers servers) {
        try {
            servers.write(connection, Objects.requireNonNull(request).exchange, request.toClientRequest());
        } finally {
            connection.cancel();
        }
    }

    /** Returns its request, if any, once this thread is no longer among the lane's readers. */
    @Nullable
    LaneRequest takeOver(boolean written) {
        if (request != null && written) {
            request.exchange.written = connection;
        } else if (request != null) {
            boolean unused = request.exchange.endIo();
        }
        return request;
    }
}
