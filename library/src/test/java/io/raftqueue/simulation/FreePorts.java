package io.raftqueue.simulation;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Loopback ports that nobody listens on, another one at each call. They are below those that Linux gives to outgoing
 * connections (from 32768 on): one of these could be taken by a node that dials, before the node it was chosen for listens
 * there, or while that one is being started again.
 */
public final class FreePorts {
    /** The JVMs in which one build runs tests count from 1. Four of them have ports of their own. */
    private static final int FORK = Integer.getInteger("test.fork", 1);

    private static final int COUNT = 5_500;
    private static final int FIRST = 10_000 + (FORK - 1) % 4 * COUNT;

    /** Where this JVM begins, so that those of two builds seldom meet. */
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
