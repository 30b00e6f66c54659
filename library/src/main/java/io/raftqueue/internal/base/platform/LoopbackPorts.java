package io.raftqueue.internal.base.platform;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Finds free loopback ports, because a node needs its Raft address before it listens. The ports are not reserved, so
 * another socket may take one first.
 */
public final class LoopbackPorts {
    private static final int FIRST_PORT = 10_000;
    private static final int LAST_PORT = 19_999;
    private static final int MAX_FAILURES = 1_000;

    private LoopbackPorts() {}

    /** Returns a port that the system chooses. Any outgoing connection may take it, so the caller must be able to retry. */
    public static int ephemeral() {
        try {
            return probe(0);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot find a free loopback port: " + e.getMessage(), e);
        }
    }

    /** Returns distinct ports that no outgoing connection takes, for members whose addresses cannot change. */
    public static List<Integer> belowEphemeralRange(int count) {
        Set<Integer> ports = new LinkedHashSet<>();
        int failures = 0;
        while (ports.size() < count) {
            try {
                ports.add(probe(ThreadLocalRandom.current().nextInt(FIRST_PORT, LAST_PORT + 1)));
            } catch (IOException e) {
                if (++failures == MAX_FAILURES) {
                    throw new IllegalStateException(
                            "cannot find a free loopback port from " + FIRST_PORT + " to " + LAST_PORT + ": "
                                    + e.getMessage(),
                            e);
                }
            }
        }
        return List.copyOf(ports);
    }

    private static int probe(int port) throws IOException {
        try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }
}
