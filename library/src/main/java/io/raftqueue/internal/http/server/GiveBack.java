package io.raftqueue.internal.http.server;

import io.raftqueue.ClosedException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.text.Causes;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Releases leased messages that did not reach their client. */
public final class GiveBack {
    private GiveBack() {}

    /** Retries transient failures: a full disk or an overload may clear long before the leases expire. */
    public static <T> CompletableFuture<T> retrying(Call call, Supplier<CompletableFuture<T>> release) {
        var done = new CompletableFuture<T>();
        attempt(call, release, done);
        return done;
    }

    private static <T> void attempt(Call call, Supplier<CompletableFuture<T>> release, CompletableFuture<T> done) {
        var unused = release.get().whenComplete((result, failure) -> {
            if (failure == null) {
                done.complete(result);
            } else if (isTransient(Causes.unwrap(failure))) {
                call.runLater(() -> attempt(call, release, done));
            } else {
                done.completeExceptionally(failure);
            }
        });
    }

    private static boolean isTransient(Throwable failure) {
        return failure instanceof RaftQueueException queueException
                && queueException.retry() != RaftQueueException.Retry.USELESS
                && !(queueException instanceof ClosedException || queueException instanceof NodeFailedException);
    }
}
