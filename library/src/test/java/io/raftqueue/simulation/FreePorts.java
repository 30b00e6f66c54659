package io.raftqueue.simulation;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Hands out unused loopback ports. They lie below Linux's ephemeral range (32768 and up), where an outgoing connection
 * could take a port before its node listens on it, or while that node restarts.
 */
public final class FreePorts {
    /** The number of this test JVM, from 1. Each of four JVMs has its own port range. */
    private static final int FORK = Integer.getInteger("test.fork", 1);

    private static final int COUNT = 5_500;
    private static final int FIRST = 10_000 + (FORK - 1) % 4 * COUNT;

    /** Starts at a random offset, so that concurrent builds rarely collide. */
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

    private static boolean isFree(int port) {
        try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException inUse) {
            return false;
        }
    }
}
