package io.raftqueue.internal.http.server;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.xnio.Buffers;
import org.xnio.conduits.AbstractStreamSourceConduit;
import org.xnio.conduits.StreamSourceConduit;

/**
 * What comes over a connection with TLS. After 128 GiB, Java agrees with the client on new keys. Undertow then says of a read
 * that nothing came, though there are bytes in the buffer. Without this, the request would never be whole.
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
