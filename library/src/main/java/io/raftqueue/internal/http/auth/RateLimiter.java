package io.raftqueue.internal.http.auth;

import io.raftqueue.internal.access.Client;
import io.raftqueue.internal.http.Problem;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * How often each client asked. A client with {@code rate=100/s} may make 100 requests at once, and then one each 10 ms;
 * with {@code rate=30/m}, one each 2 s.
 */
final class RateLimiter {
    private static final long MINUTE_NANOS = 60_000_000_000L;

    /** For each name: the time, by {@link System#nanoTime()}, until which its requests so far take up its rate. */
    private final Map<String, Long> takenUntil = new ConcurrentHashMap<>();

    /** Throws a refusal with 429 if the client asks too often. */
    void check(Client client) {
        if (client.perMinute() > 0) {
            long wait = take(client, System.nanoTime());
            if (wait > 0) {
                long seconds = Math.max(1, (wait + 999_999_999) / 1_000_000_000);
                throw Problem.TOO_OFTEN.refuse(
                        "client " + client.name() + " may make " + client.perMinute()
                                + " requests a minute on each node; the rate in the access file can be raised",
                        "Retry-After",
                        Long.toString(seconds));
            }
        }
    }

    /** How long the client has to wait, in nanoseconds; if not at all, the request counts. */
    long take(Client client, long now) {
        long each = MINUTE_NANOS / client.perMinute();
        long burst = Math.max(1, client.perMinute() / 60) * each;
        var wait = new long[1];
        takenUntil.compute(client.name(), (name, until) -> {
            long from = until == null || until - now < 0 ? now : until;
            wait[0] = from + each - now - burst;
            return wait[0] > 0 ? from : from + each;
        });
        return wait[0];
    }

    /** Forgets the clients that may ask as often as new ones: names in the access file come and go. */
    void forgetIdle(long now) {
        takenUntil.values().removeIf(until -> until - now <= 0);
    }

    /** How many clients are known. */
    int size() {
        return takenUntil.size();
    }
}
