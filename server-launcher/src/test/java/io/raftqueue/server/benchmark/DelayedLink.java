package io.raftqueue.server.benchmark;

import static io.raftqueue.simulation.FaultProxy.startDaemon;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;

/**
 * A loopback TCP proxy that delays every byte. Both systems need the same link, and
 * {@link io.raftqueue.simulation.FaultProxy} carries only HTTP.
 */
final class DelayedLink implements AutoCloseable {
    private static final int BUFFER_BYTES = 256 << 10;

    /** @param bytes empty at the end of the stream */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Packet(long dueNanos, byte[] bytes) {}

    private final ServerSocket listening = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
    private final long oneWayNanos;

    DelayedLink(int serverPort, Duration roundTrip) throws IOException {
        oneWayNanos = roundTrip.toNanos() / 2;
        startDaemon(() -> {
            while (true) {
                Socket client = listening.accept();
                var server = new Socket(InetAddress.getLoopbackAddress(), serverPort);
                forward(client, server);
                forward(server, client);
            }
        });
    }

    int port() {
        return listening.getLocalPort();
    }

    /** The queue needs no bound, because the benchmark limits its messages in flight. */
    private void forward(Socket from, Socket to) throws IOException {
        to.setTcpNoDelay(true);
        BlockingQueue<Packet> inFlight = new LinkedBlockingQueue<>();
        startDaemon(() -> {
            try {
                InputStream in = from.getInputStream();
                byte[] buffer = new byte[BUFFER_BYTES];
                for (int read = in.read(buffer); read > 0; read = in.read(buffer)) {
                    inFlight.add(new Packet(System.nanoTime() + oneWayNanos, Arrays.copyOf(buffer, read)));
                }
            } finally {
                inFlight.add(new Packet(0, new byte[0]));
            }
        });
        startDaemon(() -> {
            try (to) {
                for (Packet next = inFlight.take(); next.bytes().length > 0; next = inFlight.take()) {
                    parkUntil(next.dueNanos());
                    to.getOutputStream().write(next.bytes());
                }
            }
        });
    }

    /** More precise than {@link Thread#sleep}, which rounds to milliseconds. */
    static void parkUntil(long dueNanos) {
        for (long left = dueNanos - System.nanoTime(); left > 0; left = dueNanos - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    /** Stops accepting. Open connections end when their client closes them. */
    @Override
    public void close() throws IOException {
        listening.close();
    }
}
