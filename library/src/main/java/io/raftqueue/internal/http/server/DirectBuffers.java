package io.raftqueue.internal.http.server;

import io.undertow.connector.ByteBufferPool;
import io.undertow.server.DefaultByteBufferPool;

/** Creates the pools of Undertow's I/O buffers. */
final class DirectBuffers {
    private static final int CACHED_PER_THREAD = 4;

    private DirectBuffers() {}

    /**
     * Returns a pool that keeps every buffer for reuse, so it stays as large as the peak load has needed. A bounded pool frees the
     * excess with {@code sun.misc.Unsafe}, about which Java 24 and later print a warning.
     */
    static ByteBufferPool newPool(int bufferBytes) {
        return new DefaultByteBufferPool(/* direct= */ true, bufferBytes, Integer.MAX_VALUE, CACHED_PER_THREAD);
    }
}
