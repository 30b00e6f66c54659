package io.raftqueue.internal.http.auth;

import io.raftqueue.internal.base.access.Client;
import io.raftqueue.internal.http.Problem;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits the request rate of each client. With {@code rate=100/s}, a client may send a burst of 100 requests and then
 * one every 10 ms; with {@code rate=30/m}, one every 2 s.
 */
final class RateLimiter {
    private static final long MINUTE_NANOS = 60_000_000_000L;

    /** For each client name, the {@link System#nanoTime()} until which its past requests use up its rate. */
    private final Map<String, Long> usedUntil = new ConcurrentHashMap<>();

    /** Rejects the request with 429 if the client exceeds its rate. */
    void check(Client client) {
        if (client.perMinute() > 0) {
            long wait = take(client, System.nanoTime());
            if (wait > 0) {
                long seconds = Math.max(1, (wait + 999_999_999) / 1_000_000_000);
                throw Problem.RATE_LIMITED.reject(
                        "client " + client.name() + " may make " + client.perMinute()
                                + " requests a minute on each node; slow down, or raise its rate in the "
                                + "access file",
                        "Retry-After",
                        Long.toString(seconds));
            }
        }
    }

    /**
     * Returns how long the client must wait, in nanoseconds. If the result is not positive, the request is admitted and
     * counted.
     */
    long take(Client client, long now) {
        long intervalNanos = MINUTE_NANOS / client.perMinute();
        long burst = Math.max(1, client.perMinute() / 60) * intervalNanos;
        var wait = new long[1];
        usedUntil.compute(client.name(), (name, until) -> {
            long from = until == null || until - now < 0 ? now : until;
            wait[0] = from + intervalNanos - now - burst;
            return wait[0] > 0 ? from : from + intervalNanos;
        });
        return wait[0];
    }

    /**
     * Removes clients whose allowance is fully restored, so that names removed from the access file do not accumulate.
     */
    void removeIdle(long now) {
        usedUntil.values().removeIf(until -> until - now <= 0);
    }

    /** Returns the number of tracked clients. */
    int size() {
        return usedUntil.size();
    }
}
