package io.raftqueue.system.traffic;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousSocketChannel;
import java.nio.channels.CompletionHandler;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Sends a request on a connection of its own. The JDK's client visits all connections for each event, and is too slow for 10,000. */
public final class LongPoll {
    private static final int MAX_RESPONSE_BYTES = 1_024;

    private final AsynchronousSocketChannel channel;
    private final ByteBuffer buffer = ByteBuffer.allocate(MAX_RESPONSE_BYTES);
    private final CompletableFuture<Void> written = new CompletableFuture<>();
    private final CompletableFuture<String> response = new CompletableFuture<>();

    private LongPoll(AsynchronousSocketChannel channel) {
        this.channel = channel;
    }

    /** Returns at once, and connects in the background. */
    public static LongPoll start(String method, URI uri) {
        String request = method + " " + uri.getRawPath() + "?" + uri.getRawQuery()
                + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n";
        try {
            var poll = new LongPoll(AsynchronousSocketChannel.open());
            poll.channel.connect(
                    new InetSocketAddress(uri.getHost(), uri.getPort()),
                    null,
                    poll.then(connected -> poll.write(ByteBuffer.wrap(request.getBytes(StandardCharsets.UTF_8)))));
            return poll;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until the request has been written. */
    public LongPoll awaitSent() {
        written.join();
        return this;
    }

    /** Completes with the head and the body of a response whose body is a small JSON object, and closes the connection. */
    public CompletableFuture<String> response() {
        return response.whenComplete((text, failure) -> close());
    }

    private void write(ByteBuffer request) {
        if (request.hasRemaining()) {
            channel.write(request, null, then(count -> write(request)));
        } else {
            written.complete(null);
            read();
        }
    }

    private void read() {
        channel.read(buffer, null, then(count -> {
            String text = new String(buffer.array(), 0, buffer.position(), StandardCharsets.UTF_8);
            if (text.strip().endsWith("}")) {
                response.complete(text);
            } else if (count <= 0) {
                response.completeExceptionally(new EOFException("incomplete response: " + text));
            } else {
                read();
            }
        }));
    }

    private void close() {
        try {
            channel.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private <T> CompletionHandler<T, Void> then(Consumer<T> next) {
        return new CompletionHandler<>() {
            @Override
            public void completed(T result, Void none) {
                next.accept(result);
            }

            @Override
            public void failed(Throwable failure, Void none) {
                written.completeExceptionally(failure);
                response.completeExceptionally(failure);
            }
        };
    }
}
