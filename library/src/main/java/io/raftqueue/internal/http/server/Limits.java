package io.raftqueue.internal.http.server;

import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.heap.MemoryLimits;
import java.time.Duration;

/**
 * The limits of one server.
 *
 * @param bodyBytes the maximum size of one body
 * @param bodyMemory the maximum total bytes of bodies in flight, excluding small ones
 * @param requests the maximum number of requests in flight
 * @param connections the maximum number of open connections
 * @param bodyTimeout the time allowed for a body, or its next {@link #PROGRESS_BYTES}, to arrive
 * @param responseTimeout the time allowed for a client to read a response, or its next {@link #PROGRESS_BYTES}
 * @param heap the budget to which connections, waits and bodies are charged
 */
public record Limits(
        int bodyBytes,
        long bodyMemory,
        int requests,
        int connections,
        Duration bodyTimeout,
        Duration responseTimeout,
        HeapBudget heap) {
    public static final int DEFAULT_BODY_BYTES = 1 << 20;

    /** A transfer may take any time on a narrow link, but a client that only trickles bytes times out. */
    static final int PROGRESS_BYTES = 64 << 10;

    /** Creates limits within the heap budget of this process. */
    public Limits(
            int bodyBytes,
            long bodyMemory,
            int requests,
            int connections,
            Duration bodyTimeout,
            Duration responseTimeout) {
        this(bodyBytes, bodyMemory, requests, connections, bodyTimeout, responseTimeout, HeapBudget.ofThisProcess());
    }

    public static Limits defaults(int bodyBytes) {
        return new Limits(
                bodyBytes,
                MemoryLimits.ofThisProcess().httpBodies(),
                16_384,
                ConnectionLimiter.defaultLimit(),
                Duration.ofSeconds(30),
                Duration.ofSeconds(30));
    }
}
