package io.raftqueue.server.client.terminal;

import java.util.Locale;

/** Shows progress on stderr a few times per second, if stderr is a terminal. */
public final class Progress {
    private static final long PAUSE_NANOS = 200_000_000;

    private final String what;
    private final boolean shown = Output.isTerminal(2);
    private final long began = System.nanoTime();
    private long last = began;
    private boolean any;

    /** Starts the timer. */
    public Progress(String what) {
        this.what = what;
    }

    /** Reports the number of items completed so far. */
    public void at(long count) {
        long now = System.nanoTime();
        if (shown && now - last > PAUSE_NANOS) {
            last = now;
            any = true;
            double seconds = (now - began) / 1e9;
            System.err.print(String.format(Locale.ROOT, "\r%,d %s, %,.0f/s\u001b[K", count, what, count / seconds));
            System.err.flush();
        }
    }

    /** Clears the progress line. */
    public void end() {
        if (any) {
            System.err.print("\r\u001b[K");
            System.err.flush();
        }
    }
}
