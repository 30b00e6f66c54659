package io.raftqueue.benchmark.server;

import io.raftqueue.internal.base.text.HostPort;
import java.io.EOFException;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Connections with one request in flight each. A single thread drives them all, to leave the processors to the server. */
final class HttpLoad {
    private static final String LENGTH = "Content-Length: ";

    /**
     * @param next maps a response to the next request, and the empty string to the first
     */
    private record Connection(SocketChannel channel, ByteBuffer response, UnaryOperator<String> next) {
        void send(String previousResponse) throws IOException {
            ByteBuffer request = ByteBuffer.wrap(next.apply(previousResponse).getBytes(StandardCharsets.US_ASCII));
            while (request.hasRemaining()) {
                channel.write(request);
            }
        }
    }

    private HttpLoad() {}

    /** Repeats one request, and returns the responses per second. Throws if any response is not a success. */
    static double perSecond(HostPort server, int connections, String request, Duration time) throws IOException {
        return perSecond(server, connections, () -> response -> request, time);
    }

    /** The same, with requests that depend on the responses of their connection. */
    static double perSecond(HostPort server, int connections, Supplier<UnaryOperator<String>> scripts, Duration time)
            throws IOException {
        try (Selector selector = Selector.open()) {
            try {
                for (int i = 0; i < connections; i++) {
                    SocketChannel channel = SocketChannel.open(server.resolve());
                    var connection = new Connection(channel, ByteBuffer.allocate(32 << 10), scripts.get());
                    channel.setOption(StandardSocketOptions.TCP_NODELAY, true)
                            .configureBlocking(false)
                            .register(selector, SelectionKey.OP_READ, connection);
                    connection.send("");
                }
                return repeat(selector, time);
            } finally {
                for (SelectionKey key : selector.keys()) {
                    key.channel().close();
                }
            }
        }
    }

    private static double repeat(Selector selector, Duration time) throws IOException {
        long responses = 0;
        long start = System.nanoTime();
        while (System.nanoTime() - start < time.toNanos()) {
            selector.select(100);
            for (SelectionKey key : selector.selectedKeys()) {
                var connection = (Connection) key.attachment();
                ByteBuffer buffer = connection.response();
                if (connection.channel().read(buffer) < 0) {
                    throw new EOFException("the server closed a connection");
                }
                var response = new String(
                        buffer.array(), buffer.arrayOffset(), buffer.position(), StandardCharsets.ISO_8859_1);
                if (isComplete(response)) {
                    responses++;
                    buffer.clear();
                    connection.send(response);
                }
            }
            selector.selectedKeys().clear();
        }
        return responses * 1e9 / (System.nanoTime() - start);
    }

    private static boolean isComplete(String response) throws IOException {
        int head = response.indexOf("\r\n\r\n");
        if (head < 0) {
            return false;
        } else if (!response.startsWith("HTTP/1.1 20")) {
            throw new IOException(response);
        }
        int from = response.indexOf(LENGTH) + LENGTH.length();
        return response.length() == head + 4 + Integer.parseInt(response, from, response.indexOf('\r', from), 10);
    }
}
