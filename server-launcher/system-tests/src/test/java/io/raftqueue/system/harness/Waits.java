package io.raftqueue.system.harness;

import static org.awaitility.Awaitility.await;

import org.awaitility.core.ConditionFactory;

/** Waits that fail after {@link NodeProcess#TIMEOUT}, which is long enough for processes to start on a busy machine. */
public final class Waits {
    private Waits() {}

    public static ConditionFactory eventually() {
        return await().atMost(NodeProcess.TIMEOUT);
    }

    public static ConditionFactory eventually(String description) {
        return await(description).atMost(NodeProcess.TIMEOUT);
    }
}
