package io.raftqueue.internal.engine.replica;

import java.util.concurrent.CompletableFuture;

/** Reads the failures of asynchronous calls. */
public final class Failures {
    private Failures() {}

    /** Waits for the call, and returns the exception that completed it, or null if it succeeded. */
    public static Throwable failureOf(CompletableFuture<?> call) {
        return call.handle((result, failure) -> failure).join();
    }
}
