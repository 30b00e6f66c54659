package io.raftqueue.server.client.messages;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.Settlement;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Signals;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Leases one batch after another for {@code receive} and {@code move}. A signal ends the command after its current
 * step, and releases the messages that it has not processed.
 */
public final class BatchReader implements AutoCloseable {
    /** How long redelivery takes after a command is killed. */
    private static final Duration LEASE = Duration.ofSeconds(30);

    /** A step that blocks, such as a write to an unread pipe, is aborted after this time, or by a second signal. */
    private static final long SHUTDOWN_MILLIS = 10_000;

    private final QueueClient client;
    private final String queue;
    private final AtomicInteger signalExitCode = new AtomicInteger();
    private volatile List<Leased> current = List.of();
    private @Nullable LeaseKeeper keeper;

    /** The thread that is waiting for a message. */
    @GuardedBy("this")
    private @Nullable Thread waiting;

    private BatchReader(QueueClient client, String queue) {
        this.client = client;
        this.queue = queue;
    }

    /** Returns a reader that handles the signals of this process. */
    public static BatchReader open(QueueClient client, String queue) {
        var reader = new BatchReader(client, queue);
        Signals.onSignal(reader::onSignal);
        return reader;
    }

    /** Leases the next batch. Returns none on timeout or after a signal. */
    public List<Leased> next(int max, Duration wait) throws InterruptedException {
        close();
        List<Leased> batch = List.of();
        try {
            setWaiting(wait.isZero() ? null : Thread.currentThread());
            if (signalExitCode() == 0) {
                batch = client.lease(queue, max, wait, LEASE);
            }
        } catch (InterruptedException e) {
            if (signalExitCode() == 0) {
                throw e;
            }
        } finally {
            setWaiting(null);
        }
        current = batch;
        if (!batch.isEmpty()) {
            keeper = LeaseKeeper.start(client, queue, batch, LEASE, Thread::sleep);
        }
        return batch;
    }

    private synchronized void setWaiting(@Nullable Thread thread) {
        waiting = thread;
        if (signalExitCode() != 0) {
            boolean unused = Thread.interrupted(); // the signal may have arrived just after the messages
        }
    }

    private synchronized void stopWaiting() {
        if (waiting != null) {
            waiting.interrupt();
        }
    }

    private void onSignal(String signal) {
        boolean first = signalExitCode.getAndSet(Signals.exitCode(signal)) == 0;
        stopWaiting();
        try {
            Thread.sleep(first ? SHUTDOWN_MILLIS : 0);
            release(current);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Runtime.getRuntime().halt(signalExitCode());
    }

    /** Returns the exit code after a signal, or 0 if there was none. */
    public int signalExitCode() {
        return signalExitCode.get();
    }

    /** Releases messages for immediate redelivery. */
    public void release(List<Leased> messages) throws InterruptedException {
        try {
            if (!messages.isEmpty()) {
                client.settle(queue, messages, Settlement.release());
            }
        } catch (CommandFailure e) {
            // They are redelivered when their leases expire, and the command is already ending for another reason.
        }
    }

    /** Stops extending the leases of the current batch. */
    @Override
    public void close() {
        if (keeper != null) {
            keeper.close();
        }
        current = List.of();
    }
}
