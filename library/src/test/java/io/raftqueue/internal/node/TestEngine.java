package io.raftqueue.internal.node;

import io.raftqueue.Engine;
import java.util.Locale;

/**
 * The engine of the shared fixtures: {@code -Dtest.engine=jgroups-raft}, or else the built-in one. The processes that a
 * test starts get it from their environment.
 */
public final class TestEngine {
    public static final Engine SELECTED = Engine.valueOf(
            System.getProperty("test.engine", System.getenv().getOrDefault("RAFTQUEUE_ENGINE", "built-in"))
                    .toUpperCase(Locale.ROOT)
                    .replace('-', '_'));

    private TestEngine() {}
}
