package io.raftqueue.internal.http.server;

import io.raftqueue.internal.heap.MemoryLimits;
import java.time.Duration;

/**
 * The limits of one server.
 *
 * @param bodyBytes size of the largest body
 * @param bodyMemory bytes of all bodies in flight together, small ones left out
 * @param requests largest number of requests in flight
 * @param connections largest number of open connections
 * @param bodyDeadline time for a whole body to arrive
 * @param answerDeadline time for a client to read a whole answer
 */
public record Limits(
        int bodyBytes, long bodyMemory, int requests, int connections, Duration bodyDeadline, Duration answerDeadline) {
    public static final int DEFAULT_BODY_BYTES = 1 << 20;

    public static Limits usual(int bodyBytes) {
        return new Limits(
                bodyBytes,
                MemoryLimits.ofThisProcess().httpBodies(),
                16_384,
                ConnectionLimiter.usualLimit(),
                Duration.ofSeconds(30),
                Duration.ofSeconds(30));
    }
}
