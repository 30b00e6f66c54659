package io.raftqueue.internal.base.tls;

import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports a failure to reload once, when it occurs for the second time in a row: the first time, the files may be being
 * replaced. Not thread-safe.
 */
final class ReloadErrors {
    private final Consumer<String> log;
    private @Nullable String last;
    private boolean reported;

    ReloadErrors(Consumer<String> log) {
        this.log = log;
    }

    void failed(Throwable failure) {
        String error =
                failure instanceof IllegalStateException ? String.valueOf(failure.getMessage()) : failure.toString();
        if (!Objects.equals(last, error)) {
            last = error;
            reported = false;
        } else if (!reported) {
            reported = true;
            log.accept(error);
        }
    }

    void succeeded() {
        last = null;
    }
}
