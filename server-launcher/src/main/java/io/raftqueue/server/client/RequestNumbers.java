package io.raftqueue.server.client;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Numbers requests that follow each other, so that the cluster applies each once, whoever repeats it. For one thread. */
public final class RequestNumbers {
    /** The cluster forgets the sessions that rested longest, and could not say then what became of the next request. */
    private static final long LONGEST_REST_NANOS = TimeUnit.SECONDS.toNanos(10);

    private String name = "";
    private long number;
    private boolean served;
    private long servedAt;

    /** The headers of the next request. Unless the last one was served, the cluster may not know the session: a new one begins. */
    List<String> next() {
        if (!served || System.nanoTime() - servedAt > LONGEST_REST_NANOS) {
            name = UUID.randomUUID().toString();
            number = 0;
        }
        served = false;
        number++;
        return List.of("Raftqueue-Session", name, "Raftqueue-Request", Long.toString(number));
    }

    void served() {
        served = true;
        servedAt = System.nanoTime();
    }
}
