package io.raftqueue.internal.model.backend;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Rate-limits warnings: logs a few per minute, and the number of those suppressed. */
public final class LimitedWarnings {
    private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final int perMinute;
    private final Consumer<String> log;

    @GuardedBy("this")
    private int logged;

    @GuardedBy("this")
    private long since;

    @GuardedBy("this")
    private long suppressed;

    public LimitedWarnings(int perMinute, Consumer<String> log) {
        this.perMinute = perMinute;
        this.log = log;
    }

    public synchronized void add(String text, long now) {
        if (logged == 0 || now - since >= MINUTE_NANOS) {
            since = now;
            logged = 0;
        }
        if (logged == perMinute) {
            suppressed++;
            return;
        }
        logged++;
        log.accept(
                suppressed == 0 ? text : text + " (" + suppressed + " such warnings were suppressed before this one)");
        suppressed = 0;
    }
}
