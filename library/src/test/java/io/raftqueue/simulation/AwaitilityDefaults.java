package io.raftqueue.simulation;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.pollinterval.IterativePollInterval;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Raises Awaitility's default timeout from ten seconds to a minute, for busy machines, and polls with exponential
 * backoff, because most conditions hold within milliseconds. JUnit loads it as a service for all test classes.
 */
public final class AwaitilityDefaults implements BeforeAllCallback {
    private static final Duration MIN_INTERVAL = Duration.ofMillis(2);
    private static final Duration MAX_INTERVAL = Duration.ofMillis(100);

    @Override
    public void beforeAll(ExtensionContext context) {
        apply();
    }

    /** Sets the defaults, for example after a test has changed them. */
    public static void apply() {
        Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
        Awaitility.setDefaultPollInterval(IterativePollInterval.iterative(AwaitilityDefaults::next, MIN_INTERVAL));
    }

    private static Duration next(Duration last) {
        Duration doubled = last.multipliedBy(2);
        return doubled.compareTo(MAX_INTERVAL) < 0 ? doubled : MAX_INTERVAL;
    }
}
