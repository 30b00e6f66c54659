package io.raftqueue.server.client;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Assigns sequence numbers to consecutive requests, so that the cluster applies each one once, even if a client or
 * proxy retries it. Not thread-safe.
 */
public final class RequestSession {
    /** The cluster evicts the longest-idle sessions, and could then not report the outcome of the next request. */
    private static final long MAX_IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private String name = "";
    private long number;
    private boolean served;
    private long servedAt;

    /**
     * Returns the headers for the next request. Starts a new session unless the last request was served, because the
     * cluster may not know the old one.
     */
    List<String> next() {
        if (!served || System.nanoTime() - servedAt > MAX_IDLE_NANOS) {
            name = UUID.randomUUID().toString();
            number = 0;
        }
        served = false;
        number++;
        return List.of("Raftqueue-Session", name, "Raftqueue-Request", Long.toString(number));
    }

    void markServed() {
        served = true;
        servedAt = System.nanoTime();
    }
}
