package io.raftqueue.spring;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.spring.internal.support.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A gauge whose query may block, such as on a database that is down or an exhausted pool. It then reports NaN, so that
 * the scrape still delivers the application's other metrics. At most one query runs at a time.
 */
final class BoundedGauge implements Supplier<Number> {
    private static final long TIMEOUT_MILLIS = 1_000;

    private final Supplier<Double> query;

    @GuardedBy("this")
    private @Nullable CompletableFuture<Double> running;

    BoundedGauge(Supplier<Double> query) {
        this.query = query;
    }

    @Override
    public Number get() {
        return Futures.getOrElse(query(), TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS), Double.NaN);
    }

    private synchronized CompletableFuture<Double> query() {
        if (running == null || running.isDone()) {
            running = CompletableFuture.supplyAsync(query, task -> {
                DaemonThreads.create("raftqueue-gauge", task).start();
            });
        }
        return running;
    }
}
