package io.raftqueue.simulation;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Hands out unused loopback ports. They lie below Linux's ephemeral range (32768 and up), where an outgoing connection
 * could take a port before its node listens on it, or while that node restarts. They lie above the ports that
 * {@link io.raftqueue.testing.TestCluster} picks at random, for the same reason.
 *
 * <p>Another test JVM must not take it then either. Each JVM therefore reserves a block of ports by listening on the
 * first of them until it exits, which also separates concurrent builds.
 */
public final class FreePorts {
    private static final int LOWEST = 20_000;
    private static final int BLOCK_SIZE = 750;
    private static final int BLOCKS = 17;

    private static final ServerSocket RESERVATION = reserveBlock();
    private static final int FIRST = RESERVATION.getLocalPort() + 1;
    private static final int COUNT = BLOCK_SIZE - 1;

    /** Starts at a random offset, away from processes that the block's previous owner may have left behind. */
    private static int next = ThreadLocalRandom.current().nextInt(COUNT);

    private FreePorts() {}

    public static synchronized int one() {
        for (int tried = 0; tried < COUNT; tried++) {
            int port = FIRST + next;
            next = (next + 1) % COUNT;
            if (isFree(port)) {
                return port;
            }
        }
        throw new IllegalStateException("no loopback port from " + FIRST + " to " + (FIRST + COUNT - 1) + " is free");
    }

    public static List<Integer> of(int count) {
        return IntStream.range(0, count).map(i -> one()).boxed().toList();
    }

    private static ServerSocket reserveBlock() {
        var failure = new IllegalStateException("all " + BLOCKS + " port blocks are reserved; run fewer tests at once");
        for (int block = 0; block < BLOCKS; block++) {
            try {
                return listen(LOWEST + block * BLOCK_SIZE);
            } catch (IOException reserved) {
                failure.addSuppressed(reserved);
            }
        }
        throw failure;
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }

    private static boolean isFree(int port) {
        try (var socket = listen(port)) {
            return socket.isBound();
        } catch (IOException inUse) {
            return false;
        }
    }
}
