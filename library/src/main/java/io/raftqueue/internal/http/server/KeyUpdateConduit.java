package io.raftqueue.internal.http.server;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.xnio.Buffers;
import org.xnio.conduits.AbstractStreamSourceConduit;
import org.xnio.conduits.StreamSourceConduit;

/**
 * Works around a short read on TLS connections. After 128 GiB, Java negotiates new keys with the client. Undertow then
 * reports a read of zero bytes although it has put bytes in the buffer, so the request would never complete.
 */
final class KeyUpdateConduit extends AbstractStreamSourceConduit<StreamSourceConduit> {
    KeyUpdateConduit(StreamSourceConduit secure) {
        super(secure);
    }

    @Override
    public int read(ByteBuffer to) throws IOException {
        int before = to.position();
        int read = super.read(to);
        return read == 0 ? to.position() - before : read;
    }

    @Override
    public long read(ByteBuffer[] to, int from, int count) throws IOException {
        long before = Buffers.remaining(to, from, count);
        long read = super.read(to, from, count);
        return read == 0 ? before - Buffers.remaining(to, from, count) : read;
    }
}
