package io.raftqueue.server.client.terminal;

import java.util.Locale;

/** Shows progress on stderr a few times per second, if stderr is a terminal. */
public final class Progress {
    private static final long INTERVAL_NANOS = 200_000_000;

    private final String unit;
    private final boolean enabled = Output.isTerminal(2);
    private final long startNanos = System.nanoTime();
    private long lastPrintNanos = startNanos;
    /** The length of the line on the screen. It is overwritten with spaces, because not every console knows escapes. */
    private int printed;

    /** Starts the timer. */
    public Progress(String unit) {
        this.unit = unit;
    }

    /** Reports the number of items completed so far. */
    public void update(long count) {
        long now = System.nanoTime();
        if (enabled && now - lastPrintNanos > INTERVAL_NANOS) {
            lastPrintNanos = now;
            double seconds = (now - startNanos) / 1e9;
            String line = String.format(Locale.ROOT, "%,d %s, %,.0f/s", count, unit, count / seconds);
            printed = Math.max(printed, line.length());
            System.err.print("\r" + line + " ".repeat(printed - line.length()));
            System.err.flush();
        }
    }

    /** Clears the progress line. */
    public void clear() {
        if (printed > 0) {
            System.err.print("\r" + " ".repeat(printed) + "\r");
            System.err.flush();
        }
    }
}
