package io.raftqueue.internal.engine.replica;

/** The steps that the Raft thread runs around the tasks of each batch. */
public interface BatchProcessor {
    void start();

    /** Moves the core's time to the present. Tasks, {@link #tick} and {@link #endOfBatch} use the latest sample. */
    ClockSample sampleClocks();

    void tick();

    void endOfBatch();

    /** How long to wait for tasks before the next batch. */
    long idleNanos();

    /** How long after the latest sample the next {@link #tick} is needed; 0 for the regular interval. */
    default long sleepNanos() {
        return 0;
    }

    /**
     * Called after a sample, when a sleep has ended without tasks.
     *
     * @return how long after that sample to wake again, without running a batch now; 0 if a batch is needed
     */
    default long prolongSleep() {
        return 0;
    }

    /** How many more commands it takes to start a batch before {@link #idleNanos} have passed; at least 1. */
    default int awaitedCommands() {
        return 1;
    }

    /** Returns the cause to report for a fatal error. Called after the last batch, when the heap may be full. */
    default Throwable explain(Throwable failure) {
        return failure;
    }
}
