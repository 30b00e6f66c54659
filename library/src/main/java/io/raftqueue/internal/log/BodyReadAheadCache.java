package io.raftqueue.internal.log;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A read-ahead cache of message bodies from large entries. Reading one message from disk reads its whole entry, which
 * may fill the entry read cache by itself. Without this cache, a caller that alternates between such entries would read
 * a whole entry per message.
 */
final class BodyReadAheadCache {
    private static final int CHUNK_BYTES = 256 << 10;
    private static final int MAX_CHUNKS = 16;

    private record Chunk(long queueUid, long firstId, List<byte[]> bodies) {}

    /** Newest chunk first. */
    private volatile List<Chunk> chunks = List.of();

    byte @Nullable [] body(long queueUid, long id) {
        for (Chunk chunk : chunks) {
            long offset = id - chunk.firstId;
            if (chunk.queueUid == queueUid && offset >= 0 && offset < chunk.bodies.size()) {
                return chunk.bodies.get((int) offset);
            }
        }
        return null;
    }

    /** Caches up to {@code count} messages starting at {@code firstId}, which begin at {@code slot} of the payload. */
    void put(long queueUid, long firstId, int count, byte[] payload, int slot, BodyReader reader) {
        List<byte[]> bodies = new ArrayList<>();
        long bytes = 0;
        for (int i = 0; i < count; i++) {
            byte[] body = reader.body(payload, slot + i);
            bytes += TailCache.OVERHEAD + body.length;
            if (bytes > CHUNK_BYTES) {
                break;
            }
            bodies.add(body);
        }
        if (bodies.size() > 1) {
            add(new Chunk(queueUid, firstId, bodies));
        }
    }

    private synchronized void add(Chunk chunk) {
        List<Chunk> next = new ArrayList<>(MAX_CHUNKS);
        next.add(chunk);
        next.addAll(chunks.subList(0, Math.min(chunks.size(), MAX_CHUNKS - 1)));
        chunks = List.copyOf(next);
    }
}
