package io.raftqueue.internal.remote.client;

import io.raftqueue.internal.httpclient.Standby;
import org.jspecify.annotations.Nullable;

/** The thread that waits for the response to an idle lane's next request, which its caller will write. */
final class LaneReader {
    final Thread thread = Thread.currentThread();
    final Standby connection;

    /** The index of the connection's server. */
    final int server;

    /** The request that this thread has been given. Accessed under the lock of {@link RequestSender}. */
    @Nullable
    LaneRequest request;

    LaneReader(Standby connection, int server) {
        this.connection = connection;
        this.server = server;
    }

    /** Writes the request that this thread has been given. If that is impossible, wakes the thread to send it. */
    void write(Servers servers, LaneRequest given) {
        try {
            servers.write(connection, given.exchange, given.toClientRequest());
        } finally {
            connection.cancel();
        }
    }
}
