package io.raftqueue.internal.net;

import io.raftqueue.internal.tls.TlsConnection;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * An open outgoing connection.
 *
 * @param tls null when the bytes go out as they are
 * @param formatLevel the level in the first pulse of the other side; 0 if none came yet
 */
record Line(SocketChannel channel, @Nullable TlsConnection tls, int formatLevel) {

    boolean isOpen() {
        return channel.isOpen();
    }

    /** Writes what the connection takes. Returns whether that was all: if not, call it again with the same buffer. */
    boolean write(ByteBuffer bytes) throws IOException {
        if (tls != null) {
            return tls.write(bytes);
        }
        channel.write(bytes);
        return !bytes.hasRemaining();
    }

    /** Reads what has come over a channel that does not block: 0 bytes if nothing has, -1 at the end. */
    int read(byte[] to) throws IOException {
        try {
            return tls == null ? channel.read(ByteBuffer.wrap(to)) : tls.input().read(to);
        } catch (SocketTimeoutException nothing) {
            return 0;
        }
    }

    /** Why this member is not at the other end; null if it may be. Without a certificate, it may be anybody. */
    @Nullable
    String whyNotTo(@Nullable String member) {
        return member == null || tls == null || tls.isOf(member)
                ? null
                : "the certificate there is not that of " + member + ": " + tls.owner();
    }
}
