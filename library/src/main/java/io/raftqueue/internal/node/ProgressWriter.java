package io.raftqueue.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.model.backend.ThreadOrder;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.node.async.Calls;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Writes the latest progress of one delivery: at once, and then at most once a second, with one write in flight. A value
 * whose write failed is written again, unless a newer one has replaced it. Thread-safe and non-blocking.
 */
final class ProgressWriter {

    private static final long INTERVAL_MILLIS = 1_000;

    /** The delivery whose progress is written. Its methods must not block. */
    interface Target {

        /** Whether the delivery can still have progress. */
        boolean isOpen();

        /** Submits the value, and completes when another attempt would be useless. */
        CompletableFuture<?> write(MessageBody value);

        /** Called when the writer starts or ceases to have a value that it may have to {@link #flush}. */
        void setActive(boolean active);
    }

    private final Target target;
    private final ScheduledExecutorService timer;

    /** The latest value, until it is known to be stored. */
    @GuardedBy("this")
    private @Nullable MessageBody unconfirmed;

    /** How many of the last write and its interval have not ended. */
    @GuardedBy("this")
    private int waits;

    ProgressWriter(Target target, ScheduledExecutorService timer) {
        this.target = target;
        this.timer = timer;
    }

    synchronized void report(MessageBody value) {
        unconfirmed = value;
        if (waits == 0) {
            target.setActive(true);
            writeNext();
        }
    }

    /**
     * Submits the latest value on this thread, so that it precedes this thread's next command. That includes a value that is
     * in flight from another thread, which the next command could overtake.
     */
    synchronized void flush() {
        MessageBody value = unconfirmed;
        if (value != null && target.isOpen()) {
            var unused = write(value);
        }
    }

    private synchronized void writeNext() {
        MessageBody value = unconfirmed;
        if (value == null || !target.isOpen()) {
            target.setActive(false);
            return;
        }
        var unused = timer.schedule(this::onWaitEnded, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        waits = 2;
        Calls.whenDone(write(value), (done, failure) -> onWaitEnded());
    }

    /** Submitting under the lock keeps the values in order. */
    @GuardedBy("this")
    private CompletableFuture<Void> write(MessageBody value) {
        return Calls.start(() -> target.write(value).thenRun(() -> onStored(value)));
    }

    private synchronized void onStored(MessageBody value) {
        if (value.equals(unconfirmed)) {
            unconfirmed = null;
        }
    }

    private synchronized void onWaitEnded() {
        if (--waits == 0) {
            ThreadOrder.IGNORES.during(this::writeNext);
        }
    }
}
