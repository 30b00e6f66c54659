package io.raftqueue.server.client.terminal;

import java.util.Locale;

/** Shows progress on stderr a few times per second, if stderr is a terminal. */
public final class Progress {
    private static final long INTERVAL_NANOS = 200_000_000;

    private final String unit;
    private final boolean enabled = Output.isTerminal(2);
    private final long startNanos = System.nanoTime();
    private long lastPrintNanos = startNanos;
    private boolean printed;

    /** Starts the timer. */
    public Progress(String unit) {
        this.unit = unit;
    }

    /** Reports the number of items completed so far. */
    public void update(long count) {
        long now = System.nanoTime();
        if (enabled && now - lastPrintNanos > INTERVAL_NANOS) {
            lastPrintNanos = now;
            printed = true;
            double seconds = (now - startNanos) / 1e9;
            System.err.print(String.format(Locale.ROOT, "\r%,d %s, %,.0f/s\u001b[K", count, unit, count / seconds));
            System.err.flush();
        }
    }

    /** Clears the progress line. */
    public void clear() {
        if (printed) {
            System.err.print("\r\u001b[K");
            System.err.flush();
        }
    }
}
