package io.raftqueue.internal.httpclient;

import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** An answer whose head has come, as the stream of its body. It has its connection until it is closed. For one thread. */
public final class HttpAnswer extends InputStream {
    private final ConnectionPool pool;
    private final ServerConnection connection;
    private final AnswerHead head;
    private final AnswerBody body;
    private final Future<?> deadline;
    private boolean closed;

    HttpAnswer(ConnectionPool pool, ServerConnection connection, AnswerHead head, Future<?> deadline)
            throws IOException {
        this.pool = pool;
        this.connection = connection;
        this.head = head;
        this.body = new AnswerBody(head, connection.input());
        this.deadline = deadline;
    }

    public int status() {
        return head.status();
    }

    /** With commas between its values, if it came several times. */
    public @Nullable String header(String name) {
        return head.headers().get(name.toLowerCase(Locale.ROOT));
    }

    /** From now on the body may take any time, as long as it never stops for longer than this. */
    public HttpAnswer withoutDeadline(int silenceMillis) {
        deadline.cancel(false);
        connection.allowSilence(silenceMillis);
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
            throw new IOException("the answer is closed");
        }
        try {
            return length == 0 ? 0 : body.read(bytes, offset, length);
        } catch (IOException e) {
            throw connection.explained(e);
        }
    }

    /** Ends the connection, unless the whole body was read. */
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            boolean inTime = deadline.cancel(false) || deadline.isCancelled();
            pool.release(connection, inTime && head.keepsAlive() && body.isOver());
        }
    }
}
