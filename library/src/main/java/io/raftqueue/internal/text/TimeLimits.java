package io.raftqueue.internal.text;

import java.time.Duration;

/** The ranges of times that the API, HTTP and the commands have in common. */
public final class TimeLimits {
    /** Of delays, also of retries, and of times to live. */
    public static final Duration LONGEST_DELAY = Duration.ofDays(366);

    public static final Duration SHORTEST_LEASE = Duration.ofSeconds(1);
    public static final Duration LONGEST_LEASE = Duration.ofHours(12);

    /** For how long one request over HTTP may wait for a message. */
    public static final Duration LONGEST_WAIT = Duration.ofMinutes(10);

    private TimeLimits() {}
}
