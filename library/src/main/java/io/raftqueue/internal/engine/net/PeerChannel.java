package io.raftqueue.internal.engine.net;

import io.raftqueue.internal.base.tls.TlsConnection;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * An open outbound connection.
 *
 * @param tls null for plaintext
 * @param formatLevel the level in the peer's first keepalive; 0 if none was received yet
 */
record PeerChannel(SocketChannel channel, @Nullable TlsConnection tls, int formatLevel) {

    boolean isOpen() {
        return channel.isOpen();
    }

    /**
     * Writes as much as the connection accepts. Returns whether that was everything: if not, call it again with the
     * same buffer.
     */
    boolean write(ByteBuffer bytes) throws IOException {
        if (tls != null) {
            return tls.write(bytes);
        }
        channel.write(bytes);
        return !bytes.hasRemaining();
    }

    /** Reads from the non-blocking channel. Returns 0 if nothing is available, and -1 at the end of the stream. */
    int read(byte[] to) throws IOException {
        try {
            return tls == null ? channel.read(ByteBuffer.wrap(to)) : tls.input().read(to);
        } catch (SocketTimeoutException noData) {
            return 0;
        }
    }

    /** Returns why the peer is not this member, or null if it may be. Without TLS, it may be any node. */
    @Nullable
    String identityMismatch(@Nullable String member) {
        return member == null || tls == null || tls.identifies(member)
                ? null
                : "the certificate there is not that of " + member + ": " + tls.peerNames();
    }
}
