package io.raftqueue.internal.engine.net;

import io.raftqueue.Transport;
import io.raftqueue.internal.model.command.CommandCodec;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Reads an accepted connection, and periodically writes back a one-byte keepalive. The byte is the format level that
 * this node can read (see {@link CommandCodec#LEVEL}). The first release sent 0, and ignored the byte.
 * The JGroups transport sets its highest bit.
 */
final class KeepAlive extends FilterInputStream {
    static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** The JDK keeps a direct buffer of this size for each thread that has read a channel. */
    static final int MAX_READ_BYTES = 128 << 10;

    private static final int JGROUPS_BIT = 0x80;

    /** Larger values are text or TLS records, of a server that is not a node. */
    private static final int MAX_LEVEL = 19;

    private final Transport transport;
    private final OutputStream out;
    /** The first keepalive is due immediately. */
    private final AtomicLong lastSentAt = new AtomicLong(System.nanoTime() - INTERVAL_NANOS);

    KeepAlive(Transport transport, InputStream in, OutputStream out) {
        super(in);
        this.transport = transport;
        this.out = out;
    }

    @Override
    public int read() throws IOException {
        int value = in.read();
        if (value >= 0) {
            sendIfDue();
        }
        return value;
    }

    @Override
    public int read(byte[] bytes, int from, int length) throws IOException {
        int count = in.read(bytes, from, Math.min(length, MAX_READ_BYTES));
        if (count > 0) {
            sendIfDue();
        }
        return count;
    }

    /** Returns the format level that the sender of this keepalive can read. */
    static int level(byte keepAlive) {
        return Math.max(CommandCodec.MIN_LEVEL, keepAlive & (JGROUPS_BIT - 1));
    }

    /** Throws if this first keepalive of a connection is from a node of the other transport. */
    static void checkTransport(Transport transport, byte keepAlive) throws OtherTransportException {
        if ((keepAlive & JGROUPS_BIT) != bit(transport) && level(keepAlive) <= MAX_LEVEL) {
            throw new OtherTransportException(transport, false);
        }
    }

    private static int bit(Transport transport) {
        return transport == Transport.DIRECT ? 0 : JGROUPS_BIT;
    }

    /** Returns when this side last received bytes or was busy with them, to within {@link #INTERVAL_NANOS}. */
    long lastActiveAt() {
        return lastSentAt.get();
    }

    /** Sends a keepalive if one is due. Thread-safe. Call it directly while this side is alive but not reading. */
    void sendIfDue() throws IOException {
        long now = System.nanoTime();
        long last = lastSentAt.get();
        if (now - last >= INTERVAL_NANOS && lastSentAt.compareAndSet(last, now)) {
            out.write(CommandCodec.LEVEL | bit(transport));
        }
    }
}
