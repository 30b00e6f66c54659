package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.packed.Image;

/**
 * A {@link QueueState} as it was at one index. Immutable: any thread may encode or hash it while the state changes. It
 * shares its memory with the state, except for what has changed since.
 */
public final class StateImage {
    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    /** The level, index and times, which the hash excludes. */
    private final byte[] header;

    private final Image content;

    StateImage(byte[] header, Image content) {
        this.header = header;
        this.content = content;
    }

    /** Streams the snapshot, in the format of {@link StateSnapshot}. */
    public void writeTo(WireWriter.ChunkSink sink) {
        WireWriter.writeChunked(out -> content.writeTo(out.putBytes(header)), sink);
    }

    byte[] toByteArray() {
        WireWriter out = new WireWriter(1_024).putBytes(header);
        content.writeTo(out);
        return out.toByteArray();
    }

    /** Returns the 64-bit FNV-1a hash of the queues, sessions and members. Identical on all members at the same index. */
    public long hash() {
        long[] hash = {FNV_OFFSET};
        WireWriter.writeChunked(content::writeTo, (bytes, count) -> hash[0] = hash(hash[0], bytes, count));
        return hash[0];
    }

    private static long hash(long before, byte[] bytes, int count) {
        long hash = before;
        for (int i = 0; i < count; i++) {
            hash = (hash ^ (bytes[i] & 0xFF)) * FNV_PRIME;
        }
        return hash;
    }
}
