package io.raftqueue.internal.node;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** A proxy that forwards all requests but closes the connection in place of every tenth response. */
final class LossyProxy implements AutoCloseable {
    private static final int DROP_INTERVAL = 10;

    private final ServerSocket listening;
    private final int server;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private final AtomicInteger responses = new AtomicInteger();

    /** The number of dropped responses. */
    final AtomicInteger dropped = new AtomicInteger();

    LossyProxy(int server) throws IOException {
        this.server = server;
        this.listening = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        startDaemon(this::accept);
    }

    String address() {
        return "localhost:" + listening.getLocalPort();
    }

    interface Task {
        void run() throws IOException;
    }

    static void startDaemon(Task task) {
        var thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (IOException ended) {
                        // expected: one side closed its connection
                    }
                },
                "proxy");
        thread.setDaemon(true);
        thread.start();
    }

    private void accept() throws IOException {
        while (true) {
            Socket client = listening.accept();
            open.add(client);
            startDaemon(() -> {
                try (client;
                        var upstream = new Socket(InetAddress.getLoopbackAddress(), server)) {
                    open.add(upstream);
                    startDaemon(() -> {
                        try (client;
                                upstream) {
                            client.getInputStream().transferTo(upstream.getOutputStream());
                        }
                    });
                    forwardResponses(upstream.getInputStream(), client.getOutputStream());
                }
            });
        }
    }

    private void forwardResponses(InputStream from, OutputStream to) throws IOException {
        byte[] bytes = new byte[1 << 16];
        for (int count = from.read(bytes); count >= 0; count = from.read(bytes)) {
            if (responses.incrementAndGet() % DROP_INTERVAL == 0) {
                dropped.incrementAndGet();
                return;
            }
            to.write(bytes, 0, count);
        }
    }

    @Override
    public void close() throws IOException {
        listening.close();
        for (Socket socket : open) {
            socket.close();
        }
    }
}
