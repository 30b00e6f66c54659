package io.raftqueue.internal.text;

import java.time.Duration;

/** Duration limits shared by the API, HTTP and the CLI. */
public final class TimeLimits {
    /** The maximum delivery delay, retry delay and time to live. */
    public static final Duration LONGEST_DELAY = Duration.ofDays(366);

    public static final Duration SHORTEST_LEASE = Duration.ofSeconds(1);
    public static final Duration LONGEST_LEASE = Duration.ofHours(12);

    /** The maximum long-poll time of an HTTP request. */
    public static final Duration LONGEST_WAIT = Duration.ofMinutes(10);

    private TimeLimits() {}
}
