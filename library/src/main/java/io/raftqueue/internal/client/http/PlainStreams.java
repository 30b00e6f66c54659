package io.raftqueue.internal.client.http;

import io.raftqueue.internal.base.platform.TransferBuffers;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/**
 * The streams of a blocking connection without TLS. Each concurrent lookup has a thread, so large bodies go through shared
 * buffers. TLS needs none, because it transfers one record at a time.
 */
final class PlainStreams {
    /** A read of this size needs no shared buffer, so a long poll can wait for its response without holding one. */
    static final int SMALL_BYTES = 16 << 10;

    private static final TransferBuffers BUFFERS = new TransferBuffers(128 << 10, SMALL_BYTES);

    private PlainStreams() {}

    static InputStream input(SocketChannel channel) throws IOException {
        return new FilterInputStream(channel.socket().getInputStream()) {
            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                return BUFFERS.read(ByteBuffer.wrap(bytes, offset, length), channel::read);
            }
        };
    }

    static OutputStream output(SocketChannel channel) throws IOException {
        return new FilterOutputStream(channel.socket().getOutputStream()) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                ByteBuffer source = ByteBuffer.wrap(bytes, offset, length);
                while (source.hasRemaining()) {
                    BUFFERS.write(source, channel::write);
                }
            }
        };
    }
}
