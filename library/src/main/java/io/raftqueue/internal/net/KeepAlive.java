package io.raftqueue.internal.net;

import io.raftqueue.internal.queue.CommandCodec;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Reads an accepted connection, and periodically writes back a one-byte keepalive. The byte is the format level that
 * this node can read (see {@link CommandCodec#LEVEL}). The first release sent 0, and ignored the byte.
 */
final class KeepAlive extends FilterInputStream {
    static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** The JDK keeps a direct buffer of this size for each thread that has read a channel. */
    static final int MOST_AT_ONCE = 128 << 10;

    private final OutputStream back;
    /** The first keepalive is due immediately. */
    private final AtomicLong pulsedAt = new AtomicLong(System.nanoTime() - PAUSE_NANOS);

    KeepAlive(InputStream in, OutputStream back) {
        super(in);
        this.back = back;
    }

    @Override
    public int read() throws IOException {
        int one = in.read();
        if (one >= 0) {
            pulseIfDue();
        }
        return one;
    }

    @Override
    public int read(byte[] bytes, int from, int length) throws IOException {
        int got = in.read(bytes, from, Math.min(length, MOST_AT_ONCE));
        if (got > 0) {
            pulseIfDue();
        }
        return got;
    }

    /** Returns the format level that the sender of this keepalive can read. */
    static int level(byte pulse) {
        return Math.max(CommandCodec.FIRST_LEVEL, pulse);
    }

    /** Returns when bytes were last received, to within {@link #INTERVAL_NANOS}. */
    long pulsedAt() {
        return pulsedAt.get();
    }

    /** Sends a keepalive if one is due. Thread-safe. Call it directly while this side is alive but not reading. */
    void pulseIfDue() throws IOException {
        long now = System.nanoTime();
        long last = pulsedAt.get();
        if (now - last >= PAUSE_NANOS && pulsedAt.compareAndSet(last, now)) {
            back.write(CommandCodec.LEVEL);
        }
    }
}
