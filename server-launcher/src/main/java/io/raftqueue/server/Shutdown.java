package io.raftqueue.server;

import io.raftqueue.server.client.terminal.CommandFailure;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Closes the node on SIGTERM and SIGINT. The hook ends the JVM itself, to exit with 0, not with 143 or 130. */
final class Shutdown {
    private static final Logger LOG = LoggerFactory.getLogger(Shutdown.class);

    /** Less than the ten seconds that the page promises, and that Docker gives by default. */
    private static final Duration LIMIT = Duration.ofSeconds(9);

    private static final AtomicReference<Shutdown> LATEST = new AtomicReference<>();

    private final Runnable close;
    private volatile boolean exiting;

    private Shutdown(Runnable close) {
        this.close = close;
    }

    /**
     * Takes the place of an earlier one.
     *
     * @param close must be safe to call at any time, from any thread
     */
    static Shutdown onSignal(Runnable close) {
        var shutdown = new Shutdown(close);
        Runtime.getRuntime().addShutdownHook(new Thread(shutdown::signalled, "shutdown"));
        Shutdown before = LATEST.getAndSet(shutdown);
        if (before != null) {
            before.exiting();
        }
        return shutdown;
    }

    /** From now on the caller closes the node, and its exit code counts. */
    void exiting() {
        exiting = true;
    }

    private void signalled() {
        if (exiting) {
            return;
        }
        var closed = new CountDownLatch(1);
        var closer = new Thread(
                () -> {
                    try {
                        close.run();
                    } catch (RuntimeException e) {
                        LOG.warn("not everything could be closed: {}", CommandFailure.oneLine(e), e);
                    } finally {
                        closed.countDown();
                    }
                },
                "closer");
        closer.setDaemon(true);
        closer.start();
        try {
            if (!closed.await(LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.warn(
                        "still not closed after {} s: leaving as a crash would, which loses nothing",
                        LIMIT.toSeconds());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Runtime.getRuntime().halt(0);
    }
}
