package io.raftqueue.internal.log;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A read-ahead cache of message bodies from large entries. Reading one message from disk reads its whole entry, which
 * may fill the entry read cache by itself. Without this cache, a caller that alternates between such entries would read
 * a whole entry per message.
 */
final class BodiesAhead {
    private static final int PIECE_BYTES = 256 << 10;
    private static final int MOST_PIECES = 16;

    private record Piece(long queueUid, long firstId, List<byte[]> bodies) {}

    /** Newest chunk first. */
    private volatile List<Piece> pieces = List.of();

    byte @Nullable [] body(long queueUid, long id) {
        for (Piece piece : pieces) {
            long at = id - piece.firstId;
            if (piece.queueUid == queueUid && at >= 0 && at < piece.bodies.size()) {
                return piece.bodies.get((int) at);
            }
        }
        return null;
    }

    /** Caches up to {@code count} messages starting at {@code firstId}, which begin at {@code slot} of the payload. */
    void keep(long queueUid, long firstId, int count, byte[] payload, int slot, BodyReader reader) {
        List<byte[]> bodies = new ArrayList<>();
        long bytes = 0;
        for (int i = 0; i < count; i++) {
            byte[] body = reader.body(payload, slot + i);
            bytes += TailCache.OVERHEAD + body.length;
            if (bytes > PIECE_BYTES) {
                break;
            }
            bodies.add(body);
        }
        if (bodies.size() > 1) {
            add(new Piece(queueUid, firstId, bodies));
        }
    }

    private synchronized void add(Piece piece) {
        List<Piece> next = new ArrayList<>(MOST_PIECES);
        next.add(piece);
        next.addAll(pieces.subList(0, Math.min(pieces.size(), MOST_PIECES - 1)));
        pieces = List.copyOf(next);
    }
}
