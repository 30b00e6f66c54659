package io.raftqueue.internal.net;

import io.raftqueue.internal.queue.CommandCodec;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.TimeUnit;

/**
 * Reads an accepted connection, and sends one byte back now and then, a pulse, to show that this side is alive. The
 * byte is the level of commands that this node can read (see {@link CommandCodec#LEVEL}). The first release sent 0, and
 * ignored the byte.
 */
final class KeepAlive extends FilterInputStream {
    static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** The JDK keeps a buffer of this size outside the heap for each thread that has read a channel. */
    static final int MOST_AT_ONCE = 128 << 10;

    private final OutputStream back;
    private boolean pulsed;
    private volatile long pulsedAt = System.nanoTime();

    KeepAlive(InputStream in, OutputStream back) {
        super(in);
        this.back = back;
    }

    @Override
    public int read() throws IOException {
        int one = in.read();
        pulse(one >= 0);
        return one;
    }

    @Override
    public int read(byte[] bytes, int from, int length) throws IOException {
        int got = in.read(bytes, from, Math.min(length, MOST_AT_ONCE));
        pulse(got > 0);
        return got;
    }

    /** The level of commands that the sender of this pulse can read. */
    static int level(byte pulse) {
        return Math.max(CommandCodec.FIRST_LEVEL, pulse);
    }

    /** When bytes came last, to within {@link #PAUSE_NANOS}. */
    long pulsedAt() {
        return pulsedAt;
    }

    /** Sends a pulse, if bytes came and one is due. */
    void pulse(boolean came) throws IOException {
        long now = System.nanoTime();
        if (came && (!pulsed || now - pulsedAt >= PAUSE_NANOS)) {
            pulsed = true;
            pulsedAt = now;
            beat();
        }
    }

    /** Sends a pulse. Call it directly while this side is alive, but waits before it reads on. */
    void beat() throws IOException {
        back.write(CommandCodec.LEVEL);
    }
}
