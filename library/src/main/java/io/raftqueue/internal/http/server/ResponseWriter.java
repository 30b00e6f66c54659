package io.raftqueue.internal.http.server;

import io.raftqueue.internal.http.ResponseBuffer;
import io.undertow.connector.PooledByteBuffer;
import io.undertow.io.IoCallback;
import io.undertow.io.Sender;
import io.undertow.server.HttpServerExchange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes one response body in chunks, on the I/O thread. The JDK copies the whole buffer on each write attempt, so a
 * single large buffer would be copied repeatedly for a slow client.
 */
final class ResponseWriter implements IoCallback {
    private static final int RESET_WAIT_MILLIS = 100;

    private final Deque<ByteBuffer> chunks = new ArrayDeque<>();
    private final boolean maybeDisconnected;
    private final IntConsumer onProgress;
    private final Runnable onSent;
    private final Runnable onDisconnect;

    /** Holds the first chunk until it is written. */
    private @Nullable PooledByteBuffer pooled;

    /**
     * @param maybeDisconnected whether the client closed its side before the response. If it is gone, its host resets
     *     the connection and the next write fails. The last byte is therefore delayed, so that the response is not
     *     complete until this is known
     * @param onProgress receives the size of each chunk that is handed to the connection
     * @param onDisconnect runs if the client has disconnected
     */
    ResponseWriter(
            List<byte[]> body,
            boolean maybeDisconnected,
            IntConsumer onProgress,
            Runnable onSent,
            Runnable onDisconnect) {
        for (byte[] bytes : body) {
            for (int from = 0; from < bytes.length; from += ResponseBuffer.CHUNK_BYTES) {
                chunks.add(ByteBuffer.wrap(bytes, from, Math.min(ResponseBuffer.CHUNK_BYTES, bytes.length - from)));
            }
        }
        if (maybeDisconnected && !chunks.isEmpty()) {
            ByteBuffer end = chunks.removeLast();
            int last = end.limit() - 1;
            chunks.add(end.slice(end.position(), last - end.position()));
            chunks.add(end.slice(last, 1));
        }
        this.maybeDisconnected = maybeDisconnected;
        this.onProgress = onProgress;
        this.onSent = onSent;
        this.onDisconnect = onDisconnect;
    }

    void start(HttpServerExchange exchange) {
        ByteBuffer first = chunks.poll();
        if (first != null) {
            // Undertow keeps the buffer of the first write until the next response, so an idle connection would keep
            // its array.
            pooled = exchange.getConnection().getByteBufferPool().allocate();
            ByteBuffer copy = pooled.getBuffer();
            int length = Math.min(first.remaining(), copy.remaining());
            copy.put(first.slice(first.position(), length)).flip();
            if (length < first.remaining()) {
                chunks.addFirst(first.position(first.position() + length));
            }
            chunks.addFirst(copy);
        }
        next(exchange.getResponseSender());
    }

    private void releaseFirstChunk() {
        if (pooled != null) {
            pooled.close();
            pooled = null;
        }
    }

    private void next(Sender sender) {
        ByteBuffer chunk = chunks.poll();
        onProgress.accept(chunk == null ? 0 : chunk.remaining());
        sender.send(chunk == null ? ByteBuffer.allocate(0) : chunk, this);
    }

    @Override
    public void onComplete(HttpServerExchange exchange, Sender sender) {
        releaseFirstChunk();
        if (chunks.isEmpty()) {
            onSent.run();
        } else if (maybeDisconnected && chunks.size() == 1) {
            exchange.getIoThread().executeAfter(() -> next(sender), RESET_WAIT_MILLIS, TimeUnit.MILLISECONDS);
        } else {
            next(sender);
        }
    }

    @Override
    public void onException(HttpServerExchange exchange, Sender sender, IOException exception) {
        releaseFirstChunk();
        onDisconnect.run();
    }
}
