package io.raftqueue.internal.engine.log;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Bodies that were read ahead from large entries and compacted files. Thread-safe; reading takes no lock. */
final class BodyReadAheadCache {
    private static final int MAX_CHUNKS = 64;

    /** Memory of a body without its bytes. */
    private static final int OVERHEAD = 24;

    private record Chunk(long queueUid, long firstId, List<byte[]> bodies, long bytes) {}

    private final long maxBytes;

    /** Newest chunk first. */
    private volatile List<Chunk> chunks = List.of();

    BodyReadAheadCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns the body of the message and the cached ones that follow it, or null. */
    @Nullable
    List<byte[]> bodies(long queueUid, long id) {
        for (Chunk chunk : chunks) {
            long offset = id - chunk.firstId;
            if (chunk.queueUid == queueUid && offset >= 0 && offset < chunk.bodies.size()) {
                return chunk.bodies.subList((int) offset, chunk.bodies.size());
            }
        }
        return null;
    }

    /** Caches the bodies of messages with consecutive ids. */
    synchronized void put(long queueUid, long firstId, List<byte[]> bodies) {
        long bytes = 0;
        for (byte[] body : bodies) {
            bytes += OVERHEAD + body.length;
        }
        List<Chunk> next = new ArrayList<>();
        next.add(new Chunk(queueUid, firstId, bodies, bytes));
        for (Chunk older : chunks) {
            bytes += older.bytes;
            if (bytes > maxBytes || next.size() == MAX_CHUNKS) {
                break;
            }
            next.add(older);
        }
        chunks = next;
    }
}
