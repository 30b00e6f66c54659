package io.raftqueue.internal.node;

import io.raftqueue.Transport;
import java.util.Locale;

/**
 * The transport of the shared fixtures: {@code -Dtest.transport=jgroups}, or else the direct one. The processes that a
 * test starts get it from their environment.
 */
public final class TestTransport {
    public static final Transport SELECTED = Transport.valueOf(
            System.getProperty("test.transport", System.getenv().getOrDefault("RAFTQUEUE_TRANSPORT", "direct"))
                    .toUpperCase(Locale.ROOT));

    private TestTransport() {}
}
