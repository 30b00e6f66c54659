package io.raftqueue.internal.httpclient;

import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * A response whose head has arrived, and the stream of its body. Holds its connection until it is closed. Not
 * thread-safe.
 */
public final class ClientResponse extends InputStream {
    private final ConnectionPool pool;
    private final ServerConnection connection;
    private final ResponseHead head;
    private final ResponseBody body;
    private final Future<?> deadline;
    private boolean closed;

    ClientResponse(ConnectionPool pool, ServerConnection connection, ResponseHead head, Future<?> deadline)
            throws IOException {
        this.pool = pool;
        this.connection = connection;
        this.head = head;
        this.body = new ResponseBody(head, connection.input());
        this.deadline = deadline;
    }

    public int status() {
        return head.status();
    }

    /** Returns the value of a header, or null. Repeated values are joined with commas. */
    public @Nullable String header(String name) {
        return head.headers().get(name.toLowerCase(Locale.ROOT));
    }

    /** Removes the total timeout: the body may now take any time, as long as no read exceeds this timeout. */
    public ClientResponse withoutDeadline(int readTimeoutMillis) {
        deadline.cancel(false);
        connection.setReadTimeout(readTimeoutMillis);
        return this;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        if (closed) {
            throw new IOException("the response is closed");
        }
        try {
            return length == 0 ? 0 : body.read(bytes, offset, length);
        } catch (IOException e) {
            throw connection.translate(e);
        }
    }

    /** Releases the connection for reuse if the whole body was read, and closes it otherwise. */
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            boolean inTime = deadline.cancel(false) || deadline.isCancelled();
            pool.release(connection, inTime && head.keepsAlive() && body.isComplete());
        }
    }
}
