package io.raftqueue.simulation;

import org.awaitility.core.ConditionTimeoutException;

/** A new, empty cluster did not form in time, so the test never started. The only failure that {@link RerunPolicy} retries. */
public final class SetupTimeoutException extends RuntimeException {
    private SetupTimeoutException(ConditionTimeoutException cause) {
        super("the cluster of this test did not start in time", cause);
    }

    /** Runs a wait that is part of the setup. Never use it once a message has been sent. */
    public static void duringSetup(Runnable wait) {
        try {
            wait.run();
        } catch (ConditionTimeoutException e) {
            throw new SetupTimeoutException(e);
        }
    }
}
