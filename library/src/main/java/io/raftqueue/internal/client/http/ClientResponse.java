package io.raftqueue.internal.client.http;

import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A response whose head has arrived, and the stream of its body. Holds its connection until it is closed. Not
 * thread-safe.
 */
public final class ClientResponse extends InputStream {
    /** A larger Content-Length is trusted only as its bytes arrive. */
    private static final int MAX_PREALLOCATED_BYTES = 32 << 20;

    private static final int MAX_BUFFERED_BYTES = 1 << 30;
    private static final int INITIAL_BUFFER_BYTES = 8 << 10;

    /** Fewer bytes do not count as progress, so that a dripping body times out. */
    private static final int MIN_PROGRESS_BYTES = 1 << 10;

    private final ConnectionPool pool;
    private final ServerConnection connection;
    private final ResponseHead head;
    private final ResponseBody body;
    private final RequestTimeout timeout;
    private boolean closed;

    ClientResponse(ConnectionPool pool, ServerConnection connection, ResponseHead head, RequestTimeout timeout)
            throws IOException {
        this.pool = pool;
        this.connection = connection;
        this.head = head;
        this.body = new ResponseBody(head, connection.input());
        this.timeout = timeout;
    }

    public int status() {
        return head.status();
    }

    /** Returns the client's port of the connection. */
    public int localPort() {
        return connection.localPort();
    }

    /** Returns the value of a header, or null. Repeated values are joined with commas. */
    public @Nullable String header(String name) {
        return head.headers().get(name.toLowerCase(Locale.ROOT));
    }

    /** Removes the total timeout: the body may now take any time, as long as no read exceeds this timeout. */
    public ClientResponse withoutDeadline(int readTimeoutMillis) {
        timeout.removeLimit(readTimeoutMillis);
        return this;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        timeout.awaitProgress();
        try {
            return length == 0 ? 0 : readBody(bytes, offset, length);
        } finally {
            timeout.pause();
        }
    }

    /** Reads the rest of the body, without copying it if its length is known. */
    @Override
    public byte[] readAllBytes() throws IOException {
        long expected = body.remainingLength();
        byte[] bytes = new byte[expected < 0 ? INITIAL_BUFFER_BYTES : (int) Math.min(expected, MAX_PREALLOCATED_BYTES)];
        int size = 0;
        int reported = 0;
        timeout.awaitProgress();
        try {
            while (!body.isComplete()) {
                if (size == bytes.length) {
                    bytes = grow(bytes, expected);
                }
                int read = readBody(bytes, size, bytes.length - size);
                if (read < 0) {
                    break;
                }
                size += read;
                if (size - reported >= MIN_PROGRESS_BYTES) {
                    reported = size;
                    timeout.awaitProgress();
                }
            }
        } finally {
            timeout.pause();
        }
        return size == bytes.length ? bytes : Arrays.copyOf(bytes, size);
    }

    private static byte[] grow(byte[] bytes, long expected) throws ProtocolException {
        if (Math.max(expected, bytes.length + 1L) > MAX_BUFFERED_BYTES) {
            throw new ProtocolException("the response is larger than 1 GiB");
        }
        return Arrays.copyOf(bytes, (int) Math.min(2L * bytes.length, expected < 0 ? MAX_BUFFERED_BYTES : expected));
    }

    private int readBody(byte[] bytes, int offset, int length) throws IOException {
        if (closed) {
            throw new IOException("the response is closed");
        }
        try {
            return body.read(bytes, offset, length);
        } catch (IOException e) {
            throw connection.translate(e);
        }
    }

    /** Releases the connection for reuse if the whole body was read, and closes it otherwise. */
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            pool.release(connection, head.keepsAlive() && body.isComplete());
        }
    }
}
