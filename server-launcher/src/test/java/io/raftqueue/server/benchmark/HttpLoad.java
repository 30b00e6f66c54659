package io.raftqueue.server.benchmark;

import io.raftqueue.internal.text.HostPort;
import java.io.EOFException;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** Connections that each repeat one request. A single thread drives them all, to leave the processors to the server. */
final class HttpLoad {
    private static final String LENGTH = "Content-Length: ";

    private HttpLoad() {}

    /** Returns the responses per second. Throws if any response is not a success. */
    static double perSecond(HostPort server, int connections, String request, Duration time) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocateDirect(request.length()).put(request.getBytes(StandardCharsets.US_ASCII));
        try (Selector selector = Selector.open()) {
            try {
                for (int i = 0; i < connections; i++) {
                    SocketChannel channel = SocketChannel.open(server.resolve());
                    channel.setOption(StandardSocketOptions.TCP_NODELAY, true).write(bytes.rewind());
                    channel.configureBlocking(false)
                            .register(selector, SelectionKey.OP_READ, ByteBuffer.allocate(4096));
                }
                return repeat(selector, bytes, time);
            } finally {
                for (SelectionKey key : selector.keys()) {
                    key.channel().close();
                }
            }
        }
    }

    private static double repeat(Selector selector, ByteBuffer request, Duration time) throws IOException {
        long responses = 0;
        long start = System.nanoTime();
        while (System.nanoTime() - start < time.toNanos()) {
            selector.select(100);
            for (SelectionKey key : selector.selectedKeys()) {
                var channel = (SocketChannel) key.channel();
                var response = (ByteBuffer) key.attachment();
                if (channel.read(response) < 0) {
                    throw new EOFException("the server closed a connection");
                } else if (isComplete(
                        new String(response.array(), 0, response.position(), StandardCharsets.ISO_8859_1))) {
                    responses++;
                    response.clear();
                    channel.write(request.rewind());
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
