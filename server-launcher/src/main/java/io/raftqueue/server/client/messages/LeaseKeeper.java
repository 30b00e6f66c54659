package io.raftqueue.server.client.messages;

import io.raftqueue.Settlement;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.time.Duration;
import java.util.List;

/**
 * Extends the leases of one batch until it is closed. This is only for leases that the library's worker cannot hold:
 * {@code receive} and {@code move} must lease exactly what they were asked for, whereas a worker leases whenever a
 * handler is free, and a cluster with a node of 0.1.0 cannot serve the library's client at all.
 */
public final class LeaseKeeper implements AutoCloseable {
    /** Waits between extensions. */
    public interface Sleeper {
        void sleep(long millis) throws InterruptedException;
    }

    private final Thread thread;

    private LeaseKeeper(Thread thread) {
        this.thread = thread;
    }

    /** Extends after every third of the lease, so that one extension may fail. */
    public static LeaseKeeper start(
            QueueClient client, String queue, List<Leased> batch, Duration lease, Sleeper sleeper) {
        return start(() -> client.settle(queue, batch, Settlement.extend(lease)), lease, sleeper);
    }

    interface Extension {
        void run() throws InterruptedException;
    }

    static LeaseKeeper start(Extension extension, Duration lease, Sleeper sleeper) {
        Thread thread = DaemonThreads.create("leases", () -> {
            while (true) {
                try {
                    sleeper.sleep(lease.toMillis() / 3);
                    extension.run();
                } catch (InterruptedException closed) {
                    return;
                } catch (CommandFailure e) {
                    // There is another attempt before the leases expire, and settling reports an outage.
                }
            }
        });
        thread.start();
        return new LeaseKeeper(thread);
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
