package io.raftqueue.server;

import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Signals;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the node on SIGTERM, SIGINT and SIGHUP. The hook halts the JVM so that the exit code is 0 instead of 143 or 130.
 * SIGHUP keeps its code: nobody asked the node to stop, so a service manager should start it again.
 */
final class Shutdown {
    private static final Logger LOG = LoggerFactory.getLogger(Shutdown.class);

    /** Less than the ten seconds that the documentation promises and that Docker allows by default. */
    static final Duration TIMEOUT = Duration.ofSeconds(9);

    /** For a node that may wait 20 s until a standby takes its vote. The documentation promises 25 s. */
    static final Duration TIMEOUT_WITH_HANDOVER = Duration.ofSeconds(24);

    /** The additional time for the last log lines. */
    private static final Duration LOG_TIMEOUT = Duration.ofMillis(500);

    /** How long the node may keep running for members that are draining. The rest is for the transfer of its leadership. */
    static final Duration MAX_STAY = Duration.ofSeconds(5);

    private static final AtomicReference<Shutdown> LATEST = new AtomicReference<>();

    private final Runnable close;
    private final Duration timeout;
    private volatile boolean exiting;
    private volatile int exitCode;

    private Shutdown(Runnable close, Duration timeout) {
        this.close = close;
        this.timeout = timeout;
    }

    /**
     * Installs a shutdown hook, replacing any earlier one.
     *
     * @param close must be safe to call at any time, from any thread
     */
    static Shutdown onSignal(Runnable close, Duration timeout) {
        var shutdown = new Shutdown(close, timeout);
        Runtime.getRuntime().addShutdownHook(new Thread(shutdown::runHook, "shutdown"));
        Signals.onSignal(List.of("HUP"), shutdown::onHangup);
        Shutdown previous = LATEST.getAndSet(shutdown);
        if (previous != null) {
            previous.exiting();
        }
        return shutdown;
    }

    /** Disables the hook: from now on the caller closes the node and sets the exit code. */
    void exiting() {
        exiting = true;
    }

    private void onHangup(String signal) {
        exitCode = Signals.exitCode(signal);
        LOG.warn("received SIGHUP, as when the terminal closes: shutting down. Certificates and the access file are"
                + " reloaded without a signal");
        System.exit(exitCode);
    }

    private void runHook() {
        boolean signalled = !exiting;
        long start = System.nanoTime();
        try {
            if (signalled) {
                closeInTime();
            }
            BufferedConsole.flushBeforeExit(timeout.plus(LOG_TIMEOUT).minusNanos(System.nanoTime() - start));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (signalled) {
            Runtime.getRuntime().halt(exitCode);
        }
    }

    private void closeInTime() throws InterruptedException {
        var closed = new CountDownLatch(1);
        Thread closer = DaemonThreads.create("closer", () -> {
            try {
                close.run();
            } catch (RuntimeException e) {
                LOG.warn("graceful shutdown failed: {}", CommandFailure.oneLine(e), e);
            } finally {
                closed.countDown();
            }
        });
        closer.start();
        if (!closed.await(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
            LOG.warn("still not closed after {} s: forcing exit, which loses no data", timeout.toSeconds());
        }
    }
}
