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
        long answers = 0;
        long began = System.nanoTime();
        while (System.nanoTime() - began < time.toNanos()) {
            selector.select(100);
            for (SelectionKey key : selector.selectedKeys()) {
                var channel = (SocketChannel) key.channel();
                var answer = (ByteBuffer) key.attachment();
                if (channel.read(answer) < 0) {
                    throw new EOFException("the server closed a connection");
                } else if (isWhole(new String(answer.array(), 0, answer.position(), StandardCharsets.ISO_8859_1))) {
                    answers++;
                    answer.clear();
                    channel.write(request.rewind());
                }
            }
            selector.selectedKeys().clear();
        }
        return answers * 1e9 / (System.nanoTime() - began);
    }

    private static boolean isWhole(String answer) throws IOException {
        int head = answer.indexOf("\r\n\r\n");
        if (head < 0) {
            return false;
        } else if (!answer.startsWith("HTTP/1.1 20")) {
            throw new IOException(answer);
        }
        int from = answer.indexOf(LENGTH) + LENGTH.length();
        return answer.length() == head + 4 + Integer.parseInt(answer, from, answer.indexOf('\r', from), 10);
    }
}
