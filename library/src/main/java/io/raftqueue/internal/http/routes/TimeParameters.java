package io.raftqueue.internal.http.routes;

import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.http.server.Call;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;

/** The parameters {@code timeout} and {@code wait}, which most requests have. */
final class TimeParameters {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

    private TimeParameters() {}

    /**
     * Parses {@code ?timeout=}, the time allowed for the cluster (default 10 s), and sets the response timeout from it.
     *
     * @param others the other parameters of this route; any further ones are rejected
     */
    static Duration timeout(Call call, String... others) {
        if (!call.uri().query().isEmpty()) {
            var known = new TreeSet<>(List.of(others));
            known.add("timeout");
            call.uri().allowOnly(known);
        }
        Duration timeout =
                call.uri().duration("timeout", Duration.ofMillis(1), Duration.ofSeconds(60), DEFAULT_TIMEOUT);
        call.setTimeout(timeout);
        return timeout;
    }

    /** Parses {@code ?wait=}, the time to wait for a message in addition to the timeout (default 0). */
    static Duration waitTime(Call call) {
        return call.uri().duration("wait", Duration.ZERO, TimeLimits.MAX_WAIT, Duration.ZERO);
    }
}
