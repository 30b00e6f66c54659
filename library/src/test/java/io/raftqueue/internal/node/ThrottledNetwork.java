package io.raftqueue.internal.node;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Forwards loopback ports with a bandwidth limit per connection and direction. */
final class ThrottledNetwork implements AutoCloseable {
    private static final int CHUNK_BYTES = 16 << 10;

    private final List<AutoCloseable> open = new CopyOnWriteArrayList<>();
    private final long bytesPerSecond;

    private interface Body {
        void run() throws IOException;
    }

    ThrottledNetwork(long bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Forwards port {@code from} to port {@code to}. */
    void forward(int from, int to) throws IOException {
        ServerSocket server = new ServerSocket();
        server.setReceiveBufferSize(4 * CHUNK_BYTES); // otherwise the kernel buffers seconds of traffic
        server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), from), 50);
        open.add(server);
        daemon(() -> {
            while (true) {
                connect(server.accept(), to);
            }
        });
    }

    private void connect(Socket in, int to) throws IOException {
        open.add(in);
        Socket out = new Socket();
        open.add(out);
        try {
            in.setTcpNoDelay(true);
            out.setTcpNoDelay(true);
            out.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), to), 1_000);
        } catch (IOException connectFailure) {
            in.close();
            return;
        }
        daemon(() -> copy(in, out));
        daemon(() -> copy(out, in));
    }

    private void copy(Socket from, Socket to) throws IOException {
        try (from;
                to) {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            byte[] buffer = new byte[CHUNK_BYTES];
            long free = System.nanoTime();
            for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
                free = Math.max(free, System.nanoTime()) + n * TimeUnit.SECONDS.toNanos(1) / bytesPerSecond;
                for (long now = System.nanoTime(); now < free; now = System.nanoTime()) {
                    LockSupport.parkNanos(free - now);
                }
                out.write(buffer, 0, n);
            }
        }
    }

    private static void daemon(Body body) {
        Thread thread = new Thread(() -> {
            try {
                body.run();
            } catch (IOException ended) {
                // Expected: the connection was closed.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws Exception {
        for (AutoCloseable o : open) {
            o.close();
        }
    }
}
