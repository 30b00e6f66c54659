package io.raftqueue.internal.client.http;

import static io.raftqueue.internal.client.http.Watchdog.NEVER;
import static io.raftqueue.internal.client.http.Watchdog.plus;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.function.Supplier;

/**
 * Decides when one request has timed out. The requesting thread reports progress, and the pool's {@link Watchdog} checks
 * it. Thread-safe.
 *
 * <p>The progress of an upload is largely invisible: socket buffers and proxies accept megabytes at once and drain them
 * at the speed of the link. A slow link and a frozen server then look the same. So while a large upload may still be
 * draining, silence triggers a probe on another connection, and the request continues as long as the probes
 * succeed, up to the time that the upload takes at the minimum rate.
 */
final class RequestTimeout {
    /** The minimum rate of an upload, in bytes per progress timeout. */
    private static final long MIN_UPLOAD_BYTES = 32 << 10;

    /** Smaller uploads just get the time to drain, which is no longer than a probe may take. */
    private static final long MIN_PROBED_BYTES = MIN_UPLOAD_BYTES;

    /**
     * Once the whole body is written, the first probe starts after this part of the progress timeout. A large request then
     * leaves a stuck server almost as soon as a small one.
     */
    private static final int FIRST_PROBE_DIVISOR = 4;

    enum Verdict {
        WAIT,
        PROBE,
        EXPIRED
    }

    /** Builds the request whose response shows that the server works. */
    final Supplier<HttpRequest> probe;

    private final Watchdog watchdog;
    private final long serverWaitMillis;
    private final long startedAt;

    @GuardedBy("this")
    private long progressMillis;

    /** The end of the whole exchange, regardless of progress. */
    @GuardedBy("this")
    private long limit;

    @GuardedBy("this")
    private long deadline = NEVER;

    /** Until when a successful probe extends the deadline. */
    @GuardedBy("this")
    private long drainedAt;

    @GuardedBy("this")
    private boolean probing;

    RequestTimeout(
            Watchdog watchdog,
            long progressMillis,
            long serverWaitMillis,
            long totalMillis,
            Supplier<HttpRequest> probe) {
        this.probe = probe;
        this.watchdog = watchdog;
        this.startedAt = watchdog.now();
        this.progressMillis = progressMillis;
        this.serverWaitMillis = serverWaitMillis;
        this.limit = plus(startedAt, totalMillis);
    }

    /** Restarts the timeout, for a step that involves no upload. */
    synchronized void awaitProgress() {
        restart(progressMillis, 0);
    }

    /** Restarts the timeout before a write, which brings the body to this many bytes. */
    synchronized void awaitWrite(long bytes) {
        restart(progressMillis, bytes);
    }

    /** Restarts the timeout for the whole response head, after a body of this many bytes. */
    synchronized void awaitHead(long bytes) {
        restart(plus(progressMillis, serverWaitMillis), bytes);
        if (bytes >= MIN_PROBED_BYTES && drainedAt > deadline) {
            expireAt(plus(watchdog.now(), plus(progressMillis / FIRST_PROBE_DIVISOR, serverWaitMillis)));
        }
    }

    @GuardedBy("this")
    private void restart(long millis, long uploadedBytes) {
        long drainMillis = uploadedBytes * progressMillis / MIN_UPLOAD_BYTES;
        boolean probed = uploadedBytes >= MIN_PROBED_BYTES;
        drainedAt = probed ? plus(plus(startedAt, drainMillis), millis) : 0;
        probing = false;
        expireAt(plus(watchdog.now(), probed ? millis : plus(millis, drainMillis)));
    }

    @GuardedBy("this")
    private void expireAt(long time) {
        deadline = Math.min(time, limit);
        watchdog.checkAt(deadline);
    }

    /** Stops the progress timeout while the caller is not waiting for the server. */
    synchronized void pause() {
        expireAt(NEVER);
    }

    /** Removes the total timeout, and sets the progress timeout. */
    synchronized void removeLimit(long newProgressMillis) {
        limit = NEVER;
        progressMillis = newProgressMillis;
        pause();
    }

    /** Called by the watchdog. After {@link Verdict#PROBE}, the request expires unless {@link #serverIsAlive} follows. */
    synchronized Verdict check() {
        long now = watchdog.now();
        if (now < deadline) {
            watchdog.checkAt(deadline);
            return Verdict.WAIT;
        } else if (probing || now >= Math.min(drainedAt, limit)) {
            return Verdict.EXPIRED;
        }
        probing = true;
        expireAt(plus(now, progressMillis));
        return Verdict.PROBE;
    }

    synchronized void serverIsAlive() {
        if (probing) {
            probing = false;
            expireAt(plus(watchdog.now(), progressMillis));
        }
    }

    synchronized long progressMillis() {
        return progressMillis;
    }
}
