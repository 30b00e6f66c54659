package io.raftqueue.internal.http.server;

import io.raftqueue.internal.http.ResponseBuffer;
import io.undertow.io.IoCallback;
import io.undertow.io.Sender;
import io.undertow.server.HttpServerExchange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Writes one response body in chunks, on the I/O thread. The JDK copies the whole buffer on each write attempt, so a
 * single large buffer would be copied repeatedly for a slow client.
 */
final class ResponseWriter implements IoCallback {
    private static final int REFUSAL_MILLIS = 100;

    private final Deque<ByteBuffer> pieces = new ArrayDeque<>();
    private final boolean doubtful;
    private final Runnable sent;
    private final Runnable broken;

    /**
     * @param maybeDisconnected whether the client closed its side before the response. If it is gone, its host resets
     *     the connection and the next write fails. The last byte is therefore delayed, so that the response is not
     *     complete until this is known
     * @param onDisconnect runs if the client has disconnected
     */
    ResponseWriter(List<byte[]> body, boolean doubtful, Runnable sent, Runnable broken) {
        for (byte[] bytes : body) {
            for (int from = 0; from < bytes.length; from += ResponseBuffer.PIECE) {
                pieces.add(ByteBuffer.wrap(bytes, from, Math.min(ResponseBuffer.PIECE, bytes.length - from)));
            }
        }
        if (doubtful && !pieces.isEmpty()) {
            ByteBuffer end = pieces.removeLast();
            int last = end.limit() - 1;
            pieces.add(end.slice(end.position(), last - end.position()));
            pieces.add(end.slice(last, 1));
        }
        this.doubtful = doubtful;
        this.sent = sent;
        this.broken = broken;
    }

    void start(HttpServerExchange exchange) {
        next(exchange.getResponseSender());
    }

    private void next(Sender sender) {
        ByteBuffer piece = pieces.poll();
        sender.send(piece == null ? ByteBuffer.allocate(0) : piece, this);
    }

    @Override
    public void onComplete(HttpServerExchange exchange, Sender sender) {
        if (pieces.isEmpty()) {
            sent.run();
        } else if (doubtful && pieces.size() == 1) {
            exchange.getIoThread().executeAfter(() -> next(sender), REFUSAL_MILLIS, TimeUnit.MILLISECONDS);
        } else {
            next(sender);
        }
    }

    @Override
    public void onException(HttpServerExchange exchange, Sender sender, IOException exception) {
        broken.run();
    }
}
