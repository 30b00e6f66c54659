package io.raftqueue.internal.engine.log;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Records the log's first failure. From then on {@link #check} throws, so that lost data is never acknowledged. */
final class FailureGate {
    private final String path;
    private final boolean nonFatal;
    private volatile @Nullable Throwable cause;
    /** The failure as reported to operators: operation, path and remedy. */
    private volatile @Nullable Throwable report;

    private volatile boolean closed;
    private volatile @Nullable Consumer<Throwable> listener;
    private volatile @Nullable LogDamage damage;

    /**
     * @param nonFatal whether a failure affects only the failing call, because this log acknowledges nothing
     */
    FailureGate(String path, boolean nonFatal) {
        this.path = path;
        this.nonFatal = nonFatal;
    }

    @Nullable
    Throwable cause() {
        return cause;
    }

    void listener(Consumer<Throwable> newListener) {
        listener = newListener;
        Throwable failure = report;
        if (failure != null) {
            newListener.accept(failure);
        }
    }

    /** Marks the log as closed. Later errors do not count as disk failures. */
    void close() {
        closed = true;
    }

    boolean isClosed() {
        return closed;
    }

    /** Whether the log has neither failed nor been closed. */
    boolean isUsable() {
        return !closed && cause == null;
    }

    void check() {
        if (closed) {
            throw new LogFailedException("the log in " + path + " is closed", null);
        }
        Throwable failure = cause;
        if (failure != null) {
            throw new LogFailedException("the log in " + path + " has failed before: " + failure.getMessage(), failure);
        }
    }

    /** From now on, reports unreadable files to {@code repairs}, which decides whether they fail the log. */
    void reportUnreadableTo(LogDamage repairs) {
        damage = repairs;
    }

    /** Like {@link #fail}, for a read of a file that may only make bodies missing. */
    LogException failRead(String file, String operation, Throwable failure) {
        LogDamage repairs = isUsable() ? damage : null;
        LogException missing = repairs == null ? null : repairs.onUnreadable(file, failure);
        return missing != null ? missing : fail(operation, failure);
    }

    /** Returns whether a reader may use its own correction of a file, and if so records the damage. Another member's copy is safer. */
    boolean acceptCorrection(String file, CorruptLogException found) {
        LogDamage repairs = isUsable() ? damage : null;
        return repairs != null && !repairs.isRepairable() && repairs.report(file, found);
    }

    /** Records a failure and returns the exception for the caller to throw. */
    LogException fail(String operation, Throwable failure) {
        if (closed) {
            return new LogFailedException("the log in " + path + " was closed while " + operation, failure);
        }
        Throwable reported = failure; // if no memory is left to describe it, the log must fail all the same
        try {
            LogException described = describe(operation, failure);
            reported = described;
            return described;
        } finally {
            if (!nonFatal) {
                record(failure, reported);
            }
        }
    }

    private LogException describe(String operation, Throwable failure) {
        return failure instanceof CorruptLogException damaged
                ? damaged
                : new LogFailedException(
                        operation + " in " + path + " failed: " + failure
                                + ". Unacknowledged writes may be lost, and the log accepts no more writes."
                                + " Check the disk, then restart the node",
                        failure);
    }

    /** Records an unchecked failure that has interrupted a change, and reports it unwrapped: memory may have run out. */
    void abort(Throwable failure) {
        record(failure, failure);
    }

    private void record(Throwable failure, Throwable described) {
        Consumer<Throwable> toNotify = null;
        synchronized (this) {
            if (cause == null) {
                cause = failure;
                report = described;
                toNotify = listener;
            }
        }
        if (toNotify != null) {
            toNotify.accept(described);
        }
    }
}
