package io.raftqueue.spring.internal.support;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits without the JDK's timer thread, which would keep the context of the request that has started it forever. */
public final class Futures {
    private Futures() {}

    /** Returns the fallback after a timeout or an interrupt. */
    public static <T> T getOrElse(Future<T> future, long timeoutNanos, T fallback) {
        try {
            return future.get(timeoutNanos, TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return fallback;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return fallback;
        } catch (ExecutionException e) {
            throw new CompletionException(e.getCause());
        }
    }
}
