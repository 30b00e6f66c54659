package io.raftqueue.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.client.http.Standby;
import org.jspecify.annotations.Nullable;

/** The state of one request across its attempts. One thread sends it; any thread may abort it. */
final class Exchange {
    static final int ANY_SERVER = -1;

    /** The cluster that the request is for, or null if it may go to whichever cluster the client uses. */
    final ClusterBinding.@Nullable Epoch epoch;

    final long startedAt;
    private final Clock clock;

    /** The server of the latest attempt. Set it to choose the server of the first. */
    volatile int server = ANY_SERVER;

    // The fields below are written by the sending thread only.

    int attempts;

    /** How many attempts were aborted or arrived out of order, which does not show that a server is slow. */
    int blameless;

    /** The connection on which another thread has written the request, until the first attempt has taken it over. */
    @Nullable
    Standby written;

    /** Whether an attempt that failed may have been applied. */
    volatile boolean maybeApplied;

    /** Whether the response to the current attempt has begun to arrive. */
    volatile boolean downloading;

    /** How often it failed although other requests had succeeded since its previous failure. */
    int isolatedFailures;

    long failedAt;

    @GuardedBy("this")
    private @Nullable Thread sender;

    @GuardedBy("this")
    private boolean aborted;

    @GuardedBy("this")
    private boolean interrupted;

    Exchange(ClusterBinding.@Nullable Epoch epoch, Clock clock) {
        this.epoch = epoch;
        this.clock = clock;
        this.startedAt = clock.nanoTime();
    }

    /** Ends the attempt in progress, and prevents further ones. */
    synchronized void abort() {
        aborted = true;
        interruptAttempt();
        notifyAll();
    }

    synchronized boolean isAborted() {
        return aborted;
    }

    /** Ends the attempt in progress, if any: an interrupt closes its connection. */
    synchronized void interruptAttempt() {
        if (sender != null && !interrupted) {
            interrupted = true;
            sender.interrupt();
        }
    }

    /** Returns false if the exchange is aborted. Otherwise {@link #endIo} must follow. */
    synchronized boolean beginIo(Thread reader) {
        sender = aborted ? null : reader;
        interrupted = false;
        return !aborted;
    }

    /** Returns whether the I/O was interrupted, and clears the interrupt. Idempotent. */
    synchronized boolean endIo() {
        sender = null;
        boolean unused = Thread.interrupted();
        return interrupted;
    }

    /** Waits for the given time, or until the exchange is aborted or the client is closed. */
    synchronized void backOff(long nanos) {
        long end = clock.nanoTime() + nanos;
        try {
            while (end - clock.nanoTime() > 0 && !aborted) {
                clock.waitUntil(this, end);
            }
        } catch (InterruptedException closing) {
            // Only closing the client interrupts this wait, and the caller checks for that next.
        }
    }
}
