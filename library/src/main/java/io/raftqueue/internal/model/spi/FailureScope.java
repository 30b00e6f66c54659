package io.raftqueue.internal.model.spi;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A delivery whose handler may run in a span of its own, which ends before the worker reports the handler's failure. */
public interface FailureScope {
    /** Makes the worker report a failure within a scope that it opens with this. Call it on the handler's thread. */
    void reportFailureIn(Supplier<@Nullable AutoCloseable> scope);
}
