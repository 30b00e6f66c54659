package io.raftqueue.internal.base.text;

import java.time.Duration;

/** Duration limits shared by the API, HTTP and the CLI. */
public final class TimeLimits {
    /** The maximum delivery delay, retry delay and time to live. */
    public static final Duration MAX_DELAY = Duration.ofDays(366);

    public static final Duration MIN_LEASE = Duration.ofSeconds(1);
    public static final Duration MAX_LEASE = Duration.ofHours(12);

    /** The maximum long-poll time of an HTTP request. */
    public static final Duration MAX_WAIT = Duration.ofMinutes(10);

    /** Longer than any member's heartbeat interval, so that the timeout can be changed on one node at a time. */
    public static final Duration MIN_ELECTION_TIMEOUT = Duration.ofMillis(250);

    /** An election starts after up to twice this time. After a minute, the silent connection is closed anyway. */
    public static final Duration MAX_ELECTION_TIMEOUT = Duration.ofSeconds(30);

    private TimeLimits() {}
}
